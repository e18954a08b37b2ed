// Reads a log entry as a call to the model.
import { type AlarmRequest, type Entry, EntryType, InternalRaftRequest, V2Request } from '@quorate/proto';
import { toPlain } from '../../../drawn/messages.ts';
import type { Call, V3Method } from '../../../model/model.ts';

const METHODS = Object.entries({
  put: 'Put',
  deleteRange: 'DeleteRange',
  txn: 'Txn',
  compaction: 'Compact',
  leaseGrant: 'LeaseGrant',
  leaseRevoke: 'LeaseRevoke',
  authEnable: 'AuthEnable',
  authDisable: 'AuthDisable',
  authUserAdd: 'UserAdd',
  authUserDelete: 'UserDelete',
  authUserChangePassword: 'UserChangePassword',
  authUserGrantRole: 'UserGrantRole',
  authUserRevokeRole: 'UserRevokeRole',
  authRoleAdd: 'RoleAdd',
  authRoleDelete: 'RoleDelete',
  authRoleGrantPermission: 'RoleGrantPermission',
  authRoleRevokePermission: 'RoleRevokePermission',
}) as [keyof InternalRaftRequest, V3Method][];
/** The v2 store has the clients' keys under this path. */
const V2_KEYS = '/1';

/** It is empty for an entry that changes nothing in the model. */
export interface EntryContent {
  readonly call?: Call;
  readonly alarm?: AlarmRequest | undefined;
  /** The entry changes members or versions. Those are kept in the v2 store, so it may advance the v2 index. */
  readonly isAboutCluster?: true;
}

export function readEntry({ type, data }: Entry): EntryContent {
  if (type !== EntryType.EntryNormal) return { isAboutCluster: true };
  if (isBareV2(data)) return readV2(V2Request.decode(data));
  const entry = InternalRaftRequest.decode(data);
  if (entry.v2 !== undefined) return readV2(entry.v2);
  if (entry.clusterVersionSet ?? entry.clusterMemberAttrSet) return { isAboutCluster: true };
  const found = METHODS.find(([field]) => entry[field] !== undefined);
  if (found === undefined) return { alarm: entry.alarm };
  const [field, method] = found;
  const { username = '', authRevision = 0 } = entry.header ?? {};
  // A compaction runs as root here, because a member authorizes it only before proposing it.
  return {
    call: {
      method,
      request: toPlain(entry[field]) as never,
      user: method === 'Compact' ? 'root' : username,
      authRevision,
    },
  };
}

/**
 * Whether the entry is an unwrapped `V2Request`. Such a request starts with field 1, the ID, followed by the tag, length and name
 * of its method.
 */
function isBareV2(data: Uint8Array): boolean {
  if (data[0] !== 8) return false;
  const method = data.findIndex((byte, at) => at > 0 && byte < 0x80) + 3;
  return /^(PUT|POST|DELETE|QGET|SYNC)/.test(toPlain(data.subarray(method, method + 6)));
}

function readV2(request: V2Request): EntryContent {
  if (request.method === 'QGET') return {};
  if (request.method !== 'SYNC' && !request.path.startsWith(V2_KEYS)) return { isAboutCluster: true };
  return {
    call: { method: 'v2', request: { ...request, path: request.path.slice(V2_KEYS.length) }, user: '' },
  };
}

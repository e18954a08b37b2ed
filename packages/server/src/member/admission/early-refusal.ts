// Requests that are refused before they are proposed, because refusing them in apply would diverge from Go members.
import { EtcdError, equalBytes, errors, GrpcCode } from '@quorate/base';
import { type AuthRoleGrantPermissionRequest, PermissionType } from '@quorate/proto';
import type { RaftOp } from '../../contracts/member-api.ts';
import type { Alarms } from '../../state/apply/alarms.ts';
import type { InternalOp } from '../../state/apply/internal-op.ts';
import { txnCost } from '../../state/apply/quota.ts';
import type { AccessControl } from '../../state/auth/access-control.ts';
import type { GoRelease } from '../../state/membership/go-release.ts';

export interface RefusalState {
  readonly alarms: Alarms;
  readonly goRelease: GoRelease;
  readonly auth: AccessControl;
}

/** Go etcd sorts a role's permissions by key. Beyond this many, it may not keep the order of those with the same key. */
const GO_STABLE_SORT_LENGTH = 6;

const ineffectiveGrant = new EtcdError(
  GrpcCode.FailedPrecondition,
  'etcdserver: the grant would not replace the permission that the role has for this range, because another permission ' +
    'starts at the same key; revoke the permission first, then grant it again',
);

/** Whether a request is a grant that could take access away. */
export function mayNarrow(op: RaftOp | InternalOp): boolean {
  return op.kind === 'authRoleGrantPermission' && op.request.perm?.permType !== PermissionType.READWRITE;
}

/** Why a request must not be proposed in the present state, if there is a reason. */
export function earlyRefusal(state: RefusalState, op: RaftOp | InternalOp): EtcdError | undefined {
  if (op.kind === 'authRoleGrantPermission' && mayNarrow(op)) return grantRefusal(state, op.request);
  const { alarms, goRelease } = state;
  if (!(alarms.corrupt || alarms.noSpace) || goRelease.rules.enforcesEveryAlarm) return undefined;
  // A Go member may enforce only the latest alarm. If both alarms have been raised, it may be enforcing either, or neither.
  switch (op.kind) {
    case 'put':
    case 'leaseGrant':
      return alarms.corrupt ? errors.corrupt : errors.noSpace;
    case 'txn':
      if (alarms.corrupt) return errors.corrupt;
      return txnCost(op.request) > 0 ? errors.noSpace : undefined;
    case 'deleteRange':
    case 'compaction':
    case 'leaseRevoke':
      return alarms.corrupt ? errors.corrupt : undefined;
    default:
      return undefined;
  }
}

/**
 * Refuses a grant that would leave the old access in place. Apply replaces only the role's first permission that
 * starts at the grant's key, so a later permission for the same range would stay in effect.
 */
function grantRefusal(
  { auth, goRelease }: RefusalState,
  { name, perm }: AuthRoleGrantPermissionRequest,
): EtcdError | undefined {
  if (perm === undefined) return undefined;
  const held = auth.permissionsOf(name);
  const atKey = held.filter(({ key }) => equalBytes(key, perm.key));
  const isFirstKnown =
    atKey.length === 1 || held.length <= GO_STABLE_SORT_LENGTH || goRelease.followed === undefined;
  const keepsAccess = atKey
    .slice(isFirstKnown ? 1 : 0)
    .some(({ rangeEnd, permType }) => equalBytes(rangeEnd, perm.rangeEnd) && permType !== perm.permType);
  return keepsAccess ? ineffectiveGrant : undefined;
}

/** Decodes a Raft log entry for dump-logs. */
import { hex64 } from '@quorate/base';
import {
  ConfChange,
  ConfChangeType,
  ConfChangeV2,
  DecodeError,
  type Entry,
  EntryType,
  InternalRaftRequest,
  MAX_LOG_DEPTH,
  V2Request,
} from '@quorate/proto';
import { protoText, REDACTED } from '../go/proto-text.ts';
import { quote } from '../go/quote.ts';

const V3_TYPES = {
  IRRRange: 'range',
  IRRPut: 'put',
  IRRDeleteRange: 'deleteRange',
  IRRTxn: 'txn',
  IRRCompaction: 'compaction',
  IRRLeaseGrant: 'leaseGrant',
  IRRLeaseRevoke: 'leaseRevoke',
  IRRLeaseCheckpoint: 'leaseCheckpoint',
} as const;

/** The values of `--entry-type`. */
export const ENTRY_TYPES: readonly string[] = [
  'ConfigChange',
  'Normal',
  'Request',
  'InternalRaftRequest',
  ...Object.keys(V3_TYPES),
];

/** Values under this path are redacted, because v2 users are stored with their password hashes. */
const V2_USERS = '/2/users/';
const UNDECODABLE = '???';

export interface DescribedEntry {
  /** The values of `--entry-type` that select the entry. */
  readonly types: readonly string[];
  readonly text: string;
}

export function describeEntry({ type, data }: Entry): DescribedEntry {
  if (type !== EntryType.EntryNormal)
    return { types: ['ConfigChange'], text: decoded(() => confChangeText(type, data)) ?? UNDECODABLE };
  if (data.length === 0) return { types: ['Normal'], text: 'noop' };
  const request = decoded(() => InternalRaftRequest.decode(data, 0, data.length, MAX_LOG_DEPTH));
  const v2 = request === undefined ? decoded(() => V2Request.decode(data)) : request.v2;
  if (v2 !== undefined) return { types: ['Normal', 'Request'], text: v2Text(v2) };
  if (request === undefined) return { types: ['Normal'], text: UNDECODABLE };
  const kinds = Object.entries(V3_TYPES).filter(([, property]) => request[property] !== undefined);
  return {
    types: ['Normal', 'InternalRaftRequest', ...kinds.map(([name]) => name)],
    text: protoText(InternalRaftRequest, request),
  };
}

function decoded<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

function confChangeText(entryType: number, data: Uint8Array): string {
  const changes =
    entryType === EntryType.EntryConfChange ? [ConfChange.decode(data)] : ConfChangeV2.decode(data).changes;
  const nameOf = (type: number): string =>
    Object.entries(ConfChangeType).find(([, value]) => value === type)?.[0] ?? String(type);
  return changes.map(({ type, nodeID }) => `method=${nameOf(type)} id=${hex64(nodeID)}`).join(' ');
}

function v2Text(request: V2Request): string {
  const { method, path, val, time } = request;
  if (method === 'SYNC') return `method=SYNC time="${new Date(Number(time / 1_000_000n)).toISOString()}"`;
  const value =
    method === 'PUT' || method === 'POST' ? ` val=${quote(path.startsWith(V2_USERS) ? REDACTED : val)}` : '';
  const prevValue = request.prevValue !== '' && path.startsWith(V2_USERS) ? REDACTED : request.prevValue;
  const options = protoText(V2Request, { ...request, ID: 0n, method: '', path: '', val: '', prevValue });
  return `method=${quote(method).slice(1, -1)} path=${quote(path)}${value} ${options}`.trimEnd();
}

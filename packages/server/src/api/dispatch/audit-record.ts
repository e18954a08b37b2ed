// The format of one line of the audit log; see docs/AUTH.md.

import { isUtf8 } from 'node:buffer';
import { GrpcCode } from '@quorate/base';
import { addressOf } from '../../member/admission/caller-names.ts';
import type { KeyRange, ObservedRequest, Outcome, TxnOperation } from './completion.ts';

/** Longer keys, names and error messages are truncated. */
export const MAX_AUDIT_FIELD_BYTES = 1024;
/** No record is longer. A txn lists as many operations as fit. */
export const MAX_AUDIT_RECORD_BYTES = 63 * 1024;

interface Bounds {
  readonly fieldBytes: number;
  readonly recordBytes: number;
}

const authorizedBounds: Bounds = { fieldBytes: MAX_AUDIT_FIELD_BYTES, recordBytes: MAX_AUDIT_RECORD_BYTES };
/** Smaller limits for refused requests, because anybody can cause such a record. */
const refusedBounds: Bounds = { fieldBytes: 256, recordBytes: 4 * 1024 };
/** If a txn's writes do not all fit into the record, their keys are shortened to these sizes before any write is omitted. */
const shorterKeyBytes = [256, 64];
/** Room for the fields that say what was left out. */
const omissionBytes = 160;

export const codeNames: ReadonlyMap<number, string> = new Map(
  Object.entries(GrpcCode).map(([name, code]) => [code, name]),
);

/** JSON allows these unescaped, but terminals and line splitters act on them. */
const unsafeCharacters = /[\u007f-\u009f\u2028\u2029]/g;

const READ_RANK = 3;

type Fields = Record<string, unknown>;

/** Whether the request counts as refused: it was denied, it failed before it was authorized, or it was a public read. */
export function isRefused({ api, caller, category }: ObservedRequest, { code, error }: Outcome): boolean {
  if (error === undefined) return !caller.isAuthorized && category === 'read';
  const isDenial = api === 'v3' && (code === GrpcCode.PermissionDenied || code === GrpcCode.Unauthenticated);
  return isDenial || !caller.isAuthorized;
}

export function auditLine(time: string, request: ObservedRequest, outcome: Outcome): string {
  const { caller, api, method } = request;
  const { operations, target = {}, ...range } = request.subject();
  const { fieldBytes, recordBytes } = isRefused(request, outcome) ? refusedBounds : authorizedBounds;
  const record: Fields = { time };
  setText(record, 'user', caller.identity?.username ?? '', fieldBytes);
  const { login } = caller;
  if (login?.isVerified === false) setText(record, 'claimed_user', login.name, fieldBytes);
  else if (login?.api === 'v2' && api === 'v3') setText(record, 'v2_user', login.name, fieldBytes);
  record['address'] = addressOf(caller.peer);
  setText(record, 'common_name', caller.peer.tlsCommonName, fieldBytes);
  record['method'] = method;
  setRange(record, range, fieldBytes);
  if (operations !== undefined) record['operations'] = [];
  const targetFields: Fields = {};
  for (const [name, value] of Object.entries(target)) {
    record['target'] = targetFields;
    if (typeof value === 'string') setText(targetFields, name, value, fieldBytes);
    else targetFields[name] = value;
  }
  record['revision'] = outcome.revision;
  record['succeeded'] = outcome.succeeded;
  if (outcome.error === undefined) record['result'] = 'OK';
  else record['result'] = api === 'v3' ? codeNames.get(outcome.code) : `HTTP ${outcome.code}`;
  setText(record, 'error', outcome.error, fieldBytes);
  if (operations !== undefined) {
    const room = { fieldBytes, recordBytes: recordBytes - sizeOf(record) - omissionBytes };
    Object.assign(record, listOperations(operations, outcome.succeeded, room));
  }
  return jsonLine(record);
}

export function jsonLine(record: Fields): string {
  return `${JSON.stringify(record).replace(unsafeCharacters, unicodeEscape)}\n`;
}

function sizeOf(fields: Fields): number {
  return Buffer.byteLength(jsonLine(fields));
}

/**
 * The priority of a txn operation when the record cannot list them all. From the highest: deletes, puts, writes that did not run,
 * reads. This keeps a client from hiding a write among many other operations.
 */
function rankOf({ op, branch }: TxnOperation, succeeded: boolean | undefined): number {
  if (op === 'compare' || op === 'range') return READ_RANK;
  if (succeeded !== undefined && branch.startsWith('success') !== succeeded) return 2;
  return op === 'delete' ? 0 : 1;
}

/** The operations that fit, in their order, and the number of the others by type. */
function listOperations(
  operations: readonly TxnOperation[],
  succeeded: boolean | undefined,
  room: Bounds,
): Fields {
  const byRank: number[][] = [[], [], [], []];
  for (const [index, operation] of operations.entries()) byRank[rankOf(operation, succeeded)]?.push(index);
  const order = byRank.flat();
  const writes = order.length - (byRank[READ_RANK] as number[]).length;
  const listed = new Map<number, Fields>();
  for (const keyBytes of [room.fieldBytes, ...shorterKeyBytes]) {
    listed.clear();
    let leftBytes = room.recordBytes;
    for (const index of order) {
      const { op, branch, ...keys } = operations[index] as TxnOperation;
      const fields = setRange({ op, branch: branch || undefined }, keys, keyBytes);
      leftBytes -= sizeOf(fields);
      if (leftBytes < 0) break;
      listed.set(index, fields);
    }
    if (listed.size >= writes) break;
  }
  const kept = [...listed].sort(([a], [b]) => a - b).map(([, fields]) => fields);
  if (kept.length === operations.length) return { operations: kept };
  const omitted: Record<string, number> = {};
  for (const index of order.slice(kept.length)) {
    const { op } = operations[index] as TxnOperation;
    omitted[op] = (omitted[op] ?? 0) + 1;
  }
  return { operations: kept, operations_truncated: true, operations_omitted: omitted };
}

function setRange(fields: Fields, { key, rangeEnd }: Partial<KeyRange>, maxBytes: number): Fields {
  setText(fields, 'key', key, maxBytes);
  setText(fields, 'range_end', rangeEnd, maxBytes);
  return fields;
}

function setText(
  fields: Fields,
  name: string,
  value: Uint8Array | string | undefined,
  maxBytes: number,
): void {
  if (value === undefined) return;
  const bytes =
    typeof value === 'string'
      ? Buffer.from(value)
      : Buffer.from(value.buffer, value.byteOffset, value.length);
  if (isUtf8(bytes)) fields[name] = bytes.toString('utf8', 0, maxBytes);
  else fields[`${name}_base64`] = bytes.toString('base64', 0, maxBytes);
  if (bytes.length > maxBytes) fields[`${name}_truncated`] = true;
}

function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

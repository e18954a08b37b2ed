// The format of one line of the audit log; see docs/AUDIT.md.
import { isUtf8 } from 'node:buffer';
import { GrpcCode } from '@quorate/base';
import type { PeerInfo } from '@quorate/wire';
import type { KeyRange, ObservedRequest, Outcome } from './completion.ts';

/** Longer keys, names and error messages are truncated. */
export const MAX_AUDIT_FIELD_BYTES = 1024;
/** Operations listed for one txn. The default `--max-txn-ops` allows 384 without nesting. */
export const MAX_AUDIT_OPERATIONS = 1024;

const codeNames: ReadonlyMap<number, string> = new Map(
  Object.entries(GrpcCode).map(([name, code]) => [code, name]),
);

/** JSON allows these unescaped, but terminals and line splitters act on them. */
const unsafeCharacters = /[\u007f-\u009f\u2028\u2029]/g;

type Fields = Record<string, unknown>;

export function auditLine(time: string, request: ObservedRequest, outcome: Outcome): string {
  const { caller, api, method } = request;
  const { operations, target = {}, ...range } = request.subject();
  const record: Fields = { time };
  setText(record, 'user', caller.identity?.username ?? '');
  record['address'] = addressOf(caller.peer);
  setText(record, 'common_name', caller.peer.tlsCommonName);
  record['method'] = method;
  setRange(record, range);
  if (operations !== undefined) {
    record['operations'] = operations
      .slice(0, MAX_AUDIT_OPERATIONS)
      .map(({ op, branch, ...keys }) => setRange({ op, branch: branch || undefined }, keys));
    if (operations.length > MAX_AUDIT_OPERATIONS) record['operations_truncated'] = true;
  }
  const targetFields: Fields = {};
  for (const [name, value] of Object.entries(target)) {
    record['target'] = targetFields;
    if (typeof value === 'string') setText(targetFields, name, value);
    else targetFields[name] = value;
  }
  record['revision'] = outcome.revision;
  record['succeeded'] = outcome.succeeded;
  if (outcome.error === undefined) record['result'] = 'OK';
  else record['result'] = api === 'v3' ? codeNames.get(outcome.code) : `HTTP ${outcome.code}`;
  setText(record, 'error', outcome.error);
  return `${JSON.stringify(record).replace(unsafeCharacters, unicodeEscape)}\n`;
}

function setRange(fields: Fields, { key, rangeEnd }: Partial<KeyRange>): Fields {
  setText(fields, 'key', key);
  setText(fields, 'range_end', rangeEnd);
  return fields;
}

function setText(fields: Fields, name: string, value: Uint8Array | string | undefined): void {
  if (value === undefined) return;
  const bytes =
    typeof value === 'string'
      ? Buffer.from(value)
      : Buffer.from(value.buffer, value.byteOffset, value.length);
  if (isUtf8(bytes)) fields[name] = bytes.toString('utf8', 0, MAX_AUDIT_FIELD_BYTES);
  else fields[`${name}_base64`] = bytes.toString('base64', 0, MAX_AUDIT_FIELD_BYTES);
  if (bytes.length > MAX_AUDIT_FIELD_BYTES) fields[`${name}_truncated`] = true;
}

function addressOf({ remoteAddress, remotePort }: PeerInfo): string {
  if (remoteAddress === '') return '';
  const host = remoteAddress.replace(/^::ffff:(?=\d+\.)/, '');
  return host.includes(':') ? `[${host}]:${remotePort}` : `${host}:${remotePort}`;
}

function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

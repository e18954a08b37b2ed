// Log entries as they are archived. A record is a header and the entry's data. The header holds, little-endian: the data's
// length (4 bytes), the entry type (1), and the term, the revision after the entry and the time (6 each).
import { crc32c } from '@quorate/host';
import type { Entry } from '@quorate/raft';
import { fieldsOf, isCount, malformed } from './envelope.ts';
import type { LogObject, Mark } from './names.ts';

export const RECORD_HEADER_BYTES = 23;
const [TYPE, TERM, REVISION, TIME] = [4, 5, 11, 17];
const NUMBER_BYTES = 6;

export type LogRecord = Entry & Mark;

/** A mark that also identifies which log it belongs to. */
export interface Point extends Mark {
  readonly term: number;
  /**
   * A checksum of the last entry that has data, and of the terms since. Requests carry unique IDs, so a restored or
   * refounded cluster has another fingerprint at the same index and term.
   */
  readonly fingerprint: number;
}

export function isPoint(value: unknown): value is Point {
  const { index, term, revision, fingerprint, wallMs } = fieldsOf(value);
  const isTime = typeof wallMs === 'number' && !Number.isNaN(new Date(wallMs).getTime());
  return isTime && [index, term, revision, fingerprint].every(isCount);
}

/** Consecutive records, and the point before the first. */
export interface RecordRun {
  readonly after: Pick<Point, 'index' | 'fingerprint'>;
  readonly bytes: Buffer;
}

/** @returns the end of the record */
export function writeRecord(
  bytes: Buffer,
  at: number,
  entry: Entry,
  revision: number,
  wallMs: number,
): number {
  writeWord(bytes, at, entry.data.length);
  bytes[at + TYPE] = entry.type;
  writeNumber(bytes, at + TERM, entry.term);
  writeNumber(bytes, at + REVISION, revision);
  writeNumber(bytes, at + TIME, wallMs);
  bytes.set(entry.data, at + RECORD_HEADER_BYTES);
  return at + RECORD_HEADER_BYTES + entry.data.length;
}

/** Written by hand, because Buffer's own methods spend more time on checking their arguments than on writing. */
function writeWord(bytes: Buffer, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

function writeNumber(bytes: Buffer, at: number, value: number): void {
  const high = value / 2 ** 32;
  writeWord(bytes, at, value >>> 0);
  bytes[at + 4] = high;
  bytes[at + 5] = high >>> 8;
}

function endOf(bytes: Buffer, at: number): number {
  return at + RECORD_HEADER_BYTES + bytes.readUInt32LE(at);
}

function readRecord(bytes: Buffer, at: number, index: number): LogRecord {
  return {
    index,
    type: bytes[at + TYPE] as Entry['type'],
    term: bytes.readUIntLE(at + TERM, NUMBER_BYTES),
    revision: bytes.readUIntLE(at + REVISION, NUMBER_BYTES),
    wallMs: bytes.readUIntLE(at + TIME, NUMBER_BYTES),
    data: bytes.subarray(at + RECORD_HEADER_BYTES, endOf(bytes, at)),
  };
}

/** The records' data are views of the run. */
export function readRecords({ after, bytes }: RecordRun): LogRecord[] {
  const records: LogRecord[] = [];
  for (let at = 0; at < bytes.length; at = endOf(bytes, at)) {
    records.push(readRecord(bytes, at, after.index + records.length + 1));
  }
  return records;
}

/** Splits a run after `index`, which must be one of its records. */
export function splitRun({ after, bytes }: RecordRun, index: number): RecordRun & { readonly after: Point } {
  let anchor = { at: 0, index: after.index + 1 };
  for (let at = 0, next = after.index + 1; next <= index; at = endOf(bytes, at), next++) {
    if (bytes.readUInt32LE(at) > 0) anchor = { at, index: next };
  }
  let { fingerprint } = after;
  for (let { at, index: next } = anchor; ; next++) {
    const { term, revision, wallMs, data } = readRecord(bytes, at, next);
    fingerprint = crc32c(Buffer.from(`${next}/${term}`), data.length > 0 ? crc32c(data) : fingerprint) >>> 0;
    at = endOf(bytes, at);
    if (next === index)
      return { after: { index, term, revision, wallMs, fingerprint }, bytes: bytes.subarray(at) };
  }
}

/** The body of a log object: the fingerprint before its first record, then the records. */
export function encodeLogBody(fingerprint: number, records: readonly Uint8Array[]): Uint8Array[] {
  const header = Buffer.alloc(4);
  header.writeUInt32LE(fingerprint);
  return [header, ...records];
}

/** @throws ArchiveError DAMAGED, unless the body holds exactly the records that the object's name promises */
export function decodeLogBody(body: Buffer, { name, firstIndex, index }: LogObject): RecordRun {
  let [at, count] = [4, 0];
  for (; at + RECORD_HEADER_BYTES <= body.length; at = endOf(body, at)) count++;
  if (at !== body.length || count === 0 || firstIndex + count - 1 !== index) throw malformed(name);
  return { after: { index: firstIndex - 1, fingerprint: body.readUInt32LE() }, bytes: body.subarray(4) };
}

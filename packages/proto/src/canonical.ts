// Recognizes the one encoding that this package's encoders, and Go's, give a proto3 message.
import type { AnyMessageType, FieldInfo } from './runtime/message-type.ts';
import { cursor, readInt32, readInt64BigInt, readLength, readTag } from './runtime/reader.ts';

/**
 * Whether decoding and encoding would reproduce these bytes: known fields only, in order, each once, with no explicit default and
 * no overlong varint. The bytes must decode as `type`. To be safe, strings and lists of numbers never count as canonical.
 */
export function isCanonical(type: AnyMessageType, bytes: Uint8Array, start = 0, end = bytes.length): boolean {
  const { fields } = type;
  let next = 0;
  let oneof: string | undefined;
  for (let at = start; at < end;) {
    const tag = readTag(bytes, at, end);
    if (!isShortest(bytes, at)) return false;
    while (next < fields.length && (fields[next] as FieldInfo).number !== tag >>> 3) next++;
    const field = fields[next];
    if (field === undefined) return false;
    if (!field.repeated) next++;
    if (field.oneof !== undefined) {
      if (field.oneof === oneof) return false;
      oneof = field.oneof;
    }
    at = cursor.pos;
    if (bytes[at] === 0 && !isWrittenWhenZero(field)) return false;
    at = (tag & 7) === 0 ? afterNumber(field, bytes, at, end) : afterContent(field, bytes, at, end);
    if (at < 0) return false;
  }
  return true;
}

function isWrittenWhenZero({ presence, repeated, kind }: FieldInfo): boolean {
  return presence || repeated || kind === 'message';
}

/** Whether the varint that was read last has its shortest encoding. In a tenth byte, only the lowest bit is significant. */
function isShortest(bytes: Uint8Array, start: number): boolean {
  const size = cursor.pos - start;
  const last = bytes[cursor.pos - 1];
  return size === 1 || (size === 10 ? last === 1 : last !== 0);
}

/** The position after a varint field's value, or -1 if it is not canonical. */
function afterNumber(field: FieldInfo, bytes: Uint8Array, start: number, end: number): number {
  const low = readInt32(bytes, start, end);
  const size = cursor.pos - start;
  if (field.repeated || !isShortest(bytes, start)) return -1;
  if (field.kind === 'bool') return size === 1 && low <= 1 ? cursor.pos : -1;
  if (size <= 4 || field.bigint) return cursor.pos;
  // A longer value is canonical only if decoding keeps it exactly, instead of truncating it to 32 bits or rounding it to a
  // double.
  const exact = readInt64BigInt(bytes, start, end);
  const isKept =
    field.kind === 'int64' || field.kind === 'uint64'
      ? Number.isSafeInteger(Number(exact))
      : exact === BigInt(low);
  return isKept && (exact >= 0n || !field.kind.startsWith('uint')) ? cursor.pos : -1;
}

/** The position after a length-delimited field's content, or -1 if it is not canonical. */
function afterContent(field: FieldInfo, bytes: Uint8Array, start: number, end: number): number {
  const length = readLength(bytes, start, end);
  if (!isShortest(bytes, start)) return -1;
  const from = cursor.pos;
  const to = from + length;
  if (field.message !== undefined) return isCanonical(field.message(), bytes, from, to) ? to : -1;
  return field.kind === 'bytes' ? to : -1;
}

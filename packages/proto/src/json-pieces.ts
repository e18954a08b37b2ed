/** Converts long messages to JSON in pieces, so that no step takes long and no string grows too large. */
import { toJson } from './json.ts';
import type { AnyMessageType, FieldInfo, MessageType } from './runtime/message-type.ts';
import { cursor, readLength, readTag, skipField } from './runtime/reader.ts';

/**
 * Yields the JSON of an encoded message in pieces, which concatenate to the output of `toJson`. Each piece covers about
 * `pieceBytes` of the message, or one longer field that is not a message. Fields must be in field number order, as `encode`
 * writes them. Raft messages are not supported, because they have fields that are never absent. Throws DecodeError.
 */
export function* jsonPieces(
  type: AnyMessageType,
  bytes: Uint8Array,
  pieceBytes: number,
  start = 0,
  end: number = bytes.length,
): Generator<string, void> {
  /** The field written last, if its list is still open. */
  let list: FieldInfo | undefined;
  let isEmpty = true;
  const begin = (field: FieldInfo): string => {
    if (list === field) return ',';
    const text = `${list === undefined ? '' : ']'}${isEmpty ? '' : ','}"${field.name}":`;
    isEmpty = false;
    list = field.repeated ? field : undefined;
    return field.repeated ? `${text}[` : text;
  };

  yield '{';
  for (let at = start; at < end;) {
    const tag = readTag(bytes, at, end);
    const contentStart = cursor.pos;
    const field = type.fields.find(({ number }) => number === tag >>> 3);
    let next = skipField(bytes, contentStart, end, tag);
    if (field?.message !== undefined && next - at > pieceBytes) {
      yield begin(field);
      readLength(bytes, contentStart, end);
      yield* jsonPieces(field.message(), bytes, pieceBytes, cursor.pos, next);
    } else {
      next = endOfRun(bytes, next, Math.min(end, at + pieceBytes), tag);
      const text = toJson(type as MessageType<unknown>, type.decode(bytes, at, next));
      // Zero and unknown fields are omitted. Otherwise `text` is an object with one field: take its value, without any list
      // brackets.
      if (field !== undefined && text !== '{}') {
        const around = field.repeated ? 1 : 0;
        yield begin(field) + text.slice(`{"${field.name}":`.length + around, -1 - around);
      }
    }
    at = next;
  }
  yield list === undefined ? '}' : ']}';
}

/** The end of the run of fields at `start` that have the given tag. Only fields that end at or before `limit` are included. */
function endOfRun(bytes: Uint8Array, start: number, limit: number, tag: number): number {
  let at = start;
  while (at < limit && readTag(bytes, at, bytes.length) === tag) {
    const next = skipField(bytes, cursor.pos, bytes.length, tag);
    if (next > limit) break;
    at = next;
  }
  return at;
}

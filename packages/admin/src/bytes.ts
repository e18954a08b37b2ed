// Keys and values are arbitrary bytes. These functions convert them to text and back without loss.

/** One character (U+0000 to U+00FF) per byte, as `atob` returns. Compares and sorts as etcd's keys do. */
export type Bytes = string;

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const UTF8_SEQUENCE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]|\\/g;
/** Control, formatting and spacing characters, which would make different keys look the same. */
const INVISIBLE = /[\p{C}\p{Z}]/u;
const HEX_ROW_BYTES = 16;
/** Few enough bytes to pass as the arguments of one `String.fromCharCode` call. */
const PIECE_BYTES = 8192;

export function toArray(bytes: Bytes): Uint8Array<ArrayBuffer> {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) array[at] = bytes.charCodeAt(at);
  return array;
}

export function fromText(text: string): Bytes {
  return fromArray(new TextEncoder().encode(text));
}

export function fromArray(array: Uint8Array): Bytes {
  const pieces: Bytes[] = [];
  for (let at = 0; at < array.length; at += PIECE_BYTES)
    pieces.push(Reflect.apply(String.fromCharCode, undefined, array.subarray(at, at + PIECE_BYTES)));
  return pieces.join('');
}

/** Undefined if the bytes are not valid UTF-8. */
export function toText(bytes: Bytes): string | undefined {
  try {
    return decoder.decode(toArray(bytes));
  } catch {
    return undefined;
  }
}

/** The text with LF for CRLF, if a text area can hold it. Browsers rewrite or hide other control characters. */
export function toEditableText(bytes: Bytes): string | undefined {
  const text = toText(bytes)?.replaceAll('\r\n', '\n');
  return text === undefined || /[^\P{Cc}\n\t]/u.test(text) ? undefined : text;
}

/** The length of the longest prefix that two strings or arrays share. */
export function sharedLength<T>(a: ArrayLike<T>, b: ArrayLike<T>): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

const hexPairs = (bytes: Bytes): string[] =>
  Array.from(bytes, (byte) => byte.charCodeAt(0).toString(16).padStart(2, '0'));

/** One line of text, with `\xNN` for invisible characters and invalid UTF-8, and `\\` for a backslash. */
export function escapeBytes(bytes: Bytes): string {
  return bytes.replace(UTF8_SEQUENCE, (sequence) => {
    if (sequence === '\\') return '\\\\';
    const text = toText(sequence);
    return text === undefined || INVISIBLE.test(text) ? `\\x${hexPairs(sequence).join('\\x')}` : text;
  });
}

/** The inverse of `escapeBytes`. A backslash that starts no escape stands for itself. */
export function unescapeBytes(text: string): Bytes {
  return fromText(text).replace(/\\(?:x([0-9a-fA-F]{2})|\\)/g, (_, hex: string | undefined) =>
    hex === undefined ? '\\' : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

export const escapeLines = (bytes: Bytes): string => bytes.split('\n').map(escapeBytes).join('\n');

/** Any value as text, keeping its line breaks. */
export function toDisplayText(bytes: Bytes): string {
  return toEditableText(bytes) ?? escapeLines(bytes);
}

const hexRows = (bytes: Bytes): Bytes[] => bytes.match(new RegExp(`.{1,${HEX_ROW_BYTES}}`, 'gs')) ?? [];

export function toHex(bytes: Bytes): string {
  return hexRows(bytes)
    .map((row) => hexPairs(row).join(' '))
    .join('\n');
}

/** @throws Error unless the text is pairs of hex digits and white space */
export function fromHex(text: string): Bytes {
  if (text.replace(/[0-9a-f]{2}|\s/gi, '') !== '') {
    throw new Error('A hex value consists of pairs of the digits 0-9 and a-f, such as "00 ff".');
  }
  return text.replace(/\s/g, '').replace(/../g, (pair) => String.fromCharCode(Number.parseInt(pair, 16)));
}

/** Offset, hex and ASCII columns. */
export function hexDump(bytes: Bytes): string {
  const lines = hexRows(bytes).map((row, index) => {
    const offset = (index * HEX_ROW_BYTES).toString(16).padStart(6, '0');
    return `${offset}  ${toHex(row).padEnd(3 * HEX_ROW_BYTES)} ${row.replace(/[^ -~]/g, '.')}`;
  });
  return lines.join('\n');
}

/** Moves an offset that lies inside a UTF-8 sequence back to its start. */
function characterStart(bytes: Bytes, offset: number): number {
  if (!/[\x80-\xbf]/.test(bytes.charAt(offset))) return offset;
  const partial = /[\xc2-\xf4][\x80-\xbf]{0,2}$/.exec(bytes.slice(Math.max(0, offset - 3), offset));
  return offset - (partial?.[0].length ?? 0);
}

/** A part of a value that cuts no character in half, with an ellipsis for each end that is left out. */
export function excerptOf(bytes: Bytes, start: number, end: number, show = escapeBytes): string {
  const [from, to] = [characterStart(bytes, start), characterStart(bytes, end)];
  return `${from > 0 ? '…' : ''}${show(bytes.slice(from, to))}${to < bytes.length ? '…' : ''}`;
}

const PREVIEW_BYTES = 160;

/** The start of a value on one line. */
export function preview(bytes: Bytes): string {
  return excerptOf(bytes, 0, PREVIEW_BYTES, (part) => escapeBytes(part.replace(/\n */g, ' ')));
}

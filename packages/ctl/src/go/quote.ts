/** Quoted strings as Go's %q writes and reads them. */
import { argumentBytes, bytesArgument } from '../cli/argument-bytes.ts';

const ESCAPES: Readonly<Record<number, string>> = {
  7: '\\a',
  8: '\\b',
  9: '\\t',
  10: '\\n',
  11: '\\v',
  12: '\\f',
  13: '\\r',
  34: '\\"',
  92: '\\\\',
};

const NOT_PLAIN_ASCII = /[^ !#-[\]-~]/gu;

/** %q of a string or of bytes. */
export function quote(value: string | Uint8Array): string {
  const text = typeof value === 'string' ? value : bytesArgument(value);
  return `"${text.replace(NOT_PLAIN_ASCII, escaped)}"`;
}

function escaped(char: string): string {
  const code = char.codePointAt(0) as number;
  const named = ESCAPES[code];
  if (named !== undefined) return named;
  if (code >= 0xdc80 && code <= 0xdcff) return `\\x${(code - 0xdc00).toString(16)}`;
  // As a constant, this pattern would cost every command a millisecond.
  if (/^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u.test(char)) return char;
  if (code < 0x20 || code === 0x7f) return `\\x${code.toString(16).padStart(2, '0')}`;
  if (code < 0x10000) return `\\u${code.toString(16).padStart(4, '0')}`;
  return `\\U${code.toString(16).padStart(8, '0')}`;
}

const UNESCAPES: Readonly<Record<string, number>> = {
  a: 7,
  b: 8,
  t: 9,
  n: 10,
  v: 11,
  f: 12,
  r: 13,
  '"': 34,
  "'": 39,
  '\\': 92,
};

const QUOTED =
  /"((?:[^"\\\n]|\\(?:[abfnrtv\\"']|x[0-9a-fA-F]{2}|[0-7]{3}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}))*)"|`([^`]*)`/y;

/**
 * Parses the quoted string at `start`. Returns its value, with invalid UTF-8 preserved as in `bytesArgument`, and its end offset.
 * Returns undefined if no quoted string starts there.
 */
export function unquoteAt(text: string, start: number): { value: string; end: number } | undefined {
  QUOTED.lastIndex = start;
  const match = QUOTED.exec(text);
  if (match === null) return undefined;
  const end = QUOTED.lastIndex;
  if (match[2] !== undefined) return { value: match[2], end };
  const parts: Buffer[] = [];
  const body = match[1] as string;
  const piece = /\\x([0-9a-fA-F]{2})|\\([0-7]{3})|\\u([0-9a-fA-F]{4})|\\U([0-9a-fA-F]{8})|\\(.)|[^\\]+/gs;
  for (const [whole, hex, octal, short, long, simple] of body.matchAll(piece)) {
    if (hex !== undefined) parts.push(Buffer.from([Number.parseInt(hex, 16)]));
    else if (octal !== undefined) parts.push(Buffer.from([Number.parseInt(octal, 8) & 0xff]));
    else if (short !== undefined || long !== undefined) {
      const code = Number.parseInt((short ?? long) as string, 16);
      if (code > 0x10ffff) return undefined;
      parts.push(Buffer.from(String.fromCodePoint(code), 'utf8'));
    } else if (simple !== undefined) parts.push(Buffer.from([UNESCAPES[simple] as number]));
    else parts.push(argumentBytes(whole));
  }
  return { value: bytesArgument(Buffer.concat(parts)), end };
}

/** Bytes as `\x61\x62`. */
export function hexEscaped(bytes: Uint8Array): Buffer {
  const digits = bytes.toHex();
  const text = Buffer.alloc(4 * bytes.length, '\\x00');
  for (let at = 0; at < bytes.length; at++) {
    text[4 * at + 2] = digits.charCodeAt(2 * at);
    text[4 * at + 3] = digits.charCodeAt(2 * at + 1);
  }
  return text;
}

// JSON text as Go's encoder writes it: `<`, `>`, `&`, U+2028 and U+2029 escaped, control characters as \u00xx
// but for \n, \r and \t.
import { escapeChunkChars } from './limits.ts';

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the characters that need an escape
const needsEscape = /[\u0000-\u001f"\\<>&\u2028\u2029\ud800-\udfff]/;
const goEscapes = /[<>&\u2028\u2029]/g;
const shortControls = /\\(?:\\|"|[bf])/g;

/** A JSON string literal, quotes included. */
export function jsonString(text: string): string {
  if (!needsEscape.test(text)) return `"${text}"`;
  if (text.length <= escapeChunkChars) return escapeSlowly(text);
  let escaped = '';
  for (let from = 0, to = 0; from < text.length; from = to) {
    to = from + escapeChunkChars;
    if ((text.codePointAt(to - 1) ?? 0) > 0xffff) to++; // not between the halves of a surrogate pair
    escaped += escapeSlowly(text.slice(from, to)).slice(1, -1);
  }
  return `"${escaped}"`;
}

function escapeSlowly(text: string): string {
  return JSON.stringify(text)
    .replace(shortControls, (found) => (found === '\\b' ? '\\u0008' : found === '\\f' ? '\\u000c' : found))
    .replace(goEscapes, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

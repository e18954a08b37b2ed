// Strings and numbers in YAML 1.1, quoted and wrapped as in the output of kubectl.
import { DecodeError, MAX_TEXT_LENGTH } from './limits.ts';

/** A line breaks at the first space beyond this column. */
const WIDTH = 80;
/** Includes every control character but the line feed, so the text is safe on a terminal. */
const NEEDS_ESCAPE = /[^\n -~\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd]/u;
const ESCAPED = new RegExp(`["\\\\\\n]|${NEEDS_ESCAPE.source}`, 'gu');
const SHORT_ESCAPES = new Map(
  [...'\0\x07\b\t\n\v\f\r\x1b"\\\x85\u2028\u2029'].map((character, at) => [character, '0abtnvfre"\\NLP'[at]]),
);
const LOOKS_LIKE_SYNTAX = /^([ #,[\]{}&*!|>'"%@`]|[-?]( |$)|---|\.\.\.)|:( |$)| #| $/;
const KEYWORD =
  /^(|[~yYnN]|[yY]es|YES|[nN]o|NO|[tT]rue|TRUE|[fF]alse|FALSE|[oO]n|ON|[oO]ff|OFF|[nN]ull|NULL|[-+]?\.([iI]nf|INF)|\.(nan|NaN|NAN))$/;
const DECIMAL = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i;
const OTHER_BASE = /^[-+]?(0x[\da-f]{1,16}|0o[0-7]{1,22}|0b[01]{1,64}|\d+(:[0-5]?\d){1,64}(\.\d*)?)$/i;
const TIMESTAMP =
  /^\d{4}-(0?[1-9]|1[0-2])-[0-3]?\d([Tt](\d\d?:){2}\d\d?(\.\d+)?(Z|[-+]\d\d:\d\d)| (\d\d?:){2}\d\d?(\.\d+)?)?$/;

function looksLikeAnotherType(text: string): boolean {
  if (KEYWORD.test(text)) return true;
  if (!/^[-+.\d]/.test(text)) return false;
  const digits = text.replaceAll('_', '');
  return (
    (DECIMAL.test(digits) && Number.isFinite(Number(digits))) ||
    OTHER_BASE.test(digits) ||
    TIMESTAMP.test(text)
  );
}

function escapeCharacter(character: string): string {
  const hex = character.codePointAt(0)!.toString(16).toUpperCase();
  const [letter, width] = hex.length <= 2 ? ['x', 2] : hex.length <= 4 ? ['u', 4] : ['U', 8];
  return `\\${SHORT_ESCAPES.get(character) ?? letter + hex.padStart(width, '0')}`;
}

/** The string on one line. */
export function quote(text: string): string {
  if (text.includes('\n') || NEEDS_ESCAPE.test(text) || looksLikeAnotherType(text))
    return `"${text.replace(ESCAPED, escapeCharacter)}"`;
  return LOOKS_LIKE_SYNTAX.test(text) ? `'${text.replaceAll("'", "''")}'` : text;
}

/** @throws DecodeError */
export function checkLength(length: number): void {
  if (length > MAX_TEXT_LENGTH)
    throw new DecodeError(`its text is longer than ${MAX_TEXT_LENGTH} characters`);
}

/** A string that starts at `column`. Its further lines are indented by `indent`. */
export function stringText(text: string, column: number, indent: number): string {
  const margin = `\n${' '.repeat(indent)}`;
  let lines = 0;
  const newline = (): string => {
    checkLength(++lines * margin.length);
    return margin;
  };
  if (text.includes('\n') && !NEEDS_ESCAPE.test(text) && !/ (\n|$)/.test(text)) {
    const chomping = !text.endsWith('\n') ? '-' : /(^|\n)\n$/.test(text) ? '+' : '';
    const body = `\n${text.replace(/\n$/, '')}`.replace(/\n(?=[^\n])/g, newline);
    return `|${/^[ \n]/.test(text) ? 2 : ''}${chomping}${body}`;
  }
  const quoted = quote(text);
  let lineStart = -column;
  return quoted.replace(/ +/g, (spaces: string, at: number) => {
    const touchesQuote = quoted !== text && (at === 1 || at === quoted.length - 2);
    // Only double quotes can protect a space at the start of a line.
    const guard = spaces.length > 1 ? '\\' : '';
    if (at - lineStart <= WIDTH || touchesQuote || (guard && !quoted.startsWith('"'))) return spaces;
    lineStart = at + 1 - indent - guard.length;
    return newline() + guard + spaces.slice(1);
  });
}

export function floatText(value: number): string {
  const size = Math.abs(value);
  if (Number.isSafeInteger(value) || (size >= 1e-4 && size < 1e6)) return String(value);
  return value.toExponential().replace(/(?<=e[-+])\d$/, '0$&');
}

/** Finds the numbers of a JSON text that `JSON.parse` and `JSON.stringify` would change, such as 64-bit IDs. Signs are ignored. */

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|\d[\d.eE+-]*/g;
/** Also matches within strings, where a schema may have moved a number. An overflow is written as null. */
const WRITTEN_NUMBER = /\d+(?:\.\d+)?(?:e[+-]\d+)?|null/g;
/** C's `%.17g` prints a double with this many digits, as in 0.10000000000000001. Writing 0.1 for that loses nothing. */
const DOUBLE_DIGITS = 17;

export interface RoundedNumber {
  readonly stored: string;
  readonly written: string;
}

/** @param json valid JSON */
export function roundedNumbers(json: string): RoundedNumber[] {
  return (json.match(STRING_OR_NUMBER) ?? [])
    .filter((token) => !token.startsWith('"') && isRounded(token))
    .map((stored) => ({ stored, written: JSON.stringify(Number(stored)) }));
}

/** The numbers in a value that is about to be stored, in the form of `RoundedNumber.written`. */
export function writtenNumbers(value: Uint8Array): string[] {
  return Buffer.from(value).toString('latin1').match(WRITTEN_NUMBER) ?? [];
}

function isRounded(literal: string): boolean {
  const number = Number(literal);
  if (String(number) === literal) return false;
  if (/^\d+$/.test(literal)) return true;
  const forms = [String(number), number.toPrecision(DOUBLE_DIGITS)];
  return !forms.map(significantDigits).includes(significantDigits(literal));
}

function significantDigits(literal: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(literal.replace(/\.|e.*/gi, ''))?.[0] ?? '';
}

// Parses JSON of any length from bytes. JSON.parse needs a string, which holds at most 512 MiB, and a saved store may be larger.
// Long objects and arrays are parsed a few members at a time.

import { MAX_HASHED_LENGTH, utf8Text } from '@quorate/base';
import { jsonPartBytes } from './limits.ts';

const quote = 0x22;
const comma = 0x2c;
const colon = 0x3a;
const backslash = 0x5c;
const arrayStart = 0x5b;
const arrayEnd = 0x5d;
const objectStart = 0x7b;
const objectEnd = 0x7d;

/** Replacement text for the bytes `[start, end)`. */
interface Alias {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/**
 * Parses UTF-8 JSON. @throws SyntaxError if it is invalid
 * @param aliasOf replaces very long property names in a long text, because V8 would take quadratic time for them
 */
export function parseJson(
  bytes: Uint8Array,
  partBytes: number = jsonPartBytes,
  aliasOf?: (name: string) => string,
): unknown {
  if (bytes.length <= partBytes) return JSON.parse(utf8Text(bytes));
  const aliases: Alias[] = [];
  const whole = new Container(bytes, aliases, true, -1);
  const open = [whole];
  let inner = whole;
  for (let at = 0; at < bytes.length; at++) {
    switch (bytes[at]) {
      case quote: {
        const start = at;
        at = endOfString(bytes, at);
        if (at - start > MAX_HASHED_LENGTH && bytes[at + 1] === colon && aliasOf !== undefined) {
          const name = JSON.parse(utf8Text(bytes.subarray(start, at + 1))) as string;
          aliases.push({ start, end: at + 1, text: JSON.stringify(aliasOf(name)) });
        }
        break;
      }
      case arrayStart:
      case objectStart:
        inner = new Container(bytes, aliases, bytes[at] === arrayStart, at);
        open.push(inner);
        break;
      case comma:
        inner.passComma(at, partBytes);
        break;
      case arrayEnd:
      case objectEnd: {
        const closed = inner;
        open.pop();
        if (open.length === 0 || closed.isArray !== (bytes[at] === arrayEnd))
          throw new SyntaxError(`unexpected bracket at byte ${at}`);
        inner = open[open.length - 1] as Container;
        // A short container is parsed later, together with the text around it.
        if (at - closed.start > partBytes) inner.takeLong(closed.start, at + 1, closed.finish(at));
        break;
      }
      default:
    }
  }
  if (inner !== whole) throw new SyntaxError('unexpected end of JSON text');
  const values = whole.finish(bytes.length) as unknown[];
  if (values.length !== 1) throw new SyntaxError('JSON text holds one value');
  return values[0];
}

/** The offset of the closing quote of the string that begins at `start`. */
function endOfString(bytes: Uint8Array, start: number): number {
  for (let at = start + 1; at < bytes.length; at++) {
    if (bytes[at] === backslash) at++;
    else if (bytes[at] === quote) return at;
  }
  throw new SyntaxError('unexpected end of JSON text');
}

/** An object or array that is not closed yet. The whole text is treated as an array with one element. */
class Container {
  readonly isArray: boolean;
  /** The offset of its opening bracket. */
  readonly start: number;
  readonly #bytes: Uint8Array;
  readonly #aliases: readonly Alias[];
  /** Names (in an object) and values of the members that were read. */
  readonly #names: string[] = [];
  readonly #values: unknown[] = [];
  /** The offset of the first unparsed byte. `#head`, if set, precedes the text there. */
  #unread: number;
  #lastComma = -1;
  /**
   * The text of the current member, if its value is long. `null` replaces the value, which is already parsed and kept in `#long`.
   */
  #head = '';
  #long: unknown = undefined;

  constructor(bytes: Uint8Array, aliases: readonly Alias[], isArray: boolean, start: number) {
    this.#bytes = bytes;
    this.#aliases = aliases;
    this.isArray = isArray;
    this.start = start;
    this.#unread = start + 1;
  }

  passComma(at: number, partBytes: number): void {
    this.#lastComma = at;
    if (this.#head !== '' || at - this.#unread > partBytes) this.#read(at);
  }

  /** Records the parsed value of the current member, whose text is `[start, end)`. */
  takeLong(start: number, end: number, value: unknown): void {
    if (this.#lastComma >= this.#unread) this.#read(this.#lastComma);
    this.#head = `${this.#textUpTo(start)}null`;
    this.#long = value;
    this.#unread = end;
  }

  /** Returns the complete value. The closing bracket is at `end`. If a name occurs twice, the last value wins. */
  finish(end: number): unknown {
    this.#read(end);
    if (this.isArray) return this.#values;
    return Object.fromEntries(this.#names.map((name, at) => [name, this.#values[at]]));
  }

  #textUpTo(end: number): string {
    let text = this.#head;
    let at = this.#unread;
    for (const alias of this.#aliases) {
      if (alias.start < at || alias.end > end) continue;
      text += utf8Text(this.#bytes.subarray(at, alias.start)) + alias.text;
      at = alias.end;
    }
    return text + utf8Text(this.#bytes.subarray(at, end));
  }

  /** Parses the members up to `end`, which is the offset of a comma or of the closing bracket. */
  #read(end: number): void {
    const text = this.#textUpTo(end);
    const isLong = this.#head !== '';
    const before = this.#values.length;
    if (this.isArray) {
      for (const value of JSON.parse(`[${text}]`) as unknown[])
        this.#values.push(isLong ? this.#long : value);
    } else {
      const members = JSON.parse(`{${text}}`) as Readonly<Record<string, unknown>>;
      for (const name of Object.keys(members)) {
        this.#names.push(name);
        this.#values.push(isLong ? this.#long : members[name]);
      }
    }
    // Every earlier call ended at a comma, so earlier values mean that a comma precedes this text.
    const isBesideComma = before > 0 || this.#bytes[end] === comma;
    if (isBesideComma && this.#values.length === before) throw new SyntaxError(`no value before byte ${end}`);
    this.#head = '';
    this.#long = undefined;
    this.#unread = end + 1;
  }
}

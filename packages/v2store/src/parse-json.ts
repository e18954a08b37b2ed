// JSON from its bytes, as JSON.parse reads it from a string, but of any length: a string holds 512 MiB at most, and a saved
// store may be longer. Long objects and arrays are read a few members at a time.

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

/** Stands for the bytes `[start, end)`. */
interface Alias {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/**
 * The value that UTF-8 text stands for. @throws SyntaxError when it is not JSON
 * @param aliasOf replaces the very long names in a long text, which would take V8 quadratic time as the names of properties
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
        // A short one is read with what is around it.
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

/** Place of the closing quote of the string that begins at `start`. */
function endOfString(bytes: Uint8Array, start: number): number {
  for (let at = start + 1; at < bytes.length; at++) {
    if (bytes[at] === backslash) at++;
    else if (bytes[at] === quote) return at;
  }
  throw new SyntaxError('unexpected end of JSON text');
}

/** An object or array that is not closed yet; or the text itself, taken for an array of one value. */
class Container {
  readonly isArray: boolean;
  /** Place of its bracket. */
  readonly start: number;
  readonly #bytes: Uint8Array;
  readonly #aliases: readonly Alias[];
  /** Names (in an object) and values of the members that were read. */
  readonly #names: string[] = [];
  readonly #values: unknown[] = [];
  /** Text from here on was not read; `#head`, if there is one, comes before it. */
  #unread: number;
  #lastComma = -1;
  /** Text of a member up to and with its value, where that was long: `null` stands for it there. */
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

  /** Takes the value of the present member, whose text is `[start, end)`. */
  takeLong(start: number, end: number, value: unknown): void {
    if (this.#lastComma >= this.#unread) this.#read(this.#lastComma);
    this.#head = `${this.#textUpTo(start)}null`;
    this.#long = value;
    this.#unread = end;
  }

  /** The whole value; its bracket is at `end`. Of members with the same name the last one counts. */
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

  /** Reads the members up to `end`, where a comma or the bracket is. */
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
    // All but the last were read up to a comma.
    const isBesideComma = before > 0 || this.#bytes[end] === comma;
    if (isBesideComma && this.#values.length === before) throw new SyntaxError(`no value before byte ${end}`);
    this.#head = '';
    this.#long = undefined;
    this.#unread = end + 1;
  }
}

// Parses JSON, with trailing commas, into the nodes of the YAML library. `JSON.parse` would lose positions, duplicate keys
// and the spelling of numbers, and a YAML parser would read comments as data.
import { Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml';
import { MAX_NESTING, TOO_DEEP } from '../yaml-tokens.ts';
import type { Source } from './key-file-source.ts';

const SPACE = /[ \t\n]*/y;
const LITERAL = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;

export const NO_COMMENTS = 'JSON has no comments; remove the comment, or use YAML';

type JsonNode = Scalar<string> | YAMLMap | YAMLSeq;

class JsonParser {
  readonly #source: Source;
  readonly #text: string;
  readonly #onValue: (offset: number) => void;
  #at = 0;

  constructor(source: Source, onValue: (offset: number) => void) {
    this.#source = source;
    this.#text = source.text;
    this.#onValue = onValue;
  }

  document(): JsonNode | undefined {
    if (this.#peek() === undefined) return undefined;
    const root = this.#value(1);
    if (this.#peek() !== undefined) this.#expected('the end of the file');
    return root;
  }

  #value(depth: number): JsonNode {
    const first = this.#peek();
    const start = this.#at;
    this.#onValue(start);
    if ((first === '{' || first === '[') && depth > MAX_NESTING) throw this.#source.error(start, TOO_DEEP);
    let node: JsonNode;
    if (first === '{') node = this.#object(depth);
    else if (first === '[') node = this.#array(depth);
    else node = first === '"' ? this.#string() : this.#literal();
    node.range = [start, this.#at, this.#at];
    return node;
  }

  #object(depth: number): YAMLMap {
    const map = new YAMLMap();
    this.#items('}', () => {
      if (this.#peek() !== '"') this.#expected('a name in double quotes');
      const key = this.#value(depth);
      if (!this.#takes(':')) this.#expected('":"');
      map.items.push(new Pair(key, this.#value(depth + 1)));
    });
    return map;
  }

  /** No list is valid in a key file, so its items are only checked. */
  #array(depth: number): YAMLSeq {
    this.#items(']', () => this.#value(depth + 1));
    return new YAMLSeq();
  }

  #items(closing: string, item: () => void): void {
    this.#at++;
    while (!this.#takes(closing)) {
      item();
      if (this.#takes(closing)) return;
      if (!this.#takes(',')) this.#expected(`"," or "${closing}"`);
    }
  }

  #string(): Scalar<string> {
    const start = this.#at;
    let end = start + 1;
    while (end < this.#text.length && this.#text[end] !== '"') end += this.#text[end] === '\\' ? 2 : 1;
    this.#at = end + 1;
    try {
      const value = JSON.parse(this.#text.slice(start, this.#at)) as string;
      return Object.assign(new Scalar(value), { type: Scalar.QUOTE_DOUBLE });
    } catch {
      throw this.#source.syntaxError(start, 'a JSON string is not closed, or has a tab or an unknown escape');
    }
  }

  #literal(): Scalar<string> {
    LITERAL.lastIndex = this.#at;
    const [text] = LITERAL.exec(this.#text) ?? this.#expected('a value, such as text in double quotes');
    this.#at += text.length;
    return Object.assign(new Scalar(text), { type: Scalar.PLAIN });
  }

  #peek(): string | undefined {
    SPACE.lastIndex = this.#at;
    SPACE.test(this.#text);
    this.#at = SPACE.lastIndex;
    return this.#text[this.#at];
  }

  #takes(character: string): boolean {
    const isNext = this.#peek() === character;
    if (isNext) this.#at++;
    return isNext;
  }

  #expected(what: string): never {
    const isComment = /^(?:\/[/*]|#)/.test(this.#text.slice(this.#at, this.#at + 2));
    throw this.#source.syntaxError(this.#at, isComment ? NO_COMMENTS : `invalid JSON; expected ${what}`);
  }
}

/** @param onValue called before each value is parsed @returns undefined for blank text @throws KeyFileError */
export function parseJsonNodes(source: Source, onValue: (offset: number) => void): unknown {
  return new JsonParser(source, onValue).document();
}

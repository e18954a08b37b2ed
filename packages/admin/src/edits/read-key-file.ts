// Reads the file of `etcdctl apply`, in YAML or JSON. People edit it, so every value stays as typed, and whatever YAML
// would silently read as something else is an error with its line.
import { encodingOf } from '@quorate/base/text-encoding';
import { isAlias, isMap, isScalar, type Node, type YAMLMap } from 'yaml';
import { type Bytes, fromText } from '../bytes.ts';
import { HeapBudget } from './heap-budget.ts';
import { NO_COMMENTS, parseJsonNodes } from './json-nodes.ts';
import { KeyFileError, Source, shorten } from './key-file-source.ts';
import { parseYamlNodes } from './yaml-nodes.ts';

export const MAX_KEY_FILE_BYTES = 128 * 1024 * 1024;

const DEFAULT_HEAP_BYTES = 4 * 1024 ** 3;

/** Recognizes JSON by its opening characters, whatever the file's name. */
const JSON_START = /^\s*\{\s*(?:"|\/[/*])/;
const COMMENT = /(?<!:)\/[/*]/;
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
const QUOTE_ADVICE = 'put the text in single quotes';

export interface KeyFile {
  readonly prefix: Bytes;
  readonly values: ReadonlyMap<Bytes, Bytes>;
}

export interface KeyFileOptions {
  /** A file whose name ends in `.json` must be JSON, but may have trailing commas. Any other is read as YAML, which includes JSON. */
  readonly name?: string;
  /** The heap's limit. A file that cannot be parsed within it is refused. */
  readonly heapBytes?: number;
}

/** As in YAML, UTF-16 without a byte order mark is recognized by the zero byte of a first ASCII character. */
function encodingOfFile(file: Uint8Array): string {
  if (file[0] === 0) return 'utf-16be';
  return file[1] === 0 ? 'utf-16le' : encodingOf(file);
}

function decode(file: Uint8Array): string {
  const encoding = encodingOfFile(file);
  const normalize = (text: string): string => text.replace(/\r\n?/g, '\n');
  try {
    return normalize(new TextDecoder(encoding, { fatal: true }).decode(file));
  } catch {
    const text = normalize(new TextDecoder(encoding).decode(file));
    const problem = `the text is not valid ${encoding}; save the file as UTF-8`;
    throw new Source(text).error(text.indexOf('\ufffd'), problem);
  }
}

class Parser {
  readonly #source: Source;
  readonly #budget: HeapBudget;
  readonly #looksLikeJson: boolean;

  constructor(source: Source, budget: HeapBudget) {
    this.#budget = budget;
    this.#source = source;
    this.#looksLikeJson = JSON_START.test(source.text);
  }

  parse(contents: unknown): KeyFile | undefined {
    if (isBlank(contents)) return undefined;
    const fields = this.#fields(contents);
    if (!fields.has('prefix')) this.#fail(contents, '"prefix" is missing; "" stands for all keys');
    const prefix = this.#value(fields.get('prefix'), 'the prefix', contents);
    const values = new Map<Bytes, Bytes>();
    const firstNodes = new Map<Bytes, unknown>();
    for (const section of ['keys', 'base64Keys']) {
      for (const { key: node, value } of this.#entries(fields.get(section), section)) {
        const key = section === 'keys' ? this.#text(node, 'the key') : this.#base64(node, 'the key');
        this.#budget.checkKey(this.#source, offsetOf(node), key);
        const name = `the key "${shorten(key)}"`;
        if (key === '') this.#fail(node, 'a key is empty');
        if (values.has(key))
          this.#fail(node, `${name} is already on line ${this.#line(firstNodes.get(key))}`);
        if (!key.startsWith(prefix)) this.#fail(node, `${name} is outside the prefix "${shorten(prefix)}"`);
        firstNodes.set(key, node);
        values.set(key, this.#value(value, `the value of ${name}`, node));
      }
    }
    return { prefix, values };
  }

  #fields(root: unknown): Map<string, unknown> {
    const layout = 'the file has a "prefix" and, indented below "keys", one "key: value" per line';
    if (!isMap(root)) this.#fail(root, `expected a mapping; ${layout}`);
    const fields = new Map<string, unknown>();
    for (const { key, value } of root.items) {
      const name = this.#text(key, 'the field name');
      if (!['prefix', 'keys', 'base64Keys'].includes(name)) {
        this.#fail(key, `unknown field "${shorten(name)}"; ${layout}`);
      }
      if (fields.has(name)) this.#fail(key, `the field "${name}" appears twice`);
      fields.set(name, value);
    }
    return fields;
  }

  #entries(node: unknown, section: string): YAMLMap['items'] {
    if (isBlank(node)) return [];
    if (!isMap(node)) this.#fail(node, `"${section}" must hold one "key: value" per line`);
    return node.items;
  }

  #value(node: unknown, what: string, owner: unknown): Bytes {
    if (isBlank(node)) {
      this.#fail(
        owner,
        `${what} is missing; write "" for empty text, and quote text that starts with #, & or !`,
      );
    }
    const [only, ...rest] = isMap(node) ? node.items : [];
    const isBinary = rest.length === 0 && isScalar(only?.key) && only.key.value === 'base64';
    return isBinary ? this.#base64(only.value, what) : this.#text(node, what);
  }

  #text(node: unknown, what: string): Bytes {
    if (!isScalar(node)) {
      const kind = isAlias(node) ? 'a YAML alias' : 'a list or mapping';
      this.#fail(node, `${what} is ${kind}, but must be text; ${QUOTE_ADVICE}`);
    }
    if (node.anchor !== undefined || node.tag !== undefined) {
      this.#fail(node, `${what} starts with a YAML anchor or tag; ${QUOTE_ADVICE}`);
    }
    const text = String(node.value);
    this.#budget.checkText(this.#source, offsetOf(node), text);
    if (this.#looksLikeJson && node.type === 'PLAIN') {
      if (COMMENT.test(text)) this.#fail(node, NO_COMMENTS);
      if (text === 'null')
        this.#fail(node, `${what} is null; write "" for empty text, or "null" for that word`);
    }
    if (/\p{Cs}/u.test(text)) this.#fail(node, `${what} contains half of a surrogate pair`);
    return fromText(text);
  }

  #base64(node: unknown, what: string): Bytes {
    const text = this.#text(node, what).replace(/\s/g, '');
    if (text.length % 4 !== 0 || !BASE64.test(text)) this.#fail(node, `${what} is not valid base64`);
    return atob(text);
  }

  #line(node: unknown): number {
    return this.#source.lineAt(offsetOf(node));
  }

  #fail(node: unknown, problem: string): never {
    throw new KeyFileError(`line ${this.#line(node)}: ${problem}`);
  }
}

function offsetOf(node: unknown): number {
  return (node as Node | null)?.range?.[0] ?? 0;
}

function isBlank(node: unknown): boolean {
  return node === undefined || node === null || (isScalar(node) && node.type === 'PLAIN' && !node.value);
}

/** @returns undefined for a file without content @throws KeyFileError */
export function readKeyFile(
  file: Uint8Array,
  { name = '', heapBytes = DEFAULT_HEAP_BYTES }: KeyFileOptions = {},
): KeyFile | undefined {
  if (file.length > MAX_KEY_FILE_BYTES) {
    throw new KeyFileError(`the file exceeds ${MAX_KEY_FILE_BYTES >> 20} MiB; split it by prefix`);
  }
  const budget = new HeapBudget(heapBytes, file);
  const source = new Source(decode(file));
  const root = /\.json$/i.test(name)
    ? parseJsonNodes(source, (offset) => budget.chargeJsonValue(source, offset))
    : parseYamlNodes(source, (offset, lexeme) => budget.chargeYamlLexeme(source, offset, lexeme));
  return new Parser(source, budget).parse(root);
}

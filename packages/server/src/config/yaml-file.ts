// Turns a config file into plain values, accepting the encodings, line ends and layouts that Go's YAML 1.1 parser does.

import { TOO_DEEP, yamlTokens } from '@quorate/admin/yaml-tokens';
import { encodingOf } from '@quorate/base';
import { loadLibrary } from '@quorate/host';
import type * as Yaml from 'yaml';

/** An unquoted number or boolean. Only the setting's type says whether `01` is a number or a name. */
export class Unquoted {
  readonly source: string;
  readonly value: number | boolean;
  constructor(source: string, value: number | boolean) {
    this.source = source;
    this.value = value;
  }
}

/** UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. */
export function decodeText(bytes: Buffer): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

/** A key or a list dash, followed by a quote or a bracket. */
const DELIMITED_START = /^ *(?:-|[\w.-]+:)\s+(?=['"[{])/gm;
/** A quoted scalar, a comment, a bracket or other text. A quote inside a plain scalar is part of it. */
const FLOW_TOKEN =
  /(?:'[^']*')+|"(?:[^"\\]|\\.)*"|#[^\n]*|[[\]{},:]|\s+|[^[\]{},\s]+?(?=[[\]{},\s]|:['"]|$)/sy;

/** Where the quoted or bracketed value that begins at `start` ends. */
function endOfDelimited(text: string, start: number): number {
  let depth = 0;
  FLOW_TOKEN.lastIndex = start;
  for (let token = FLOW_TOKEN.exec(text); token !== null; token = FLOW_TOKEN.exec(text)) {
    if (token[0] === '[' || token[0] === '{') depth++;
    else if (token[0] === ']' || token[0] === '}') depth--;
    if (depth === 0) return FLOW_TOKEN.lastIndex;
  }
  return text.length;
}

/** YAML 1.2 requires the continuation lines of a quoted or bracketed value to be indented. Go does not. */
function indentContinuations(text: string): string {
  let result = '';
  let copied = 0;
  for (const { 0: key, index } of text.matchAll(DELIMITED_START)) {
    if (index < copied) continue;
    const start = index + key.length;
    const end = endOfDelimited(text, start);
    result +=
      text.slice(copied, start) + text.slice(start, end).replaceAll('\n', `\n${' '.repeat(key.length)}`);
    copied = end;
  }
  return result + text.slice(copied);
}

/** The first error that Go would report too. YAML 1.1 allows a comment directly after a quote or a bracket. */
function firstError(document: Yaml.Document | undefined): Yaml.YAMLError | undefined {
  return document?.errors.find(({ message }) => !message.startsWith('Comments must be separated'));
}

const HINTS: readonly (readonly [symptom: RegExp, advice: string])[] = [
  [/\u00a0/, 'replace the non-breaking spaces in the file'],
  [/^```/m, 'remove the Markdown fence'],
  [/^ *\/\//m, 'comments start with #'],
  [/^(export +)?ETCD_\w+=/m, 'this looks like an environment file; load it into the environment instead'],
  [/^ *[a-z][\w-]*:(?!\/\/)\S/m, 'add a space after the colon'],
  [/: +\* *$/m, "quote a value that starts with *, as in '*'"],
];

/** Advice to append to the error for a file that cannot be parsed; empty if it shows no common mistake. */
function parseHint(text: string): string {
  const advice = HINTS.find(([symptom]) => symptom.test(text))?.[1];
  return advice === undefined ? '' : `; ${advice}`;
}

/** The error message without the offending text, which the parser appends after a colon, and which may be a password. */
function withoutSource({ message }: Error): string {
  return message.replace(/: .*/s, '');
}

/** Each lexeme takes about a kilobyte to parse. A file that sets everything has about two thousand. */
const MAX_LEXEMES = 100_000;

function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length;
}

function checkSize(library: typeof Yaml, text: string): void {
  let lexemes = 0;
  const onLexeme = (): void => {
    if (++lexemes > MAX_LEXEMES) throw new Error(`the file has more than ${MAX_LEXEMES} YAML tokens`);
  };
  const tooDeep = (offset: number): Error => new Error(`line ${lineAt(text, offset)}: ${TOO_DEEP}`);
  Array.from(yamlTokens(text, { library, onLexeme, tooDeep }));
}

/**
 * Whether a scalar in a JSON file has absorbed a comment. YAML reads a `//` or a block comment as part of the value before it or
 * of the key after it, and that setting would be lost. A whole line that is commented out is harmless: it becomes an unknown key.
 */
function swallowsComment(role: unknown, { type, source = '' }: Yaml.Scalar): boolean {
  if (type !== 'PLAIN') return false;
  return role === 'key'
    ? /^\/[/*]/.test(source) && !/^\/\/ *"[^"]*"$/.test(source)
    : /(?:^|[\s\d])\/[/*]/.test(source);
}

/** The first document, which is the only one that Go reads. @throws Error that does not quote the file */
export function parseYaml(source: string): { readonly value: unknown; readonly hasMoreDocuments: boolean } {
  if (source.includes('\0')) throw new Error('the file contains NUL bytes; save it as UTF-8');
  // Loaded here because most members start without a config file.
  const yaml = loadLibrary('yaml') as typeof Yaml;
  const text = source.replace(/\r\n?|[\u0085\u2028\u2029]/g, '\n');
  checkSize(yaml, text);
  const options = { logLevel: 'error', uniqueKeys: false, merge: true, prettyErrors: false } as const;
  let [first, ...others] = yaml.parseAllDocuments(text, options);
  const error = firstError(first);
  if (error !== undefined) {
    [first, ...others] = yaml.parseAllDocuments(indentContinuations(text), options);
    if (firstError(first) !== undefined) {
      throw new Error(`line ${lineAt(text, error.pos[0])}: ${withoutSource(error)}${parseHint(text)}`);
    }
  }
  if (yaml.isScalar(first?.contents) && first.contents.value !== null) {
    throw new Error(`the file must be a mapping of "key: value" lines${parseHint(text)}`);
  }
  const isJson = /^\s*\{\s*["/]/.test(text);
  yaml.visit(first ?? null, {
    Scalar: (role, node) => {
      if (isJson && swallowsComment(role, node))
        throw new Error(
          `line ${lineAt(text, node.range?.[0] ?? 0)}: JSON has no comments; in YAML they start with #`,
        );
      if (role !== 'key' && (typeof node.value === 'number' || typeof node.value === 'boolean')) {
        node.value = new Unquoted(node.source ?? String(node.value), node.value);
      }
    },
  });
  try {
    return { value: first?.toJS(), hasMoreDocuments: others.some(({ contents }) => yaml.isMap(contents)) };
  } catch (failure) {
    throw new Error(withoutSource(failure as Error));
  }
}

// Turns a config file into plain values, accepting the encodings, line ends and layouts that Go's YAML 1.1 parser does.
import { createRequire } from 'node:module';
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
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)];
  return new TextDecoder(encoding ?? 'utf-8').decode(bytes);
}

const QUOTED = String.raw`'[^']*'|"(?:[^"\\]|\\.)*"`;
const FLOW = String.raw`\[(?:${QUOTED}|[^\]'"])*\]|\{(?:${QUOTED}|[^}'"])*\}`;
const DELIMITED_VALUE = new RegExp(String.raw`^( *(?:-|[\w.-]+:)\s+)((?:${QUOTED})+|${FLOW})`, 'gms');

/** YAML 1.2 requires the continuation lines of a quoted or bracketed value to be indented. Go does not. */
function indentContinuations(text: string): string {
  return text.replace(
    DELIMITED_VALUE,
    (_match, key: string, value: string) => key + value.replaceAll('\n', `\n${' '.repeat(key.length)}`),
  );
}

/** The parser appends the offending text after a colon, and that may be a password. */
function withoutSource({ message }: Error): string {
  return message.replace(/: .*/s, '');
}

/** The first document, which is the only one that Go reads. @throws Error that does not quote the file */
export function parseYaml(source: string): { readonly value: unknown; readonly hasMoreDocuments: boolean } {
  if (source.includes('\0')) throw new Error('the file contains NUL bytes; save it as UTF-8');
  // Loaded here because most members start without a config file.
  const yaml = createRequire(import.meta.url)('yaml') as typeof Yaml;
  const text = source.replace(/\r\n?|[\u0085\u2028\u2029]/g, '\n');
  const options = { logLevel: 'error', uniqueKeys: false, merge: true, prettyErrors: false } as const;
  let [first, ...others] = yaml.parseAllDocuments(text, options);
  const error = first?.errors[0];
  if (error !== undefined) {
    [first, ...others] = yaml.parseAllDocuments(indentContinuations(text), options);
    if (first?.errors.length !== 0) {
      const hint = text.includes('\u00a0') ? '; replace the non-breaking spaces in the file' : '';
      throw new Error(
        `line ${text.slice(0, error.pos[0]).split('\n').length}: ${withoutSource(error)}${hint}`,
      );
    }
  }
  yaml.visit(first ?? null, {
    Scalar: (role, node) => {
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

// Whether a text is a JSON or YAML document, and why not.
import { type Bytes, type Edit, escapeBytes, toText } from '@quorate/admin';
import { TOO_DEEP, yamlTokens } from '@quorate/admin/yaml-tokens';
import { Composer, type Document, isCollection, isScalar, Lexer, Parser, visit } from 'yaml';
import { isJson } from './json.ts';

export type Syntax = 'JSON' | 'YAML';

/** How long the check of many values runs before it lets the page respond. */
const SLICE_MS = 100;

const withoutBom = (text: string): string => text.replace(/^\ufeff/, '');

/** @throws Error that names the line */
function checkYaml(text: string): void {
  const errorAt = (offset: number, message: string): Error =>
    new Error(`Line ${text.slice(0, offset).split('\n').length}: ${message}`);
  const tokens = yamlTokens(text, {
    library: { Lexer, Parser },
    onLexeme() {},
    tooDeep: (offset) => errorAt(offset, TOO_DEEP),
  });
  // The library's own check for duplicate keys takes quadratic time.
  const documents: Document[] = [...new Composer({ uniqueKeys: false }).compose(tokens)];
  for (const document of documents) {
    const [error] = document.errors;
    if (error !== undefined) throw errorAt(error.pos[0], error.message);
    const anchors = new Set<string | undefined>();
    visit(document, {
      Value: (_, { anchor }) => void anchors.add(anchor),
      Alias(_, { source, range }) {
        if (!anchors.has(source)) throw errorAt(range![0], `The anchor "${source}" is not defined`);
      },
      Map(_, { anchor, items }) {
        anchors.add(anchor);
        const names = new Set<unknown>();
        for (const { key } of items) {
          if (!isScalar(key)) continue;
          if (names.has(key.value)) throw errorAt(key.range![0], `The key "${key.source}" appears twice`);
          names.add(key.value);
        }
      },
    });
  }
  // Almost any text is a YAML string.
  if (!documents.some(({ contents }) => isCollection(contents)))
    throw new Error('The value is not a mapping or a list');
}

/** Undefined if the text parses. */
export function syntaxError(text: string, syntax: Syntax): string | undefined {
  try {
    (syntax === 'JSON' ? JSON.parse : checkYaml)(withoutBom(text));
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

/** What the text looks like, even if it does not parse. */
export function guessSyntax(text: string): Syntax | undefined {
  const start = text.slice(0, 4096);
  if (/^\s*(\{|\[\s*[-\d"{[\]])/.test(start)) return 'JSON';
  return /^ *(- |[^\s#]+:( |$))/m.test(start) ? 'YAML' : undefined;
}

/** What the text parses as. A bare word or number counts as plain text. */
export function syntaxOf(text: string): Syntax | undefined {
  if (/^\s*[{["]/.test(text) && isJson(withoutBom(text))) return 'JSON';
  return syntaxError(text, 'YAML') === undefined ? 'YAML' : undefined;
}

/**
 * What is wrong with a new value, if the old one parsed, or if it newly looks like JSON.
 * @param before empty for a new key
 */
export function syntaxProblem(before: Bytes, after: Bytes): { syntax: Syntax; error: string } | undefined {
  const [old, text] = [toText(before) ?? '', toText(after)];
  const becomesJson = guessSyntax(text ?? '') === 'JSON' && guessSyntax(old) !== 'JSON';
  const syntax = (old && syntaxOf(old)) || (becomesJson ? 'JSON' : undefined);
  const error = syntax && (text === undefined ? 'The value is not valid UTF-8' : syntaxError(text, syntax));
  return error === undefined ? undefined : { syntax: syntax!, error };
}

/** A sentence for each value that an edit breaks. YAML parses at under 1 MB/s, so a large import can take minutes. */
export async function syntaxProblems(edits: readonly Edit[], signal: AbortSignal): Promise<string[]> {
  const problems: string[] = [];
  let resumedMs = performance.now();
  for (const { key, before, after } of edits) {
    const problem = after === undefined ? undefined : syntaxProblem(before?.value ?? '', after);
    if (problem) problems.push(`${escapeBytes(key)} is not valid ${problem.syntax}: ${problem.error}`);
    if (performance.now() - resumedMs < SLICE_MS) continue;
    await new Promise((resolve) => setTimeout(resolve));
    signal.throwIfAborted();
    resumedMs = performance.now();
  }
  return problems;
}

// Drives the YAML library token by token. Its `parseDocument` builds the whole tree and collects every error before
// anything can be checked, so that a megabyte of brackets takes a gigabyte of memory.
import { Composer, type CST, Lexer, Parser } from 'yaml';
import { fromText } from '../bytes.ts';
import { type KeyFileError, MAX_NESTING, type Source, shorten, TOO_DEEP } from './key-file-source.ts';

/** Besides the collections, the parser's stack holds the document and one scalar. */
const MAX_STACK = MAX_NESTING + 2;

function* tokensOf(source: Source, onLexeme: (offset: number, lexeme: string) => void): Generator<CST.Token> {
  const parser = new Parser();
  let documents = 0;
  for (const lexeme of new Lexer().lex(source.text)) {
    onLexeme(parser.offset, lexeme);
    for (const token of parser.next(lexeme)) {
      yield token;
      if (token.type === 'error' || (token.type === 'document' && ++documents > 1)) return;
    }
    if (parser.stack.length > MAX_STACK) throw source.error(parser.offset - 1, TOO_DEEP);
  }
  yield* parser.end();
}

/** @param onLexeme called before each lexeme is parsed @returns the root node @throws KeyFileError */
export function parseYamlNodes(source: Source, onLexeme: (offset: number, lexeme: string) => void): unknown {
  const syntaxError = (offset: number, message: string): KeyFileError =>
    source.syntaxError(offset, shorten(fromText(message)));
  let firstError: KeyFileError | undefined;
  // The composer catches what this throws and reports it again, once for each level.
  const onError = (
    place: number | number[] | CST.Token,
    _code: string,
    message: string,
    isWarning = false,
  ): void => {
    if (isWarning) return;
    const offset = typeof place === 'number' ? place : Array.isArray(place) ? (place[0] ?? 0) : place.offset;
    firstError ??= syntaxError(offset, message);
    throw firstError;
  };
  // The library's own check for duplicates takes quadratic time.
  const composer = new Composer({ schema: 'failsafe', uniqueKeys: false });
  Object.assign(composer, { onError });
  const [document, second] = composer.compose(tokensOf(source, onLexeme), true, source.text.length);
  const [error] = document?.errors ?? [];
  if (error !== undefined) throw syntaxError(error.pos[0], error.message);
  if (second !== undefined) throw source.error(second.range[0], 'the file holds more than one document');
  return document?.contents;
}

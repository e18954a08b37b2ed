// Parses a YAML key file into nodes. It stops at the first error, whereas the library would collect them all.
import { Composer, type CST, Lexer, Parser } from 'yaml';
import { fromText } from '../bytes.ts';
import { TOO_DEEP, yamlTokens } from '../yaml-tokens.ts';
import { type KeyFileError, type Source, shorten } from './key-file-source.ts';

function* tokensOf(source: Source, onLexeme: (offset: number, lexeme: string) => void): Generator<CST.Token> {
  const tooDeep = (offset: number): Error => source.error(offset, TOO_DEEP);
  let documents = 0;
  for (const token of yamlTokens(source.text, { library: { Lexer, Parser }, onLexeme, tooDeep })) {
    yield token;
    if (token.type === 'error' || (token.type === 'document' && ++documents > 1)) return;
  }
}

/** @param onLexeme called before each lexeme is parsed @returns the root node @throws KeyFileError */
export function parseYamlNodes(source: Source, onLexeme: (offset: number, lexeme: string) => void): unknown {
  const syntaxError = (offset: number, message: string): KeyFileError =>
    source.syntaxError(offset, shorten(fromText(message)));
  let firstError: KeyFileError | undefined;
  // The composer catches what this throws and reports it again, once for each nesting level, so the first error is kept.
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

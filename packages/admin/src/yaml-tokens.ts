// Drives the YAML library token by token, for key files and the server's config file. Its `parseDocument` builds the
// whole tree before anything can be checked, so that a megabyte of brackets takes a gigabyte of memory.
import type * as Yaml from 'yaml';

/** A valid key file or config file nests only a few levels deep. */
export const MAX_NESTING = 32;
export const TOO_DEEP = `lists and mappings nest more than ${MAX_NESTING} levels deep`;
/** Besides the collections, the parser's stack holds the document and one scalar. */
const MAX_STACK = MAX_NESTING + 2;

export interface TokenOptions {
  /** Passed in, so that a caller can load the library on demand. */
  readonly library: Pick<typeof Yaml, 'Lexer' | 'Parser'>;
  /** Called before each lexeme is parsed. It may throw to enforce a limit of its own. */
  readonly onLexeme: (offset: number, lexeme: string) => void;
  /** Makes the error that is thrown beyond `MAX_NESTING`. */
  readonly tooDeep: (offset: number) => Error;
}

export function* yamlTokens(
  text: string,
  { library, onLexeme, tooDeep }: TokenOptions,
): Generator<Yaml.CST.Token> {
  const parser = new library.Parser();
  for (const lexeme of new library.Lexer().lex(text)) {
    onLexeme(parser.offset, lexeme);
    yield* parser.next(lexeme);
    if (parser.stack.length > MAX_STACK) throw tooDeep(parser.offset - 1);
  }
  yield* parser.end();
}

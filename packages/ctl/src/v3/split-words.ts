/** Splits a line of `etcdctl txn` or `etcdctl watch -i` into arguments. */
import { unquoteAt } from '../go/quote.ts';

/**
 * A quote is special only at the start of a word, and is ignored if it is never closed. Double quotes allow Go's
 * escapes; single quotes allow none.
 * @returns undefined if a word in double quotes has an invalid escape
 */
export function splitWords(line: string, onUnclosedQuote?: () => void): string[] | undefined {
  const words: string[] = [];
  let rest = line.trimStart();
  while (rest !== '') {
    const quoted = rest[0] === '"' || rest[0] === "'";
    const length = quoted ? quotedLength(rest) : rest.search(/\s|$/);
    if (length !== undefined) {
      const word = quoted ? unquote(rest.slice(0, length)) : rest.slice(0, length);
      if (word === undefined) return undefined;
      words.push(word);
    } else onUnclosedQuote?.();
    rest = rest.slice(length ?? 1).trimStart();
  }
  return words;
}

/** The length of the quotation that starts `text`, with both quotes; undefined if it is not closed. */
function quotedLength(text: string): number | undefined {
  for (let at = 1; at < text.length; at++) {
    if (text[at] === text[0]) return at + 1;
    if (text[0] === '"' && text[at] === '\\') at++;
  }
  return undefined;
}

function unquote(quotation: string): string | undefined {
  return quotation[0] === '"' ? unquoteAt(quotation, 0)?.value : quotation.slice(1, -1);
}

// Finds keys by a part of their name. etcd has no such query, so the names are read in batches.
import { type Bytes, fromText, toText } from '@quorate/admin';

export interface SearchSource {
  /** The names of the keys under a prefix, in batches. */
  names(prefix: Bytes): AsyncIterable<readonly Bytes[]>;
  isForbidden(error: unknown): boolean;
}

export interface SearchProgress {
  readonly matches: readonly Bytes[];
  readonly scanned: number;
  /** `prefix-only`: the user may read the keys that start with the text, but not search the others. */
  readonly end: 'complete' | 'prefix-only' | undefined;
}

const NON_ASCII = /[\x80-\xff]/;
/** For names that are not UTF-8, in which only ASCII has case. */
const foldCase = (bytes: Bytes): Bytes => bytes.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/** Makes a function that returns where `text` starts and ends in a key, ignoring case. */
export function matcherOf(text: Bytes): (key: Bytes) => readonly [start: number, end: number] | undefined {
  const decoded = toText(text);
  const pattern = decoded && new RegExp(decoded.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'iu');
  return (key) => {
    const name = pattern && NON_ASCII.test(key) ? toText(key) : undefined;
    if (!pattern || name === undefined) {
      const start = foldCase(key).indexOf(foldCase(text));
      return start === -1 ? undefined : [start, start + text.length];
    }
    const match = pattern.exec(name);
    if (match === null) return undefined;
    const start = fromText(name.slice(0, match.index)).length;
    return [start, start + fromText(match[0]).length];
  };
}

/**
 * Reads one batch for each step, so the caller can pause and resume. The keys that start with the text come first,
 * because they need no scan.
 */
export async function* searchKeys(source: SearchSource, text: Bytes): AsyncGenerator<SearchProgress, void> {
  let matches: readonly Bytes[] = [];
  let scanned = 0;
  let refusals = 0;
  const match = matcherOf(text);
  for (const prefix of [text, '']) {
    try {
      for await (const names of source.names(prefix)) {
        const unseen = prefix === '' ? names.filter((key) => !key.startsWith(text)) : names;
        scanned += unseen.length;
        matches = matches.concat(unseen.filter(match));
        yield { matches, scanned, end: undefined };
      }
    } catch (error) {
      if (!source.isForbidden(error) || ++refusals === 2) throw error;
      if (prefix === '') return yield { matches, scanned, end: 'prefix-only' };
    }
  }
  yield { matches, scanned, end: 'complete' };
}

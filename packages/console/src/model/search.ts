// Finds keys by a part of their name. etcd has no such query, so the names are read in batches.
import type { Bytes } from '@quorate/admin';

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

/** Only ASCII has case here: other bytes are parts of UTF-8 sequences. */
const foldCase = (bytes: Bytes): Bytes => bytes.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/** Where `text` occurs in `key`, ignoring case, or -1. */
export const indexOfMatch = (key: Bytes, text: Bytes): number => foldCase(key).indexOf(foldCase(text));

/**
 * Reads one batch for each step, so the caller can pause and resume. The keys that start with the text come first,
 * because they need no scan.
 */
export async function* searchKeys(source: SearchSource, text: Bytes): AsyncGenerator<SearchProgress, void> {
  let matches: readonly Bytes[] = [];
  let scanned = 0;
  let refusals = 0;
  for (const prefix of [text, '']) {
    try {
      for await (const names of source.names(prefix)) {
        const unseen = prefix === '' ? names.filter((key) => !key.startsWith(text)) : names;
        scanned += unseen.length;
        matches = matches.concat(unseen.filter((key) => indexOfMatch(key, text) !== -1));
        yield { matches, scanned, end: undefined };
      }
    } catch (error) {
      if (!source.isForbidden(error) || ++refusals === 2) throw error;
      if (prefix === '') return yield { matches, scanned, end: 'prefix-only' };
    }
  }
  yield { matches, scanned, end: 'complete' };
}

// Groups keys by prefix. Keys are latin-1 strings, one character per byte.
import { shortName } from '../../../member/admission/caller-names.ts';
import type { KeyRange } from '../completion.ts';
import { maxPrefixDepth } from './limits.ts';

const DIRECTORY = new RegExp(`^/?(?:[^/]*/){1,${maxPrefixDepth}}`);
const NAMESPACE = new RegExp(`^/?(?:[^/:]*:){1,${maxPrefixDepth}}`);
/** Letters, in ASCII or UTF-8, and the separator after them. */
const WORD = /^\/?(?:[A-Za-z]|[\xc2-\xf4][\x80-\xbf]{1,3})+[-_.]?/;

/** Up to the last slash; without one, up to the last colon; else the first word, or the first byte. */
export function prefixOfKey(key: string): string {
  const pattern = key.includes('/', 1) ? DIRECTORY : key.includes(':') ? NAMESPACE : WORD;
  return pattern.exec(key)?.[0] ?? key.slice(0, 1);
}

/** The next shorter prefix; empty at the top. */
export function parentOfPrefix(prefix: string): string {
  const inner = prefix.slice(0, -1);
  const parent = prefixOfKey(inner);
  // `/jobs` is no parent of `/jobs/`, nor `job` of `jobs`.
  return parent === inner && !/[/:]$/.test(parent) ? '' : parent;
}

/** The prefix that all keys of a range share; empty if there is none. */
export function prefixOfRange({ key, rangeEnd }: KeyRange): string {
  const start = shortName(key);
  if (rangeEnd === undefined || rangeEnd.length === 0) return prefixOfKey(start);
  const end = shortName(rangeEnd);
  if (end === '\0') return '';
  let shared = 0;
  while (shared < start.length && start[shared] === end[shared]) shared++;
  // The end of a prefix's range is the prefix with its last byte incremented.
  if (end.length === shared + 1 && end.charCodeAt(shared) === start.charCodeAt(shared) + 1) shared++;
  return prefixOfKey(start.slice(0, shared));
}

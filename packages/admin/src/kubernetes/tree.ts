// A decoded object, and reading one from JSON.
import { type Bytes, toArray } from '../bytes.ts';
import { type Budget, DecodeError } from './limits.ts';

/** Stands for a part that is shown only on request. */
export interface Placeholder {
  readonly kind: 'folded' | 'hidden';
  readonly text: string;
}

/** Integers are bigints, because they have 64 bits. */
export type Tree = null | boolean | bigint | number | string | Placeholder | Tree[] | Mapping;
/** A numeric key is the field number of an unknown field. */
export type Mapping = Map<string | number, Tree>;

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Invalid UTF-8 becomes U+FFFD, as it does in the API server's responses. */
export const textOf = (bytes: Bytes): string =>
  /[\x80-\xff]/.test(bytes) ? decoder.decode(toArray(bytes)) : bytes;

/**
 * Unlike `JSON.parse` it does not round integers.
 * @returns undefined if the bytes are not JSON
 * @throws DecodeError
 */
export function readJson(bytes: Bytes, budget: Budget, startDepth: number): Tree | undefined {
  const text = textOf(bytes);
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  const tokens = /["{}[\]]|[^\s"{}[\],:]+/g;
  const next = (): string => {
    const { 0: token, index } = tokens.exec(text)!;
    if (token !== '"') return token;
    // A regular expression for a whole string overflows the stack on millions of escapes.
    let end = index + 1;
    while (text[end] !== '"') end += text[end] === '\\' ? 2 : 1;
    tokens.lastIndex = end + 1;
    return text.slice(index, end + 1);
  };
  const read = (token: string, depth: number): Tree => {
    budget.spend(1, depth);
    if (token === '[') {
      const items: Tree[] = [];
      for (let item = next(); item !== ']'; item = next()) items.push(read(item, depth + 1));
      return items;
    }
    if (token === '{') {
      const mapping: Mapping = new Map();
      for (let key = next(); key !== '}'; key = next()) mapping.set(JSON.parse(key), read(next(), depth + 1));
      return mapping;
    }
    const value: Tree = /^-?\d{1,20}$/.test(token) ? BigInt(token) : JSON.parse(token);
    if (typeof value === 'number' && !Number.isFinite(value))
      throw new DecodeError('a number is out of range');
    return value;
  };
  return read(next(), startDepth);
}

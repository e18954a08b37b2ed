// A Map and a Set for strings whose length a client chooses. V8 hashes a very long string by its length alone, so in a plain Map,
// each lookup compares all such keys of that length. These classes store an object in place of a long key, and find it by a digest.
// structuredClone would copy those objects, so send the entries to another thread instead.
import { createHash } from 'node:crypto';
import { type InspectOptions, inspect } from 'node:util';

/** V8's String::kMaxHashCalcLength. */
export const MAX_HASHED_LENGTH = 16_383;

class LongKey {
  readonly text: string;
  readonly digest: string;

  constructor(text: string, digest: string) {
    this.text = text;
    this.digest = digest;
  }

  /** A printed iterator shows the keys as they are stored. */
  [inspect.custom](_depth: number, options: InspectOptions): string {
    return inspect(this.text, options);
  }
}

/**
 * A digest that differs for different strings of the same length. It avoids UTF-8, which encodes all unpaired surrogates alike.
 */
function digestOf(text: string): string {
  return createHash('sha256')
    .update(text, /[\u0100-\uffff]/.test(text) ? 'utf16le' : 'latin1')
    .digest('base64');
}

function textOf(key: string | LongKey): string {
  return typeof key === 'string' ? key : key.text;
}

/**
 * Returns a function that makes a native iterator pass each of its items through `restore`. Unlike a generator, the iterator
 * stays native, so it prints its contents and can be resumed after a loop breaks. It gets a new prototype, because an own `next`
 * property would deoptimize all iterators in V8.
 */
function restoring<Item>(sample: Iterator<unknown>, restore: (item: Item) => Item) {
  const native: Iterator<Item> = Object.getPrototypeOf(sample);
  const prototype: Iterator<Item> = Object.create(native);
  Object.defineProperty(prototype, 'next', {
    value(this: Iterator<Item>): IteratorResult<Item> {
      const result = native.next.call(this);
      if (result.done !== true) result.value = restore(result.value);
      return result;
    },
    writable: true,
    configurable: true,
  });
  return <Native extends Iterator<Item>>(iterator: Native): Native =>
    Object.setPrototypeOf(iterator, prototype);
}

const mapKeys = restoring<string>(new Map().keys(), textOf);
const mapEntries = restoring<[string, unknown]>(new Map().keys(), (entry) => [textOf(entry[0]), entry[1]]);
const setKeys = restoring<string>(new Set().keys(), textOf);
const setEntries = restoring<[string, string]>(new Set().keys(), ([key]) => [textOf(key), textOf(key)]);

/** The substitutes for a collection's long keys. They are typed as strings, because that is how the collection stores them. */
class LongKeys {
  /** Indexed by length first, so that most lookups of absent keys need no digest. */
  readonly #byLength = new Map<number, Map<string, LongKey>>();

  find(text: string): string | undefined {
    return this.#byLength.get(text.length)?.get(digestOf(text)) as string | undefined;
  }

  add(text: string): string {
    const byDigest = this.#byLength.get(text.length) ?? new Map<string, LongKey>();
    const digest = digestOf(text);
    const key = byDigest.get(digest) ?? new LongKey(text, digest);
    this.#byLength.set(text.length, byDigest.set(digest, key));
    return key as unknown as string;
  }

  remove(text: string): string | undefined {
    const byDigest = this.#byLength.get(text.length);
    const key = byDigest?.get(digestOf(text));
    if (key !== undefined) byDigest?.delete(key.digest);
    if (byDigest?.size === 0) this.#byLength.delete(text.length);
    return key as string | undefined;
  }
}

const ABSENT = {} as string;

/**
 * What to look up in the native collection. An absent long key must not reach it, because on Node.js 26 the lookups of such keys
 * take quadratic time even in a collection that holds none.
 */
function lookupKey(key: string, substitute: string | undefined): string {
  return substitute ?? (key.length > MAX_HASHED_LENGTH ? ABSENT : key);
}

export class StringMap<V> extends Map<string, V> {
  #long: LongKeys | undefined;

  constructor(entries?: Iterable<readonly [string, V]>) {
    super();
    if (entries !== undefined) for (const [key, value] of entries) this.set(key, value);
  }

  override get(key: string): V | undefined {
    return super.get(lookupKey(key, this.#long?.find(key)));
  }

  override has(key: string): boolean {
    return super.has(lookupKey(key, this.#long?.find(key)));
  }

  override set(key: string, value: V): this {
    if (key.length <= MAX_HASHED_LENGTH) return super.set(key, value);
    this.#long ??= new LongKeys();
    return super.set(this.#long.add(key), value);
  }

  override delete(key: string): boolean {
    return super.delete(lookupKey(key, this.#long?.remove(key)));
  }

  override clear(): void {
    this.#long = undefined;
    super.clear();
  }

  override keys(): ReturnType<Map<string, V>['keys']> {
    return mapKeys(super.keys());
  }

  override entries(): ReturnType<Map<string, V>['entries']> {
    return mapEntries(super.entries());
  }

  override [Symbol.iterator](): ReturnType<Map<string, V>['entries']> {
    return this.entries();
  }

  override forEach(visit: (value: V, key: string, map: Map<string, V>) => void, self?: unknown): void {
    super.forEach((value, key) => void visit.call(self, value, textOf(key), this));
  }
}

export class StringSet extends Set<string> {
  #long: LongKeys | undefined;

  constructor(keys?: Iterable<string>) {
    super();
    if (keys !== undefined) for (const key of keys) this.add(key);
  }

  override has(key: string): boolean {
    return super.has(lookupKey(key, this.#long?.find(key)));
  }

  override add(key: string): this {
    if (key.length <= MAX_HASHED_LENGTH) return super.add(key);
    this.#long ??= new LongKeys();
    return super.add(this.#long.add(key));
  }

  override delete(key: string): boolean {
    return super.delete(lookupKey(key, this.#long?.remove(key)));
  }

  override clear(): void {
    this.#long = undefined;
    super.clear();
  }

  override keys(): ReturnType<Set<string>['keys']> {
    return setKeys(super.keys());
  }

  override values(): ReturnType<Set<string>['keys']> {
    return this.keys();
  }

  override entries(): ReturnType<Set<string>['entries']> {
    return setEntries(super.entries());
  }

  override [Symbol.iterator](): ReturnType<Set<string>['keys']> {
    return this.keys();
  }

  override forEach(visit: (key: string, same: string, set: Set<string>) => void, self?: unknown): void {
    for (const key of this) visit.call(self, key, key, this);
  }
}

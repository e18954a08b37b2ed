// Caches responses to serializable reads. A write through this proxy invalidates the entries that it affects; the TTL
// bounds how long any other change stays unseen.
import { type Clock, StringMap } from '@quorate/base';
import type { RangeRequest } from '@quorate/proto';
import { CACHE_TTL_MS, MAX_CACHE_BYTES, MAX_CACHE_ENTRIES } from '../limits.ts';

interface Entry {
  readonly id: string;
  readonly key: string;
  readonly rangeEnd: string;
  readonly expiresMs: number;
  /** Undefined while the read is in flight. */
  response: Uint8Array | undefined;
}

/** A string with one character per byte, which sorts as the bytes do. */
export function byteString(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}

export class RangeCache {
  hits = 0;
  misses = 0;
  readonly #clock: Pick<Clock, 'nowMs'>;
  /** In order of expiry. */
  readonly #entries = new StringMap<Entry>();
  #bytes = 0;

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
  }

  get size(): number {
    this.#evict();
    return this.#entries.size;
  }

  /** @param id identifies both the caller and the request */
  get(id: string): Uint8Array | undefined {
    this.#evict();
    const response = this.#entries.get(id)?.response;
    if (response === undefined) this.misses++;
    else this.hits++;
    return response;
  }

  /**
   * Call before the read is sent. Returns the function that stores its response, which does nothing if a write has
   * invalidated the range in the meantime.
   */
  reserve(id: string, { key, rangeEnd }: RangeRequest): (response: Uint8Array) => void {
    const entry = this.#entries.get(id) ?? {
      id,
      key: byteString(key),
      rangeEnd: byteString(rangeEnd),
      expiresMs: this.#clock.nowMs() + CACHE_TTL_MS,
      response: undefined,
    };
    if (!this.#entries.has(id)) this.#bytes += sizeOf(entry);
    this.#entries.set(id, entry);
    return (response) => {
      if (
        this.#entries.get(id) !== entry ||
        entry.response !== undefined ||
        response.length > MAX_CACHE_BYTES
      )
        return;
      // A copy, because a view would keep the whole receive buffer alive.
      entry.response = new Uint8Array(response);
      this.#bytes += response.length;
      this.#evict();
    };
  }

  /** Removes every user's entries whose range contains the key. */
  invalidate(keyBytes: Uint8Array): void {
    const written = byteString(keyBytes);
    for (const entry of this.#entries.values()) {
      const { key, rangeEnd } = entry;
      const affected =
        rangeEnd === '' ? written === key : written >= key && (rangeEnd === '\0' || written < rangeEnd);
      if (affected) this.#remove(entry);
    }
  }

  clear(): void {
    this.#entries.clear();
    this.#bytes = 0;
  }

  #evict(): void {
    for (const entry of this.#entries.values()) {
      const fits = this.#entries.size <= MAX_CACHE_ENTRIES && this.#bytes <= MAX_CACHE_BYTES;
      if (fits && entry.expiresMs > this.#clock.nowMs()) return;
      this.#remove(entry);
    }
  }

  #remove(entry: Entry): void {
    this.#entries.delete(entry.id);
    this.#bytes -= sizeOf(entry);
  }
}

function sizeOf({ id, key, rangeEnd, response }: Entry): number {
  return id.length + key.length + rangeEnd.length + (response?.length ?? 0);
}

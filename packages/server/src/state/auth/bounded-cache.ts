// A cache of what can be derived again from the stored users and roles.
import { StringMap } from '@quorate/base';
import { AUTH_CACHE_BYTES } from './limits.ts';

/** It is emptied when it exceeds its budget, but always holds its newest entry. */
export class BoundedCache<T> {
  readonly #entries = new StringMap<{ readonly value: T; readonly bytes: number }>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get(name: string): T | undefined {
    return this.#entries.get(name)?.value;
  }

  /** The name must not be in the cache. */
  add(name: string, value: T, bytes: number): T {
    if (this.#bytes + bytes > AUTH_CACHE_BYTES) this.clear();
    this.#entries.set(name, { value, bytes });
    this.#bytes += bytes;
    return value;
  }

  delete(name: string): void {
    this.#bytes -= this.#entries.get(name)?.bytes ?? 0;
    this.#entries.delete(name);
  }

  clear(): void {
    this.#entries.clear();
    this.#bytes = 0;
  }
}

// An open store in memory, whose background failures are collected.
import type { MvccOptions } from '../types.ts';
import { bytes, ManualClock, memoryBackend, openTestStore } from './fixtures.ts';

export async function smallStore(options: Partial<MvccOptions> = {}) {
  const clock = new ManualClock();
  const backend = memoryBackend(clock);
  const failures: Error[] = [];
  const store = await openTestStore(clock, backend, { onError: (error) => failures.push(error), ...options });
  /** Writes the keys in one revision. */
  const put = (keys: Iterable<string>, valueBytes = 0): void => {
    const write = store.beginWrite();
    for (const key of keys) write.put(bytes(key), new Uint8Array(valueBytes), 0n, false);
    write.end();
  };
  return { clock, backend, store, failures, put };
}

// Helpers of this folder's tests: a clock that moves when told, a store over memory, a naive store to compare with.

import { type Clock, latin1Key, seededRandom } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { MemoryBackend, type MemoryBackendOptions } from '../../backend/index.ts';
import { openMvccStore } from '../store.ts';
import type { LeaseAttacher, MvccOptions, RangeQuery } from '../types.ts';

/** Deferred calls run only in `advance` and `until`, as timers do. */
export class ManualClock extends FakeClock {
  constructor() {
    super({ startMs: 0, defersAsTimers: true });
  }

  /** Lets promises settle after each timer. */
  override async advance(ms: number): Promise<void> {
    const untilMs = this.nowMs() + ms;
    await settle();
    await this.advanceTo(untilMs, settle);
  }

  /** Lets time pass until a promise has settled. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let done = false;
    const mark = (): void => {
      done = true;
    };
    promise.then(mark, mark);
    for (let rounds = 0; rounds < 100_000; rounds++) {
      await settle();
      if (done) return promise;
      if (!this.step(Number.POSITIVE_INFINITY)) break;
    }
    return promise;
  }
}

async function settle(): Promise<void> {
  for (let turn = 0; turn < 8; turn++) await Promise.resolve();
}

export const noLeases: LeaseAttacher = { attach() {}, detach() {} };

export function throwError(error: Error): never {
  throw error;
}

export function memoryBackend(clock: Clock, options: Partial<MemoryBackendOptions> = {}): MemoryBackend {
  return new MemoryBackend({ clock, onError: throwError, ...options });
}

export function openTestStore(
  clock: ManualClock,
  backend: MemoryBackend,
  options: Partial<MvccOptions> = {},
): ReturnType<typeof openMvccStore> {
  return clock.until(
    openMvccStore({
      backend,
      clock,
      random: seededRandom(7),
      leases: noLeases,
      onError: throwError,
      ...options,
    }),
  );
}

export const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');
export const text = (value: Uint8Array): string => latin1Key(value);
export const noEnd = new Uint8Array(0);
export const fromKey = new Uint8Array(1);

/** A range query with everything not given left at its zero. */
export function query(key: Uint8Array, rangeEnd: Uint8Array, fields: Partial<RangeQuery> = {}): RangeQuery {
  return {
    key,
    rangeEnd,
    revision: 0,
    limit: 0,
    countOnly: false,
    keysOnly: false,
    sortOrder: 0,
    sortTarget: 0,
    minModRevision: 0,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
    ...fields,
  };
}

// The total memory that a member assumes. Budgets are fractions of it, so that they scale with the container's limit.

import { getHeapStatistics } from 'node:v8';
import { EtcdError, GrpcCode, tunable } from '@quorate/base';
import { HeapRoom, memoryLimitBytes, spaceFlagBytes } from '@quorate/host';

/** Prefers --max-old-space-size if given, because V8's heap limit includes the young generation, which holds no long-lived data. */
function heapBytes(): number {
  return Math.min(getHeapStatistics().heap_size_limit, spaceFlagBytes('old') || Number.POSITIVE_INFINITY);
}

/** The machine's memory or the container's limit. */
export const RAM_BYTES = memoryLimitBytes();

/** The machine's memory, the container's limit or twice the heap limit, whichever is least. */
const MEMORY_BYTES = Math.min(RAM_BYTES, 2 * heapBytes());

/** A share of the memory in bytes, up to `maxBytes`. */
export function memoryShare(share: number, maxBytes = Number.POSITIVE_INFINITY): number {
  return Math.min(Math.floor(MEMORY_BYTES * share), maxBytes);
}

/** The heap of the whole process. Check it before keeping any state of which a client can request an unlimited amount. */
export const heapRoom = new HeapRoom();

/**
 * Each kind of state may take this much even if the heap is full, because another kind or an embedding application may have
 * filled it.
 */
export const ASSURED_BYTES = memoryShare(1 / 256);
/** The heap that a stream, a watch or a waiter takes at most, if its key is short. */
const WAIT_BYTES = 4096;
const SHORT_KEY_BYTES = 512;

/** The additional heap that a watcher needs while it lags, or while its cancellation waits for a slow client. */
const LAGGING_BYTES = 32;

/** The heap budget for events on their way to watchers. Events that blocked streams hold have a second budget of this size. */
export let PENDING_EVENTS_BYTES = memoryShare(1 / 64);
tunable({ PENDING_EVENTS_BYTES }, (value) => (PENDING_EVENTS_BYTES = value));

/** Whether a member that has `count` streams, watches or waiters can take another. */
export function hasRoomToWait(count: number, keyBytes = 0): boolean {
  return (
    (count * WAIT_BYTES < ASSURED_BYTES && keyBytes <= SHORT_KEY_BYTES) ||
    heapRoom.fitsObject(keyBytes, count * LAGGING_BYTES)
  );
}

export class MemoryFullError extends EtcdError {
  constructor(what: string) {
    super(
      GrpcCode.ResourceExhausted,
      `etcdserver: not enough memory for ${what}; release unused ones, or give the member more memory (see --max-old-space-size)`,
    );
  }
}

export const noRoomForWatch = new MemoryFullError('another watch');

/** A v2 write was refused because the member has no memory for it. */
export class V2SpaceError extends EtcdError {
  constructor(reason: string) {
    super(GrpcCode.ResourceExhausted, `etcdserver: ${reason}`);
  }
}

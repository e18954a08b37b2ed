// Counts the memory of the batches that wait in blocked Watch streams. A batch that many streams hold counts once.
import { keepEvents, type WatchEvent } from '@quorate/storage';
import { PENDING_EVENTS_BYTES } from '../../../contracts/memory.ts';
import { heldBatchBytes, heldEventBytes, heldWatcherBytes } from '../limits.ts';

interface Batch {
  readonly watchers: readonly unknown[];
  readonly events: readonly WatchEvent[];
}

export class HeldEvents {
  readonly #maxBytes: number;
  readonly #shares = new Map<Batch['events'], { holders: number; readonly recordBytes: number }>();
  #heapBytes = 0;
  /** The size of the events' key-value records, which are stored outside the heap. */
  #recordBytes = 0;

  constructor(maxBytes = PENDING_EVENTS_BYTES) {
    this.#maxBytes = maxBytes;
  }

  get isFull(): boolean {
    return this.#heapBytes >= this.#maxBytes;
  }

  /** Backlogs may use only half of the budget. The other half is for the one batch that each blocked watcher may hold. */
  get hasRoomForBacklog(): boolean {
    return this.#heapBytes + this.#recordBytes < this.#maxBytes / 2;
  }

  /**
   * Charges a held batch, and keeps its events valid after the hub's delivery returns. @returns the memory that the batch would
   * take alone
   */
  add(batch: Batch): number {
    const { events } = batch;
    let share = this.#shares.get(events);
    if (share === undefined) {
      share = { holders: 0, recordBytes: keepEvents(events) };
      this.#shares.set(events, share);
      this.#heapBytes += events.length * heldEventBytes;
      this.#recordBytes += share.recordBytes;
    }
    share.holders++;
    this.#heapBytes += ownBytes(batch);
    return ownBytes(batch) + events.length * heldEventBytes + share.recordBytes;
  }

  remove(batch: Batch): void {
    const { events } = batch;
    const share = this.#shares.get(events)!;
    this.#heapBytes -= ownBytes(batch);
    if (--share.holders > 0) return;
    this.#shares.delete(events);
    this.#heapBytes -= events.length * heldEventBytes;
    this.#recordBytes -= share.recordBytes;
  }
}

function ownBytes({ watchers }: Batch): number {
  return heldBatchBytes + watchers.length * heldWatcherBytes;
}

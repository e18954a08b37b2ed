// A buffer pool for large responses. Allocating megabytes for each would keep the garbage collector busy.
import { type Clock, clearTimer, type Timer } from '@quorate/base';
import { responseChunkBytes, spareChunksIntervalMs } from '../limits.ts';
import type { ResponseMemory } from './response-memory.ts';

export class ChunkPool {
  readonly #clock: Clock;
  readonly #memory: ResponseMemory;
  readonly #free: Buffer[] = [];
  /** The minimum number of free chunks since the last sweep: that many were not needed. */
  #spare = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, memory: ResponseMemory) {
    this.#clock = clock;
    this.#memory = memory;
  }

  /** An uninitialized chunk of at least `bytes`. */
  take(bytes: number): Buffer {
    const chunk =
      bytes > responseChunkBytes
        ? Buffer.allocUnsafeSlow(bytes)
        : (this.#free.pop() ?? Buffer.allocUnsafeSlow(responseChunkBytes));
    this.#spare = Math.min(this.#spare, this.#free.length);
    this.#memory.take(chunk.length);
    return chunk;
  }

  /** Returns chunks that are no longer referenced. */
  give(chunks: readonly Buffer[]): void {
    for (const chunk of chunks) {
      this.#memory.give(chunk.length);
      if (chunk.length === responseChunkBytes) this.#free.push(chunk);
    }
    this.#timer ??= this.#clock.setTimer(spareChunksIntervalMs, () => this.#freeSpare());
  }

  close(): void {
    clearTimer(this.#timer);
  }

  #freeSpare(): void {
    this.#free.length -= this.#spare;
    this.#spare = this.#free.length;
    this.#timer =
      this.#spare === 0 ? undefined : this.#clock.setTimer(spareChunksIntervalMs, () => this.#freeSpare());
  }
}

// A buffer pool for large responses. Allocating megabytes for each would keep the garbage collector busy.
import { BufferPool } from '@quorate/base';
import { responseChunkBytes } from '../limits.ts';
import type { ResponseMemory } from './response-memory.ts';

export class ChunkPool {
  readonly #memory: ResponseMemory;
  readonly #pool = new BufferPool(responseChunkBytes);

  constructor(memory: ResponseMemory) {
    this.#memory = memory;
  }

  /** An uninitialized chunk of at least `bytes`. */
  take(bytes: number): Buffer {
    const chunk = bytes > responseChunkBytes ? Buffer.allocUnsafeSlow(bytes) : this.#pool.take();
    this.#memory.take(chunk.length);
    return chunk;
  }

  /** Returns chunks that are no longer referenced. */
  give(chunks: readonly Buffer[]): void {
    for (const chunk of chunks) {
      this.#memory.give(chunk.length);
      this.#pool.give(chunk);
    }
  }
}

// Buffers received data until it is read. Small chunks are coalesced, because a separate Buffer for a tiny chunk would
// use about a hundred times the memory that it is charged for.

/** The maximum size of a coalescing buffer. */
const GATHERED_BYTES = 16_384;

export class BodyBuffer {
  bytes = 0;
  #chunks: Buffer[] = [];
  // The coalescing buffer, which follows all chunks. Each new one is sized by the amount already buffered.
  #tail: Buffer | undefined = undefined;
  #tailBytes = 0;

  /** Appends a copy: a view would keep the whole receive buffer alive. */
  push(bytes: Buffer, start: number, end: number): void {
    const size = end - start;
    if (this.#tail === undefined || this.#tail.length - this.#tailBytes < size) {
      this.#closeTail();
      this.#tail = Buffer.allocUnsafe(Math.max(size, Math.min(this.bytes, GATHERED_BYTES)));
    }
    bytes.copy(this.#tail, this.#tailBytes, start, end);
    this.#tailBytes += size;
    this.bytes += size;
  }

  /** Puts back the unread remainder of the first chunk. */
  unshift(chunk: Buffer): void {
    this.#chunks.unshift(chunk);
    this.bytes += chunk.length;
  }

  shift(): Buffer | undefined {
    if (this.#chunks.length === 0) this.#closeTail();
    const chunk = this.#chunks.shift();
    if (chunk !== undefined) this.bytes -= chunk.length;
    return chunk;
  }

  clear(): void {
    this.bytes = 0;
    this.#chunks = [];
    this.#tail = undefined;
    this.#tailBytes = 0;
  }

  #closeTail(): void {
    if (this.#tail === undefined) return;
    this.#chunks.push(this.#tail.subarray(0, this.#tailBytes));
    this.#tail = undefined;
    this.#tailBytes = 0;
  }
}

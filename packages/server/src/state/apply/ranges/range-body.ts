// The `kvs` fields of a large RangeResponse, stored consecutively in pooled chunks.
import { varintSize, writeVarint } from '@quorate/proto';

/** RangeResponse.kvs = 2 */
const kvsTag = 0x12;

export interface ChunkSource {
  /** An uninitialized chunk of at least `bytes`. */
  take(bytes: number): Buffer;
  /** Returns chunks that are no longer referenced. */
  give(chunks: readonly Buffer[]): void;
}

export class RangeBody {
  /** The location of the last field: its chunk, its start and end there, and the start of its key-value. */
  chunkNumber = -1;
  fieldStart = 0;
  kvStart = 0;
  fieldEnd = 0;
  /** Bytes of all fields. */
  size = 0;
  /** The total size of the chunks. */
  heldBytes = 0;
  readonly #pool: ChunkSource;
  readonly #chunks: Buffer[] = [];
  /** The used length of each chunk. For the last chunk it is `fieldEnd`. */
  readonly #lengths: number[] = [];

  constructor(pool: ChunkSource) {
    this.#pool = pool;
  }

  /** The bytes of a chunk. */
  chunk(number: number): Buffer {
    return this.#chunks[number] as Buffer;
  }

  /** Adds a key-value. */
  append(kv: Uint8Array): void {
    const { length } = kv;
    const out = this.#reserve(1 + varintSize(length) + length);
    out[this.fieldStart] = kvsTag;
    const at = writeVarint(out, this.fieldStart + 1, length);
    out.set(kv, at);
    this.kvStart = at;
    this.fieldEnd = at + length;
  }

  /** Copies an encoded field from another body. */
  appendField(from: Uint8Array, start: number, end: number): void {
    const out = this.#reserve(end - start);
    out.set(from.subarray(start, end), this.fieldStart);
    this.fieldEnd = this.fieldStart + end - start;
  }

  /** The encoded fields, valid until `release`. */
  parts(): Uint8Array[] {
    this.#closeChunk();
    return this.#chunks.map((chunk, at) => chunk.subarray(0, this.#lengths[at]));
  }

  /** Returns the chunks to the pool and empties the body. */
  release(): void {
    this.#pool.give(this.#chunks);
    this.#chunks.length = 0;
    this.#lengths.length = 0;
    this.chunkNumber = -1;
    this.size = 0;
    this.heldBytes = 0;
  }

  /** Reserves contiguous space for a field, starting at `fieldStart`. */
  #reserve(bytes: number): Buffer {
    this.size += bytes;
    const current = this.#chunks[this.chunkNumber];
    if (current !== undefined && this.fieldEnd + bytes <= current.length) {
      this.fieldStart = this.fieldEnd;
      return current;
    }
    this.#closeChunk();
    const chunk = this.#pool.take(bytes);
    this.#chunks.push(chunk);
    this.heldBytes += chunk.length;
    this.chunkNumber++;
    this.fieldStart = 0;
    return chunk;
  }

  #closeChunk(): void {
    if (this.chunkNumber >= 0) this.#lengths[this.chunkNumber] = this.fieldEnd;
  }
}

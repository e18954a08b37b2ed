// Buffers that are used again instead of being left to the garbage collector. The rules are in packages/server/DESIGN.md.

/** Fills released memory under QUORATE_OVERWRITE_RELEASED=1. It is invalid as a protobuf tag, a varint and UTF-8. */
const RELEASED_BYTE = 0xff;
const SCRATCH_CHUNK_BYTES = 64 * 1024;

let overwrites: boolean | undefined;

/** Declares that nobody reads these bytes any more. Under test they are overwritten, so that a stale view fails at once. */
export function markReleased(bytes: Uint8Array, start = 0, end = bytes.length): void {
  // Skip the variable under Deno, which would ask for permission to read it.
  overwrites ??= !('deno' in process.versions) && process.env['QUORATE_OVERWRITE_RELEASED'] === '1';
  if (overwrites) bytes.fill(RELEASED_BYTE, start, end);
}

/** Buffers of one size. Free ones are held weakly, so the pool never holds more than would otherwise be garbage. */
export class BufferPool {
  readonly bufferBytes: number;
  readonly #free: WeakRef<Buffer>[] = [];

  constructor(bufferBytes: number) {
    this.bufferBytes = bufferBytes;
  }

  /** An uninitialized buffer. */
  take(): Buffer {
    while (this.#free.length > 0) {
      const buffer = this.#free.pop()?.deref();
      if (buffer !== undefined) return buffer;
    }
    return Buffer.allocUnsafeSlow(this.bufferBytes);
  }

  /** Takes back a buffer of which no view is in use. One of another size is dropped. */
  give(buffer: Buffer): void {
    markReleased(buffer);
    if (buffer.length === this.bufferBytes) this.#free.push(new WeakRef(buffer));
  }
}

const chunks = /* @__PURE__ */ new BufferPool(SCRATCH_CHUNK_BYTES);

/** Where a read may put its result. The caller knows how long that memory is valid. */
export interface Allocator {
  /** Uninitialized memory. */
  take(bytes: number): Buffer;
}

/** Memory for bytes whose lifetimes end together. */
export class Scratch implements Allocator {
  #chunk: Buffer = Buffer.alloc(0);
  /** The chunk's bytes before this offset are never reused. */
  #keptEnd = 0;
  #end = 0;
  /** Earlier chunks that are in use and hold no kept bytes. */
  readonly #filled: Buffer[] = [];

  /** Valid until `release`. */
  take(bytes: number): Buffer {
    if (bytes > SCRATCH_CHUNK_BYTES) return Buffer.allocUnsafeSlow(bytes);
    if (this.#end + bytes > this.#chunk.length) {
      if (this.#keptEnd === 0) this.#filled.push(this.#chunk);
      this.#chunk = chunks.take();
      this.#keptEnd = 0;
      this.#end = 0;
    }
    this.#end += bytes;
    return this.#chunk.subarray(this.#end - bytes, this.#end);
  }

  /** Leaves everything taken since the last `release` to the garbage collector, so that it stays valid. */
  keep(): void {
    this.#keptEnd = this.#end;
    if (this.#filled.length > 0) this.#filled.length = 0;
  }

  release(): void {
    markReleased(this.#chunk, this.#keptEnd, this.#end);
    this.#end = this.#keptEnd;
    while (this.#filled.length > 0) chunks.give(this.#filled.pop() as Buffer);
  }
}

/** Copies the bytes into `memory`, or without it into a new buffer that the caller owns. */
export function copyBytes(bytes: Uint8Array, memory?: Allocator): Buffer {
  const copy = memory === undefined ? Buffer.allocUnsafe(bytes.length) : memory.take(bytes.length);
  copy.set(bytes);
  return copy;
}

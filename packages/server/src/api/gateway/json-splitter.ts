// Cuts a stream of JSON values, as a chunked POST body carries them, into single values.
import { ByteCollector } from '@quorate/base';

/** Collects bytes and gives back each complete top-level JSON value. */
export class JsonSplitter {
  readonly #maxBytes: number;
  /** The bytes of the incomplete value. */
  readonly #pending = new ByteCollector();
  #scanned = 0;
  #depth = 0;
  #inString = false;
  #escaped = false;

  /** @param maxBytes the size limit of an incomplete value */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Takes bytes. @returns the values completed by them. @throws RangeError when a value grows too long */
  push(chunk: Buffer): string[] {
    this.#pending.append(chunk);
    const bytes = this.#pending.bytes;
    const values: string[] = [];
    let start = 0;
    for (let at = this.#scanned; at < bytes.length; at++) {
      const byte = bytes[at];
      if (this.#inString) {
        if (this.#escaped) this.#escaped = false;
        else if (byte === 0x5c) this.#escaped = true;
        else if (byte === 0x22) this.#inString = false;
      } else if (byte === 0x22) this.#inString = true;
      else if (byte === 0x7b || byte === 0x5b) this.#depth++;
      else if ((byte === 0x7d || byte === 0x5d) && --this.#depth <= 0) {
        values.push(bytes.toString('utf8', start, at + 1));
        start = at + 1;
        this.#depth = 0;
      }
    }
    if (start > 0) {
      this.#pending.clear();
      // A copy, because a view would keep the complete values in memory.
      this.#pending.append(Buffer.from(bytes.subarray(start)));
    }
    this.#scanned = this.#pending.length;
    if (this.#scanned > this.#maxBytes)
      throw new RangeError(`JSON value too long: the limit is ${this.#maxBytes} bytes`);
    return values;
  }

  /** The memory that the unfinished value takes. */
  get heldBytes(): number {
    return this.#pending.capacity;
  }

  /** Drops the unfinished value. */
  clear(): void {
    this.#pending.clear();
    this.#scanned = 0;
  }

  /** What is left at the end of the stream; not blank when a value is unfinished. */
  get rest(): string {
    return this.#pending.bytes.toString('utf8').trim();
  }
}

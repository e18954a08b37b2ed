// Verifies many small records with one CRC-32C over all of them. That one is long enough for the processor's CRC
// instruction, whereas a single record is too short to pay for the call.
//
// Records are copied side by side as key, value and checksum XOR `RESET`. Those last four bytes return the CRC to its
// initial value, zero, exactly if the record is intact. A difference is carried through all later records.
import { type Allocator, assert, emptyBytes } from '@quorate/base';
import { crc32c } from '@quorate/host';
import { checksumChainBytes } from './limits.ts';
import { checksumBytes } from './store-format.ts';

/** The little-endian word whose CRC-32C is zero. */
const RESET = 0x9be09bab;

assert(crc32c(new Uint8Array(Uint32Array.of(RESET).buffer)) === 0, 'RESET returns the CRC to zero');

/** Turns the checksum at `at` into the four bytes that end its record in a chain. */
export function closeRecord(bytes: Uint8Array, at: number): void {
  for (let byte = 0; byte < checksumBytes; byte++)
    bytes[at + byte] = (bytes[at + byte] as number) ^ (RESET >>> (8 * byte));
}

export class ChecksumChain {
  /** Allocates the copies. If it is undefined, callers may keep the copies. */
  readonly memory: Allocator | undefined;
  #bytes = emptyBytes;
  #end = 0;
  /** The CRC of this chain up to `#summed`. */
  #crc = 0;
  #summed = 0;

  /** A chain must not be used after its `memory` is released. */
  constructor(memory?: Allocator) {
    this.memory = memory;
  }

  /** Starts a new chain. */
  begin(): void {
    this.#crc = 0;
    this.#summed = this.#end;
  }

  /**
   * Adds a record. `stored` is its value and checksum.
   * @returns a copy of the value, which must not be used unless `isIntact` then returns true
   */
  add(key: Uint8Array, stored: Uint8Array): Uint8Array {
    const { length } = stored;
    assert(length >= checksumBytes, 'the record has a checksum');
    if (this.#end + key.length + length > this.#bytes.length) this.#renew(key.length + length);
    const bytes = this.#bytes;
    bytes.set(key, this.#end);
    const start = this.#end + key.length;
    bytes.set(stored, start);
    const end = start + length - checksumBytes;
    closeRecord(bytes, end);
    this.#end = end + checksumBytes;
    return bytes.subarray(start, end);
  }

  /** Whether every record added since `begin` matches its checksum. */
  isIntact(): boolean {
    this.#sum();
    return this.#crc === 0;
  }

  #sum(): void {
    this.#crc = crc32c(this.#bytes, this.#crc, this.#summed, this.#end);
    this.#summed = this.#end;
  }

  #renew(neededBytes: number): void {
    this.#sum();
    const bytes = Math.max(checksumChainBytes, neededBytes);
    this.#bytes = this.memory?.take(bytes) ?? Buffer.allocUnsafeSlow(bytes);
    this.#end = 0;
    this.#summed = 0;
  }
}

// How format 3 stores a large revision: as several records, none of which needs more than one page. See "Pieces" in DESIGN.md.
//
//   key     the revision's key, then the piece's number from 0 (4 bytes, big-endian)
//   value   a part of the revision's value, then a checksum: the CRC-32 of that part, continued from the key's CRC-32C
//
// Piece 0, the head, is always in a leaf. It begins with the value's length and a digest of the other pieces' checksums (4 bytes
// each, little-endian). The rest, which is what would not fill a page, comes first. It is in the head, or in two halves if they
// fill the leaves better. A rest of over two thirds of a page comes last instead, and takes a page.
//
// Example: with pages of 4 KiB, 10,500 bytes become 1182 + 1182 in leaves, and two overflow pages of 4068.
import type { Allocator } from '@quorate/base';
import { crc32, crc32c } from '@quorate/host';
import { headBytes, longReferenceBytes, nodeHeadBytes, readUint32 } from '../pages/format.ts';
import { readUint64, revisionKeyBytes, tombstoneKeyBytes } from './revision-key.ts';
import { checksumBytes, type RecordKind, type StoreFormat } from './store-format.ts';
import type { BucketName } from './types.ts';

// These numbers are part of the format, because a salvage computes how many records a value had.
const NUMBER_BYTES = 4;
export const pieceHeaderBytes = 8;
/** What a record takes in a leaf besides its value: its offset, its header, the longest key and the checksum. */
const NODE_BYTES = 2 + nodeHeadBytes + tombstoneKeyBytes + checksumBytes;
const HEAD_NODE_BYTES = NODE_BYTES + NUMBER_BYTES + pieceHeaderBytes;
const REFERENCE_NODE_BYTES = NODE_BYTES - checksumBytes + NUMBER_BYTES + longReferenceBytes;
/** Protocol Buffers allow no longer message. */
const MAX_VALUE_BYTES = 2 ** 31 - 1;

/** Above every piece's number. A key with it still comes before that of the revision's tombstone. */
export const pieceNumberLimit = 2 ** 24;

export interface StoreLayout {
  readonly format: StoreFormat;
  readonly pageBytes: number;
}

/** The offsets in a value at which its pieces end. Undefined if it is stored as one record. */
export function pieceEnds(valueBytes: number, { format, pageBytes }: StoreLayout): number[] | undefined {
  const roomBytes = pageBytes - headBytes;
  // LMDB keeps a record in its leaf if two of them fit.
  if (format < 3 || valueBytes <= roomBytes / 2 - NODE_BYTES) return undefined;
  const pagePieceBytes = roomBytes - checksumBytes;
  const restBytes = valueBytes % pagePieceBytes;
  const referencesBytes = Math.floor(valueBytes / pagePieceBytes) * REFERENCE_NODE_BYTES;
  const halfBytes = roomBytes / 2 - HEAD_NODE_BYTES;
  const thirdBytes = Math.floor(roomBytes / 3) - HEAD_NODE_BYTES - 1;
  const leafBytes = restBytes <= 2 * thirdBytes ? restBytes : 0;
  if (leafBytes === 0 && valueBytes <= pagePieceBytes) return undefined;
  // A leaf must have room for two such heads and their references, or half of it would stay empty.
  const ends = leafBytes <= thirdBytes || leafBytes + referencesBytes <= halfBytes ? [] : [leafBytes >> 1];
  for (let end = leafBytes; end < valueBytes; end += pagePieceBytes) ends.push(end);
  ends.push(valueBytes);
  return ends;
}

/** The number of records that hold a revision's value. */
export function recordCount(valueBytes: number, layout: StoreLayout): number {
  return pieceEnds(valueBytes, layout)?.length ?? 1;
}

/** Whether a key of this length in the bucket `key` is that of a piece. */
export function isPieceKey(keyBytes: number): boolean {
  return keyBytes === revisionKeyBytes + NUMBER_BYTES || keyBytes === tombstoneKeyBytes + NUMBER_BYTES;
}

export function recordKind(bucket: BucketName, keyBytes: number): RecordKind {
  return bucket === 'key' && isPieceKey(keyBytes) ? 'piece' : 'whole';
}

/** The length of the revision's key at the start of a record's key. */
export function revisionKeyLength(keyBytes: number): number {
  return isPieceKey(keyBytes) ? keyBytes - NUMBER_BYTES : keyBytes;
}

/** The number of the piece whose key ends at `keyEnd`. */
export function pieceNumber(keys: Uint8Array, keyEnd: number): number {
  let number = 0;
  for (let at = keyEnd - NUMBER_BYTES; at < keyEnd; at++) number = 256 * number + (keys[at] as number);
  return number;
}

/** The length of the whole value, from the head that begins at `start`. */
export function joinedLength(head: Uint8Array, start: number): number {
  return readUint32(head, start);
}

const longKey = Buffer.alloc(tombstoneKeyBytes + NUMBER_BYTES);
const shortKey = longKey.subarray(0, revisionKeyBytes + NUMBER_BYTES);

/** Valid until the next call. */
export function pieceKey(revisionKey: Uint8Array, number: number): Uint8Array {
  const key = revisionKey.length === tombstoneKeyBytes ? longKey : shortKey;
  key.set(revisionKey);
  key.writeUInt32BE(number, revisionKey.length);
  return key;
}

const addToDigest = (digest: number, checksum: number): number => (Math.imul(digest, 31) + checksum) >>> 0;

/** Hands out the same memory each time, so only the last result is valid. */
export class ReusedBuffer implements Allocator {
  #bytes = Buffer.alloc(0);

  take(length: number): Buffer {
    if (this.#bytes.length < length) this.#bytes = Buffer.allocUnsafeSlow(length + (length >> 2));
    return this.#bytes.subarray(0, length);
  }
}

/** For values that the caller keeps. */
export const ownMemory: Allocator = { take: (length) => Buffer.allocUnsafe(length) };

const cutMemory = new ReusedBuffer();

/** The stored values of a revision's pieces, with their checksums. They are valid until the next call. */
export function cutValue(revisionKey: Uint8Array, value: Uint8Array, ends: readonly number[]): Uint8Array[] {
  const bytes = cutMemory.take(pieceHeaderBytes + value.length + checksumBytes * ends.length);
  const pieces: Uint8Array[] = [];
  const addChecksum = (number: number, start: number, end: number): number => {
    const checksum = crc32(bytes, crc32c(pieceKey(revisionKey, number)), start, end);
    bytes.writeUInt32LE(checksum, end);
    pieces[number] = new Uint8Array(bytes.buffer, bytes.byteOffset + start, end + checksumBytes - start);
    return checksum;
  };
  let digest = 0;
  for (let number = 0, from = 0, at = pieceHeaderBytes; number < ends.length; number++) {
    const length = (ends[number] as number) - from;
    bytes.set(new Uint8Array(value.buffer, value.byteOffset + from, length), at);
    if (number > 0) digest = addToDigest(digest, addChecksum(number, at, at + length));
    from += length;
    at += length + checksumBytes;
  }
  bytes.writeUInt32LE(value.length, 0);
  bytes.writeUInt32LE(digest, 4);
  addChecksum(0, 0, pieceHeaderBytes + (ends[0] as number));
  return pieces;
}

/** Joins the pieces of revisions, which arrive in key order. The caller verifies each piece's checksum. */
export class PieceJoiner {
  /** The key of the latest revision. Its bytes are overwritten by the next one. */
  key: Buffer;
  /** Its value, once `add` has returned true. */
  value: Buffer = Buffer.alloc(0);
  readonly #longKey = Buffer.alloc(tombstoneKeyBytes);
  readonly #shortKey = this.#longKey.subarray(0, revisionKeyBytes);
  readonly #memory = new ReusedBuffer();
  readonly #onBroken: (text: string) => void;
  /** `skipping`: the revision under `key` has been reported, so its further pieces are ignored. */
  #state: 'idle' | 'joining' | 'skipping' = 'idle';
  #next = 0;
  #filled = 0;
  #digest = 0;
  #expectedDigest = 0;

  /** @param onBroken called once for each revision whose pieces do not make up its value. It may throw. */
  constructor(onBroken: (text: string) => void) {
    this.#onBroken = onBroken;
    this.key = this.#shortKey;
  }

  /**
   * Takes the piece `bytes[start, end)`, whose checksum must follow it.
   * @param memory allocates the value. Without it, the next value overwrites this one.
   * @returns whether the value is now whole
   */
  add(
    keys: Uint8Array,
    keyStart: number,
    keyEnd: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    memory: Allocator = this.#memory,
  ): boolean {
    const number = pieceNumber(keys, keyEnd);
    if (!this.#continues(keys, keyStart, keyEnd)) this.#begin(keys, keyStart, keyEnd);
    if (this.#state === 'skipping') return false;
    const from = number === 0 ? start + pieceHeaderBytes : start;
    if (number !== this.#next++ || from > end) return this.#break();
    if (number === 0) {
      if (joinedLength(bytes, start) > MAX_VALUE_BYTES) return this.#break();
      this.value = memory.take(joinedLength(bytes, start));
      this.#expectedDigest = readUint32(bytes, start + 4);
    } else this.#digest = addToDigest(this.#digest, readUint32(bytes, end));
    const { value } = this;
    if (this.#filled + end - from > value.length) return this.#break();
    value.set(new Uint8Array(bytes.buffer, bytes.byteOffset + from, end - from), this.#filled);
    this.#filled += end - from;
    if (this.#filled < value.length) return false;
    if (this.#digest !== this.#expectedDigest) return this.#break();
    this.#state = 'idle';
    return true;
  }

  /** Gives up the revision of a piece that the caller reports as damaged. */
  skip(keys: Uint8Array, keyStart: number, keyEnd: number): void {
    if (!this.#continues(keys, keyStart, keyEnd)) this.#begin(keys, keyStart, keyEnd);
    this.#state = 'skipping';
  }

  /** Call before each record that is not a piece, and after the last record. */
  end(): void {
    if (this.#state === 'joining') this.#break();
    this.#state = 'idle';
  }

  /** Forgets a value whose reading was interrupted. */
  reset(): void {
    this.#state = 'idle';
  }

  #continues(keys: Uint8Array, keyStart: number, keyEnd: number): boolean {
    const { key } = this;
    if (this.#state === 'idle' || keyEnd - keyStart !== key.length + NUMBER_BYTES) return false;
    for (let at = 0; at < key.length; at++) if (key[at] !== keys[keyStart + at]) return false;
    return true;
  }

  #begin(keys: Uint8Array, keyStart: number, keyEnd: number): void {
    this.end();
    const key = keyEnd - keyStart - NUMBER_BYTES === tombstoneKeyBytes ? this.#longKey : this.#shortKey;
    for (let at = 0; at < key.length; at++) key[at] = keys[keyStart + at] as number;
    this.key = key;
    this.#state = 'joining';
    this.#next = this.#filled = this.#digest = 0;
  }

  #break(): false {
    this.#state = 'skipping';
    const { key } = this;
    this.#onBroken(`a piece of revision ${readUint64(key, 0)}.${readUint64(key, 9)} is missing or outdated`);
    return false;
  }
}

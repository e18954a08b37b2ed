// The fields of stored revisions that the index needs, in columns. A portion is built where the records are read (the writer
// thread, while the main thread indexes the previous portion), and is transferred without an object per record.
import { KeyValueReader } from '../mvcc/key-value.ts';
import { recordDigest } from '../mvcc/record-digest.ts';
import { indexPortionKeyBytes } from './limits.ts';

/** Elements per record in `numbers`: main, create revision, version. */
export const portionNumbers = 3;
/**
 * Elements per record in `marks`: subMark (sub times two, plus one for a tombstone), end of the key, lease halves, digest, value
 * length.
 */
export const portionMarks = 6;

/** A run of revisions, ascending. */
export interface IndexPortion {
  readonly count: number;
  readonly numbers: Float64Array<ArrayBuffer>;
  readonly marks: Int32Array<ArrayBuffer>;
  /** The keys, concatenated. */
  readonly keys: Uint8Array<ArrayBuffer>;
}

/** Gathers one portion. */
export class IndexPortionWriter {
  count = 0;
  private readonly records: number;
  private readonly reader = new KeyValueReader();
  private readonly numbers: Float64Array<ArrayBuffer>;
  private readonly marks: Int32Array<ArrayBuffer>;
  private keys: Uint8Array<ArrayBuffer>;
  private keysEnd = 0;

  /** @param used an earlier portion with the same capacity, whose memory is reused */
  constructor(records: number, used?: IndexPortion) {
    this.records = records;
    this.numbers = used?.numbers ?? new Float64Array(records * portionNumbers);
    this.marks = used?.marks ?? new Int32Array(records * portionMarks);
    this.keys = used?.keys ?? new Uint8Array(records * 32);
  }

  /** Nothing may be added any more. */
  get isFull(): boolean {
    return this.count === this.records || this.keysEnd >= indexPortionKeyBytes;
  }

  /** Adds the revision whose encoded KeyValue is `value[start, end)`. @throws AssertionError if the bytes are not a KeyValue */
  add(main: number, sub: number, tombstone: boolean, value: Uint8Array, start: number, end: number): void {
    const { reader, numbers, marks } = this;
    reader.parse(value, start, end);
    const { keyStart, keyEnd } = reader;
    const number = this.count * portionNumbers;
    numbers[number] = main;
    numbers[number + 1] = reader.createRevision;
    numbers[number + 2] = reader.version;
    let keysEnd = this.keysEnd;
    if (keysEnd + keyEnd - keyStart > this.keys.length) this.growKeys(keyEnd - keyStart);
    const { keys } = this;
    for (let at = keyStart; at < keyEnd; at++) keys[keysEnd++] = value[at] as number;
    this.keysEnd = keysEnd;
    const mark = this.count * portionMarks;
    marks[mark] = (sub << 1) | (tombstone ? 1 : 0);
    marks[mark + 1] = keysEnd;
    marks[mark + 2] = reader.leaseLow | 0;
    marks[mark + 3] = reader.leaseHigh | 0;
    marks[mark + 4] = tombstone ? 0 : recordDigest(value, start, end);
    marks[mark + 5] = reader.valueEnd - reader.valueStart;
    this.count++;
  }

  finish(): IndexPortion {
    return { count: this.count, numbers: this.numbers, marks: this.marks, keys: this.keys };
  }

  private growKeys(needed: number): void {
    const larger = new Uint8Array(this.keys.length * 2 + needed);
    larger.set(this.keys.subarray(0, this.keysEnd));
    this.keys = larger;
  }
}

/** The buffers to transfer when a portion is sent to another thread. */
export function memoryOfPortion({ numbers, marks, keys }: IndexPortion): ArrayBuffer[] {
  return [numbers.buffer, marks.buffer, keys.buffer];
}

// The two hashes of etcd's Maintenance service over stored records, shared by all backends.
import { latin1Key } from '@quorate/base';
import { crc32c } from '@quorate/host';
import type { EntryRun } from '../entry-run.ts';
import { readUint64, tombstoneKeyBytes } from './revision-key.ts';
import { type BucketName, bucketNames, type HashRevisionsQuery } from './types.ts';

/** CRC-32C of "key", then key and value of every revision asked for; records must come in ascending order. */
export class RevisionHasher {
  private crc: number;
  private readonly query: HashRevisionsQuery;
  private skipAt = 0;

  constructor(query: HashRevisionsQuery) {
    this.query = { ...query, skip: sortPairs(query.skip) };
    this.crc = crc32c(Buffer.from('key'));
  }

  /** @returns false if the record is above the requested revision, so that no later record counts either */
  add(key: Uint8Array, value: Uint8Array, length: number): boolean {
    if (readUint64(key, 0) > this.query.revision) return false;
    if (!this.skips(key, 0, key.length)) this.crc = crc32c(value, crc32c(key, this.crc), 0, length);
    return true;
  }

  /** Like `add` for each record. Adjacent records are hashed in one call, which can use the processor's CRC instruction. */
  addRun({ count, sizes, bytes }: EntryRun): boolean {
    let start = 0;
    let end = 0;
    let index = 0;
    for (; index < count && readUint64(bytes, end) <= this.query.revision; index++) {
      const keyBytes = sizes[2 * index] as number;
      const next = end + keyBytes + (sizes[2 * index + 1] as number);
      if (this.skips(bytes, end, keyBytes)) {
        this.crc = crc32c(bytes, this.crc, start, end);
        start = next;
      }
      end = next;
    }
    this.crc = crc32c(bytes, this.crc, start, end);
    return index === count;
  }

  private skips(bytes: Uint8Array, keyStart: number, keyBytes: number): boolean {
    const main = readUint64(bytes, keyStart);
    const { compactRevision, skip } = this.query;
    if (main === compactRevision && keyBytes === tombstoneKeyBytes) return true;
    if (this.skipAt < skip.length) {
      const sub = readUint64(bytes, keyStart + 9);
      while (
        this.skipAt < skip.length &&
        ((skip[this.skipAt] as number) < main ||
          (skip[this.skipAt] === main && (skip[this.skipAt + 1] as number) < sub))
      ) {
        this.skipAt += 2;
      }
      if (skip[this.skipAt] === main && skip[this.skipAt + 1] === sub) return true;
    }
    return false;
  }

  hash(): number {
    return this.crc;
  }
}

export type BucketReader = (bucket: BucketName) => Iterable<EntryRun>;

/** Maintenance.HashKV. Each step yields the number of bytes that it has read. */
export function* hashRevisionsSteps(
  read: BucketReader,
  query: HashRevisionsQuery,
): Generator<number, number> {
  const hasher = new RevisionHasher(query);
  for (const run of read('key')) {
    if (!hasher.addRun(run)) break;
    yield run.bytes.length;
  }
  return hasher.hash();
}

/** Maintenance.Hash, in the same kind of steps. */
export function* hashAllSteps(read: BucketReader): Generator<number, number> {
  let hash = 0;
  for (const bucket of bucketNames) {
    hash = crc32c(Buffer.from(bucket), hash);
    for (const run of read(bucket)) {
      hash = bucket === 'meta' ? hashMeta(run, hash) : crc32c(run.bytes, hash);
      yield run.bytes.length;
    }
  }
  return hash;
}

function hashMeta({ count, sizes, bytes }: EntryRun, initial: number): number {
  let hash = initial;
  for (let index = 0, start = 0; index < count; index++) {
    const keyEnd = start + (sizes[2 * index] as number);
    const end = keyEnd + (sizes[2 * index + 1] as number);
    if (includeInHashAll('meta', latin1Key(bytes.subarray(start, keyEnd))))
      hash = crc32c(bytes, hash, start, end);
    start = end;
  }
  return hash;
}

/** A sub revision below SUBS and a main revision below 2^53 / SUBS fit into one number: main × SUBS + sub. */
const SUBS = 2 ** 20;

/** Sorts (main, sub) pairs in ascending order. Millions of pairs block the caller's thread for a second or more. */
function sortPairs(pairs: Float64Array): Float64Array {
  const count = pairs.length / 2;
  const joint = new Float64Array(count);
  for (let at = 0; at < count; at++) {
    const sub = pairs[at * 2 + 1] as number;
    joint[at] = (pairs[at * 2] as number) * SUBS + sub;
    if (sub >= SUBS || !Number.isSafeInteger(joint[at])) return sortLargePairs(pairs);
  }
  joint.sort();
  const sorted = new Float64Array(pairs.length);
  for (let at = 0; at < count; at++) {
    const value = joint[at] as number;
    sorted[at * 2] = Math.floor(value / SUBS);
    sorted[at * 2 + 1] = value % SUBS;
  }
  return sorted;
}

function sortLargePairs(pairs: Float64Array): Float64Array {
  const order = Array.from({ length: pairs.length / 2 }, (_, at) => at * 2);
  order.sort(
    (a, b) =>
      (pairs[a] as number) - (pairs[b] as number) || (pairs[a + 1] as number) - (pairs[b + 1] as number),
  );
  return Float64Array.from(order.flatMap((from) => [pairs[from] as number, pairs[from + 1] as number]));
}

/** Whether Maintenance.Hash looks at this record: bookkeeping that differs between members is left out, as in etcd. */
export function includeInHashAll(bucket: BucketName, key: string): boolean {
  return bucket !== 'meta' || (key !== 'consistent_index' && key !== 'term' && key !== 'storageVersion');
}

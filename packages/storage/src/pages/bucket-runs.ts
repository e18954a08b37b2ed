// Reads a bucket from end to end, a leaf at a time, with plain file reads. Unlike an LMDB cursor, this needs no call into the
// addon for each record, maps nothing into memory, and survives a damaged page.
import { crc32c } from '@quorate/base';
import { closeRecord } from '../backend/checksum-chain.ts';
import {
  checksumBytes,
  databaseName,
  hasValidChecksum,
  mismatchText,
  type StoreFormat,
} from '../backend/store-format.ts';
import type { BucketName } from '../backend/types.ts';
import type { EntryRun } from '../entry-run.ts';
import { PageError } from './errors.ts';
import {
  branchPage,
  headBytes,
  leafPage,
  longReferenceBytes,
  longValue,
  type Meta,
  nodeHeadBytes,
  readChild,
  readCount,
  readUint16,
  readUint32,
} from './format.ts';
import { maxDepth } from './limits.ts';
import { bucketsOf, nodeOf } from './packer.ts';
import { PageFile } from './page-file.ts';

export interface BucketRunOptions {
  readonly bucket: BucketName;
  readonly format: StoreFormat;
  /** Without values, overflow pages are not read and checksums are not verified. */
  readonly withValues: boolean;
}

/** The records of a bucket in a pinned state. A run is valid until the next one is requested. @throws PageError */
export function* bucketRuns(
  file: number,
  meta: Meta,
  options: BucketRunOptions,
): Generator<EntryRun, void, void> {
  const pages = new PageFile(file, meta);
  const leaf = new LeafReader(pages, meta, options);
  const { page } = leaf;
  pages.read(meta.main.root, page);
  const name = databaseName(options.bucket, options.format);
  const tree = bucketsOf(page).find((bucket) => bucket.name === name)?.tree;
  if (tree === undefined) throw new PageError(`bucket ${options.bucket} is missing`);
  let records = 0;
  // Pages that are still to be visited, the next one last.
  const pending = tree.depth === 0 ? [] : [{ number: tree.root, depth: 1 }];
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const { number, depth } = next;
    pages.read(number, page);
    const kind = readUint16(page, 18);
    if (kind !== (depth === tree.depth ? leafPage : branchPage) || depth > maxDepth)
      throw new PageError(`page ${number} has unexpected type ${kind}, ${depth - 1} levels down`);
    const nodes = readUint16(page, 20) >> 1;
    if (kind === branchPage) {
      for (let at = nodes - 1; at >= 0; at--)
        pending.push({ number: readChild(page, nodeOf(page, at)), depth: depth + 1 });
      continue;
    }
    records += nodes;
    for (let at = 0; at < nodes; ) {
      const run = leaf.runFrom(at, nodes);
      at += run.count;
      yield run;
    }
  }
  if (records !== tree.records)
    throw new PageError(`bucket ${options.bucket} is not a tree of ${tree.records} records`);
}

/** Turns the leaf in `page` into runs. */
class LeafReader {
  readonly page: Buffer;
  readonly #pages: PageFile;
  readonly #options: BucketRunOptions;
  readonly #storeBytes: number;
  readonly #trailerBytes: number;
  /** A page each for the leaf, the run and the checksum chain. Within one array, a copy needs no view of its source. */
  readonly #memory: Buffer;
  readonly #sizes: Uint32Array;
  #long: Buffer = Buffer.alloc(0);

  constructor(pages: PageFile, { pageBytes, lastPage }: Meta, options: BucketRunOptions) {
    this.#pages = pages;
    this.#options = options;
    this.#storeBytes = (lastPage + 1) * pageBytes;
    this.#trailerBytes = options.format === 1 ? 0 : checksumBytes;
    this.#memory = Buffer.allocUnsafeSlow(3 * pageBytes);
    this.page = this.#memory.subarray(0, pageBytes);
    this.#sizes = new Uint32Array(pageBytes / 2);
  }

  /** At least one record, from node `from` on. An overflow value is a run of its own. */
  runFrom(from: number, nodes: number): EntryRun {
    const memory = this.#memory;
    const sizes = this.#sizes;
    const trailerBytes = this.#trailerBytes;
    const { withValues } = this.#options;
    const pageBytes = this.page.length;
    let runEnd = pageBytes;
    let chainEnd = 2 * pageBytes;
    let leafBytes = 0;
    let count = 0;
    for (; from + count < nodes; count++) {
      const node = headBytes + readUint16(memory, headBytes + 2 * (from + count));
      const storedBytes = readUint32(memory, node);
      const flags = readUint16(memory, node + 4);
      const key = node + nodeHeadBytes;
      const keyBytes = readUint16(memory, node + 6);
      const nodeBytes = nodeHeadBytes + keyBytes + (flags === longValue ? longReferenceBytes : storedBytes);
      const valueBytes = storedBytes - trailerBytes;
      leafBytes += nodeBytes;
      const fits = node + nodeBytes <= pageBytes && leafBytes <= pageBytes && storedBytes <= this.#storeBytes;
      if (!fits || keyBytes === 0 || valueBytes < 0 || (flags !== 0 && flags !== longValue))
        throw new PageError(`node ${from + count} of page ${readCount(memory, 0)} is invalid`);
      sizes[2 * count] = keyBytes;
      sizes[2 * count + 1] = valueBytes;
      if (!withValues) {
        for (let at = key; at < key + keyBytes; at++) memory[runEnd++] = memory[at] as number;
        continue;
      }
      if (flags === longValue) {
        if (count === 0) return this.#longRun(key, keyBytes, storedBytes);
        break;
      }
      memory.copyWithin(runEnd, key, key + keyBytes + valueBytes);
      runEnd += keyBytes + valueBytes;
      if (trailerBytes === 0) continue;
      memory.copyWithin(chainEnd, key, key + keyBytes + storedBytes);
      chainEnd += keyBytes + storedBytes;
      closeRecord(memory, chainEnd - checksumBytes);
    }
    if (crc32c(memory, 0, 2 * pageBytes, chainEnd) !== 0) this.#throwMismatch(from, count);
    return { count, sizes, bytes: memory.subarray(pageBytes, runEnd) };
  }

  #longRun(key: number, keyBytes: number, storedBytes: number): EntryRun {
    const { page } = this;
    // The value is read with its page header, and the key is then put in front of the value.
    const value = keyBytes + headBytes;
    const end = value + storedBytes;
    if (this.#long.length < end) this.#long = Buffer.allocUnsafeSlow(end + page.length);
    const long = this.#long;
    this.#pages.readLong(readCount(page, key + keyBytes), long.subarray(keyBytes, end));
    page.copy(long, headBytes, key, key + keyBytes);
    if (this.#trailerBytes > 0) this.#verify(long, headBytes, value, end);
    return { count: 1, sizes: this.#sizes, bytes: long.subarray(headBytes, end - this.#trailerBytes) };
  }

  /** Verifies the records of a broken chain one by one, to name the damaged one. */
  #throwMismatch(from: number, count: number): never {
    const { page } = this;
    for (let at = from; at < from + count; at++) {
      const node = nodeOf(page, at);
      const value = node + nodeHeadBytes + readUint16(page, node + 6);
      this.#verify(page, node + nodeHeadBytes, value, value + readUint32(page, node));
    }
    throw new PageError(`checksum mismatch in page ${readCount(page, 0)}`);
  }

  #verify(bytes: Buffer, key: number, value: number, end: number): void {
    if (!hasValidChecksum(crc32c(bytes, 0, key, value), bytes, value, end))
      throw new PageError(mismatchText(this.#options.bucket, bytes.subarray(key, value)));
  }
}

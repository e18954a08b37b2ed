// Reads a bucket from end to end with plain file reads. Unlike an LMDB cursor, this needs no call into the
// addon for each record, maps nothing into memory, and survives a damaged page.
import { crc32c } from '@quorate/host';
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
  pagesOf,
  readChild,
  readCount,
  readUint16,
  readUint32,
} from './format.ts';
import { entryRunBytes, maxDepth } from './limits.ts';
import { bucketsOf, nodeOf } from './packer.ts';
import { PageFile } from './page-file.ts';

export interface BucketRunOptions {
  readonly bucket: BucketName;
  readonly format: StoreFormat;
  /** Without values, overflow pages are not read and checksums are not verified. */
  readonly withValues: boolean;
  /** If this is set, every record is verified by itself, and one that fails is reported and left out. */
  readonly onMismatch?: ((damage: string) => void) | undefined;
}

/** The records of a bucket in a pinned state. A run is valid until the next one is requested. @throws PageError */
export function* bucketRuns(
  file: number,
  meta: Meta,
  options: BucketRunOptions,
): Generator<EntryRun, void, void> {
  const pages = new PageFile(file, meta);
  const run = new RunBuilder(pages, meta, options);
  const { page } = run;
  pages.read(meta.main.root, page);
  const name = databaseName(options.bucket, options.format);
  const tree = bucketsOf(page).find((bucket) => bucket.name === name)?.tree;
  if (tree === undefined) throw new PageError(`bucket ${options.bucket} is missing`);
  // Announce the overflow pages even without `withValues`, because a pass that reads the values follows.
  pages.expect(pagesOf(tree));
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
    for (let at = run.addNodes(0, nodes); at < nodes; at = run.addNodes(at + 1, nodes)) {
      if (run.bytes > 0) yield run.take();
      yield run.longRun(at);
    }
    if (run.bytes >= entryRunBytes) yield run.take();
  }
  if (run.bytes > 0) yield run.take();
  if (records !== tree.records)
    throw new PageError(`bucket ${options.bucket} is not a tree of ${tree.records} records`);
}

/** Gathers the records of the leaves that are read into `page`. */
class RunBuilder {
  readonly page: Buffer;
  /** The stored size of the gathered nodes, which is an upper bound on the size of the run and of its checksum chain. */
  bytes = 0;
  readonly #pages: PageFile;
  readonly #options: BucketRunOptions;
  readonly #storeBytes: number;
  readonly #trailerBytes: number;
  /** One buffer for the leaf, the run and its checksum chain, because copying within an array needs no view of the source. */
  readonly #memory: Buffer;
  readonly #chainStart: number;
  readonly #sizes: Uint32Array;
  #count = 0;
  #runEnd: number;
  #chainEnd: number;
  #long: Buffer = Buffer.alloc(0);

  constructor(pages: PageFile, { pageBytes, lastPage }: Meta, options: BucketRunOptions) {
    this.#pages = pages;
    this.#options = options;
    this.#storeBytes = (lastPage + 1) * pageBytes;
    this.#trailerBytes = options.format === 1 ? 0 : checksumBytes;
    const maxRunBytes = entryRunBytes + pageBytes;
    this.#memory = Buffer.allocUnsafeSlow(pageBytes + 2 * maxRunBytes);
    this.page = this.#memory.subarray(0, pageBytes);
    this.#runEnd = pageBytes;
    this.#chainStart = pageBytes + maxRunBytes;
    this.#chainEnd = this.#chainStart;
    this.#sizes = new Uint32Array(2 * (maxRunBytes / nodeHeadBytes));
  }

  /** Adds the leaf's nodes from `from` on. @returns `nodes`, or the node at which it stopped for `longRun` */
  addNodes(from: number, nodes: number): number {
    const memory = this.#memory;
    const trailerBytes = this.#trailerBytes;
    const { withValues, onMismatch } = this.#options;
    const pageBytes = this.page.length;
    const maxBytes = this.bytes + pageBytes;
    for (let index = from; index < nodes; index++) {
      const node = headBytes + readUint16(memory, headBytes + 2 * index);
      const storedBytes = readUint32(memory, node);
      const flags = readUint16(memory, node + 4);
      const key = node + nodeHeadBytes;
      const keyBytes = readUint16(memory, node + 6);
      const nodeBytes = nodeHeadBytes + keyBytes + (flags === longValue ? longReferenceBytes : storedBytes);
      const valueBytes = storedBytes - trailerBytes;
      const fits =
        node + nodeBytes <= pageBytes &&
        this.bytes + nodeBytes <= maxBytes &&
        storedBytes <= this.#storeBytes;
      if (!fits || keyBytes === 0 || valueBytes < 0 || (flags !== 0 && flags !== longValue))
        throw new PageError(`node ${index} of page ${readCount(memory, 0)} is invalid`);
      if (onMismatch !== undefined && trailerBytes > 0 && !this.#isIntact(node, onMismatch)) continue;
      if (flags === longValue && withValues) return index;
      this.bytes += nodeBytes;
      this.#sizes[2 * this.#count] = keyBytes;
      this.#sizes[2 * this.#count + 1] = valueBytes;
      this.#count++;
      const runBytes = withValues ? keyBytes + valueBytes : keyBytes;
      memory.copyWithin(this.#runEnd, key, key + runBytes);
      this.#runEnd += runBytes;
      if (!withValues || trailerBytes === 0) continue;
      memory.copyWithin(this.#chainEnd, key, key + runBytes + checksumBytes);
      closeRecord(memory, this.#chainEnd + runBytes);
      this.#chainEnd += runBytes + checksumBytes;
    }
    return nodes;
  }

  /** Verifies the gathered records, and starts a new run. */
  take(): EntryRun {
    if (crc32c(this.#memory, 0, this.#chainStart, this.#chainEnd) !== 0) this.#throwMismatch();
    const bytes = this.#memory.subarray(this.page.length, this.#runEnd);
    const run = { count: this.#count, sizes: this.#sizes, bytes };
    this.bytes = 0;
    this.#count = 0;
    this.#runEnd = this.page.length;
    this.#chainEnd = this.#chainStart;
    return run;
  }

  /** A record with an overflow value, as a run of its own. */
  longRun(index: number): EntryRun {
    const { page } = this;
    const node = nodeOf(page, index);
    const key = node + nodeHeadBytes;
    const keyBytes = readUint16(page, node + 6);
    // The value is read with its page header, and the key is then put in front of the value.
    const value = keyBytes + headBytes;
    const end = value + readUint32(page, node);
    if (this.#long.length < end) this.#long = Buffer.allocUnsafeSlow(end + page.length);
    const long = this.#long;
    this.#pages.readLong(readCount(page, key + keyBytes), long.subarray(keyBytes, end));
    page.copy(long, headBytes, key, key + keyBytes);
    if (this.#trailerBytes > 0) this.#verify(long, headBytes, value, end);
    this.#sizes[0] = keyBytes;
    this.#sizes[1] = end - this.#trailerBytes - value;
    return { count: 1, sizes: this.#sizes, bytes: long.subarray(headBytes, end - this.#trailerBytes) };
  }

  #isIntact(node: number, onMismatch: (damage: string) => void): boolean {
    const { page } = this;
    const [key, storedBytes] = [node + nodeHeadBytes, readUint32(page, node)];
    const value = key + readUint16(page, node + 6);
    const long = readUint16(page, node + 4) === longValue && Buffer.allocUnsafe(headBytes + storedBytes);
    if (long) this.#pages.readLong(readCount(page, value), long);
    const [bytes, start] = long ? [long, headBytes] : [page, value];
    if (hasValidChecksum(crc32c(page, 0, key, value), bytes, start, start + storedBytes)) return true;
    onMismatch(mismatchText(this.#options.bucket, page.subarray(key, value)));
    return false;
  }

  /** Verifies the records of a broken chain one by one, to name the damaged one. */
  #throwMismatch(): never {
    for (let index = 0, key = this.#chainStart; index < this.#count; index++) {
      const value = key + (this.#sizes[2 * index] as number);
      const checksum = value + (this.#sizes[2 * index + 1] as number);
      // A second XOR restores the checksum.
      closeRecord(this.#memory, checksum);
      this.#verify(this.#memory, key, value, checksum + checksumBytes);
      key = checksum + checksumBytes;
    }
    throw new PageError(`checksum mismatch in bucket ${this.#options.bucket}`);
  }

  #verify(bytes: Buffer, key: number, value: number, end: number): void {
    if (!hasValidChecksum(crc32c(bytes, 0, key, value), bytes, value, end))
      throw new PageError(mismatchText(this.#options.bucket, bytes.subarray(key, value)));
  }
}

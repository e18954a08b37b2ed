// Reads a bucket from end to end with plain file reads. Unlike an LMDB cursor, this needs no call into the
// addon for each record, maps nothing into memory, and survives a damaged page.
import { crc32c } from '@quorate/host';
import { closeRecord } from '../backend/checksum-chain.ts';
import { tombstoneKeyBytes } from '../backend/revision-key.ts';
import {
  checksumBytes,
  databaseName,
  hasValidChecksum,
  mismatchText,
  type StoreFormat,
} from '../backend/store-format.ts';
import type { BucketName } from '../backend/types.ts';
import {
  isPieceKey,
  joinedLength,
  PieceJoiner,
  pieceNumber,
  ReusedBuffer,
  recordKind,
  revisionKeyLength,
} from '../backend/value-pieces.ts';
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
      const single = run.singleRun(at);
      if (single !== undefined) yield single;
    }
    if (run.bytes >= entryRunBytes) yield run.take();
  }
  run.joiner.end();
  if (run.bytes > 0) yield run.take();
  if (records !== tree.records)
    throw new PageError(`bucket ${options.bucket} is not a tree of ${tree.records} records`);
}

/** Gathers the records of the leaves that are read into `page`. */
class RunBuilder {
  readonly page: Buffer;
  readonly joiner = new PieceJoiner((text) => {
    if (this.#options.onMismatch === undefined) throw new PageError(text);
    this.#options.onMismatch(text);
  });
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
  readonly #long = new ReusedBuffer();
  /** A joined value, after room for its key. */
  #joined: Buffer = Buffer.alloc(0);
  readonly #joinedMemory = new ReusedBuffer();
  readonly #afterKey = {
    take: (length: number): Buffer => {
      this.#joined = this.#joinedMemory.take(tombstoneKeyBytes + length);
      return this.#joined.subarray(tombstoneKeyBytes);
    },
  };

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

  /** Adds the leaf's nodes from `from` on. @returns `nodes`, or the node at which it stopped for `singleRun` */
  addNodes(from: number, nodes: number): number {
    const memory = this.#memory;
    const trailerBytes = this.#trailerBytes;
    const { bucket, withValues, onMismatch } = this.#options;
    const pageBytes = this.page.length;
    const maxBytes = this.bytes + pageBytes;
    for (let index = from; index < nodes; index++) {
      const node = headBytes + readUint16(memory, headBytes + 2 * index);
      const storedBytes = readUint32(memory, node);
      const flags = readUint16(memory, node + 4);
      const key = node + nodeHeadBytes;
      let keyBytes = readUint16(memory, node + 6);
      const nodeBytes = nodeHeadBytes + keyBytes + (flags === longValue ? longReferenceBytes : storedBytes);
      let valueBytes = storedBytes - trailerBytes;
      const fits =
        node + nodeBytes <= pageBytes &&
        this.bytes + nodeBytes <= maxBytes &&
        storedBytes <= this.#storeBytes;
      if (!fits || keyBytes === 0 || valueBytes < 0 || (flags !== 0 && flags !== longValue))
        throw new PageError(`node ${index} of page ${readCount(memory, 0)} is invalid`);
      const isPiece = bucket === 'key' && isPieceKey(keyBytes);
      // To leave out a damaged revision, every pass must read all its pieces.
      if (isPiece && (withValues || onMismatch !== undefined)) return index;
      if (onMismatch !== undefined && trailerBytes > 0 && !this.#isIntact(node, onMismatch)) continue;
      if (flags === longValue && withValues) return index;
      if (isPiece) {
        if (pieceNumber(memory, key + keyBytes) > 0) continue;
        // A damaged length must not get as far as the layout of a file.
        this.#verify(memory, key, key + keyBytes, key + nodeBytes - nodeHeadBytes);
        valueBytes = joinedLength(memory, key + keyBytes);
        keyBytes = revisionKeyLength(keyBytes);
      }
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
    this.joiner.end();
    const bytes = this.#memory.subarray(this.page.length, this.#runEnd);
    const run = { count: this.#count, sizes: this.#sizes, bytes };
    this.bytes = 0;
    this.#count = 0;
    this.#runEnd = this.page.length;
    this.#chainEnd = this.#chainStart;
    return run;
  }

  /** A value that is in pieces or in overflow pages, as a run of its own. Undefined if it has further pieces. */
  singleRun(index: number): EntryRun | undefined {
    const { page, joiner } = this;
    const node = nodeOf(page, index);
    const keyBytes = readUint16(page, node + 6);
    const storedBytes = readUint32(page, node);
    const { bucket, withValues, onMismatch } = this.#options;
    const isPiece = bucket === 'key' && isPieceKey(keyBytes);
    let bytes = page;
    let key = node + nodeHeadBytes;
    if (isPiece && onMismatch !== undefined && !this.#isIntact(node, onMismatch)) {
      joiner.skip(page, key, key + keyBytes);
      return undefined;
    }
    if (readUint16(page, node + 4) === longValue) {
      // The value is read with its page header, and the key is then put in front of the value.
      bytes = this.#long.take(keyBytes + headBytes + storedBytes);
      this.#pages.readLong(readCount(page, key + keyBytes), bytes.subarray(keyBytes));
      for (let at = 0; at < keyBytes; at++) bytes[headBytes + at] = page[key + at] as number;
      key = headBytes;
    }
    const value = key + keyBytes;
    const end = value + storedBytes - this.#trailerBytes;
    if (this.#trailerBytes > 0) this.#verify(bytes, key, value, value + storedBytes);
    if (!isPiece) {
      joiner.end();
      return this.#runOf(bytes.subarray(key, end), keyBytes);
    }
    if (!joiner.add(bytes, key, value, bytes, value, end, this.#afterKey)) return undefined;
    const record = this.#joined.subarray(tombstoneKeyBytes - joiner.key.length);
    record.set(joiner.key);
    const run = this.#runOf(record, joiner.key.length);
    return withValues ? run : { ...run, bytes: joiner.key };
  }

  #runOf(record: Buffer, keyBytes: number): EntryRun {
    this.#sizes[0] = keyBytes;
    this.#sizes[1] = record.length - keyBytes;
    return { count: 1, sizes: this.#sizes, bytes: record };
  }

  #isIntact(node: number, onMismatch: (damage: string) => void): boolean {
    const { page } = this;
    const [key, storedBytes] = [node + nodeHeadBytes, readUint32(page, node)];
    const value = key + readUint16(page, node + 6);
    const long = readUint16(page, node + 4) === longValue && Buffer.allocUnsafe(headBytes + storedBytes);
    if (long) this.#pages.readLong(readCount(page, value), long);
    const [bytes, start] = long ? [long, headBytes] : [page, value];
    const kind = recordKind(this.#options.bucket, value - key);
    if (hasValidChecksum(crc32c(page, 0, key, value), bytes, start, start + storedBytes, kind)) return true;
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
    const kind = recordKind(this.#options.bucket, value - key);
    if (!hasValidChecksum(crc32c(bytes, 0, key, value), bytes, value, end, kind))
      throw new PageError(mismatchText(this.#options.bucket, bytes.subarray(key, value)));
  }
}

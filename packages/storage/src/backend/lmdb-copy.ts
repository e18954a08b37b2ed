// The second half of a defragmentation: a compact copy of the environment that is kept up to date while writes go on. A snapshot
// is copied, by pages or by records. The records that commits have touched since then are carried over afterwards: first in
// slices, and the rest while commits are held. Carrying over reads the current state, so it is idempotent.
import { accessSync, mkdirSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { assert, coverageMark, keyFromLatin1, latin1Key } from '@quorate/base';
import { nodeDisk, rmSync, syncFile, syncHandle } from '@quorate/host';
import { pieceBytes, syncEveryBytes } from '../pages/limits.ts';
import { PagePacker, readNewestMeta } from '../pages/packer.ts';
import { divideRemovals } from './leaf-merges.ts';
import {
  defragmentSliceBytes,
  defragmentSliceRecords,
  maxDefragmentRounds,
  maxRemovalsPerCommit,
  repackSlackShare,
} from './limits.ts';
import { dataFileName, LmdbEnvironment } from './lmdb-environment.ts';
import type { LmdbTransaction } from './lmdb-module.ts';
import type { CommitRequest } from './lmdb-protocol.ts';
import { encodeRevisionKey, mainOf, subOf } from './revision-key.ts';
import type { ScanVisitor } from './revision-reader.ts';
import { roomForCopy } from './store-directory.ts';
import { type BucketName, bucketNames } from './types.ts';

/** The records that commits have touched. Appended revisions are found by their order, so only the first one is kept. */
class Touched {
  firstAppended: Uint8Array | undefined;
  /** As in a `CommitRequest`. */
  readonly removals: number[] = [];
  readonly changed = new Map<BucketName, Set<string>>();
  private records = 0;
  private bytes = 0;

  /** Whether there are too many changes to carry over while commits wait. */
  get isMuch(): boolean {
    return this.records > defragmentSliceRecords || this.bytes > defragmentSliceBytes;
  }

  note(request: CommitRequest): void {
    const { appends, removals, changes, bytes } = request;
    this.records += appends.length / 4 + removals.length / 2 + changes.length / 5;
    this.bytes += bytes.length;
    if (appends.length > 0 && this.firstAppended === undefined) {
      const subMark = appends[1] as number;
      this.firstAppended = encodeRevisionKey(appends[0] as number, subMark >> 1, false);
    }
    for (const number of removals) this.removals.push(number);
    for (let at = 0; at < changes.length; at += 5) {
      const name = bucketNames[changes[at] as number] as BucketName;
      const offset = changes[at + 1] as number;
      const keys = this.changed.get(name) ?? new Set<string>();
      keys.add(latin1Key(bytes.subarray(offset, offset + (changes[at + 2] as number))));
      this.changed.set(name, keys);
    }
  }
}

/**
 * The store's used bytes, and the pages that repacking would save (its slack). Both must come from the same commit, because a
 * concurrent compaction frees pages that were counted as slack.
 */
interface PageUsage {
  readonly bytesInUse: number;
  readonly slackPages: number;
}

export class LmdbCopy {
  /** Makes `run` and `finish` fail at their next step. */
  readonly controller: AbortController = new AbortController();
  private readonly from: LmdbEnvironment;
  private readonly directory: string;
  private readonly mapSizeBytes: number;
  private to: LmdbEnvironment | undefined;
  private touched = new Touched();

  /** `directory` is where the copy is made; it must not exist. */
  constructor(from: LmdbEnvironment, directory: string, mapSizeBytes: number) {
    this.from = from;
    this.directory = directory;
    this.mapSizeBytes = mapSizeBytes;
  }

  /** A commit was done. */
  note(request: CommitRequest): void {
    this.touched.note(request);
  }

  /** Copies the store and catches up until few changes remain. On failure, the copy is removed. */
  async run(
    { bytesInUse, slackPages }: PageUsage,
    spareBytes?: number,
    { mergesPages } = { mergesPages: false },
  ): Promise<void> {
    try {
      const { from } = this;
      const savedBytes = slackPages * from.pageBytes;
      // Not recursive, so that nothing is created in the mount point of a volume that was unmounted meanwhile.
      mkdirSync(this.directory, { mode: 0o700 });
      // A copy by pages leaves out free pages, but keeps half-empty ones as they are.
      const repacks =
        mergesPages ||
        savedBytes > repackSlackShare * bytesInUse ||
        roomForCopy(bytesInUse, spareBytes) > nodeDisk.space(this.directory).freeBytes;
      if (!repacks) await this.copyPages();
      accessSync(this.directory);
      this.to = new LmdbEnvironment(this.directory, this.mapSizeBytes, {
        ...from.options,
        format: from.format,
      });
      if (repacks) for (const name of bucketNames) await this.carryRecords(name, undefined);
      for (let round = 0; round < maxDefragmentRounds && this.touched.isMuch; round++) {
        const { touched } = this;
        this.touched = new Touched();
        await this.carryOver(touched);
      }
    } catch (error) {
      await this.discard();
      throw error;
    }
  }

  /** The copy, once `run` is done. */
  get environment(): LmdbEnvironment {
    assert(this.to !== undefined, 'the copy has been made');
    return this.to;
  }

  /** Call while commits are held. Carries over the remaining changes and syncs the copy. On failure, the copy is removed. */
  async finish(approve: () => void): Promise<void> {
    try {
      this.controller.signal.throwIfAborted();
      await this.carryOver(this.touched);
      syncFile(nodeDisk, join(this.directory, dataFileName));
      nodeDisk.syncDirectory(this.directory);
      approve();
    } catch (error) {
      await this.discard();
      throw error;
    }
  }

  /**
   * Avoids LMDB's own compacting copy, which would keep the stale bytes at the ends of overflow pages, and fill the gaps in other
   * pages from an uncleared buffer.
   */
  private async copyPages(): Promise<void> {
    const { from } = this;
    const { descriptor } = from.openFile;
    const target = await open(join(this.directory, dataFileName), 'wx', 0o600);
    from.refresh();
    const transaction = from.root.useReadTransaction();
    try {
      const memory = Buffer.allocUnsafeSlow(pieceBytes);
      const packer = new PagePacker(descriptor, readNewestMeta(descriptor), { makePiece: () => memory });
      let writtenBytes = 0;
      for (let piece = packer.next(); piece !== undefined; piece = packer.next()) {
        this.controller.signal.throwIfAborted();
        await target.writeFile(piece);
        writtenBytes += piece.length;
        // One large flush would delay the WAL's syncs, and the commits of this thread.
        if (writtenBytes % syncEveryBytes === 0 || writtenBytes === packer.sizeBytes)
          await syncHandle(target, 'data');
      }
    } finally {
      transaction.done();
      await target.close();
    }
  }

  private async discard(): Promise<void> {
    await this.to?.close();
    rmSync(this.directory, { recursive: true, force: true });
  }

  private async carryOver(touched: Touched): Promise<void> {
    this.from.refresh();
    if (touched.firstAppended !== undefined) await this.carryRecords('key', touched.firstAppended);
    await this.carryRemovals(touched.removals);
    const to = this.environment;
    for (const [name, keys] of touched.changed) {
      to.write(0, () => {
        for (const text of keys) {
          const key = keyFromLatin1(text);
          const value = this.from.get(name, key);
          if (value === undefined) to.remove(name, key);
          else to.put(name, key, value);
        }
      });
    }
  }

  /** The copy inherits the free list of these transactions, so they have the same limits as a compaction's own. */
  private async carryRemovals(packed: readonly number[]): Promise<void> {
    const step = 2 * maxRemovalsPerCommit;
    for (let at = 0; at < packed.length; at += step) {
      const { earlier, last } = divideRemovals(this.environment, packed.slice(at, at + step));
      for (const removals of [...earlier, last]) {
        this.controller.signal.throwIfAborted();
        removals.commit();
        await new Promise((resolve) => setImmediate(resolve));
      }
    }
  }

  /** Reads from one snapshot. Records that are appended meanwhile wait for the next round, or this round might never end. */
  private async carryRecords(name: BucketName, first: Uint8Array | undefined): Promise<void> {
    const transaction = this.from.root.useReadTransaction();
    try {
      for (let start = first ?? Buffer.alloc(1); ;) {
        this.controller.signal.throwIfAborted();
        const last = this.carrySlice(name, start, transaction);
        if (last === undefined) return;
        start =
          name === 'key'
            ? encodeRevisionKey(mainOf(last), subOf(last) + 1, false)
            : Buffer.concat([last, Buffer.alloc(1)]);
        coverageMark('real member: a defragmentation copies records in a later turn');
        await new Promise((resolve) => setImmediate(resolve));
      }
    } finally {
      transaction.done();
    }
  }

  /** @returns the last key that it has copied, if any */
  private carrySlice(
    name: BucketName,
    start: Uint8Array,
    transaction: LmdbTransaction,
  ): Uint8Array | undefined {
    const { from, environment: to } = this;
    let last: Uint8Array | undefined;
    let bytes = 0;
    const carry = (key: Uint8Array, value: Uint8Array): boolean => {
      // Appending fills each page.
      if (!to.append(name, key, value)) to.put(name, key, value);
      last = key;
      bytes += value.length;
      return bytes < defragmentSliceBytes;
    };
    // Revisions are most of a store, and their scan copies no record.
    const visit: ScanVisitor = (main, sub, tombstone, { buffer, byteOffset }, length) =>
      carry(encodeRevisionKey(main, sub, tombstone), new Uint8Array(buffer, byteOffset, length));
    to.write(defragmentSliceBytes, () => {
      if (name === 'key') from.revisions.scan(start, defragmentSliceRecords, visit, transaction);
      else {
        const range = { start, limit: defragmentSliceRecords, transaction };
        for (const { key, value } of from.entries(name, range)) if (!carry(key, value)) break;
      }
    });
    return last;
  }
}

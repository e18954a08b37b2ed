// The work of the writer thread; see lmdb-worker.ts.

import { accessSync, closeSync, fdatasyncSync, fstatSync, ftruncateSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { assert, coverageMark, FatalError } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { bucketRuns } from '../pages/bucket-runs.ts';
import { readNewestMeta } from '../pages/packer.ts';
import { checkPinnedPages, isDamage } from '../pages/scan.ts';
import { freeDiskBytes, isDiskFull } from './disk-full.ts';
import { type BucketReader, hashAllSteps, hashRevisionsSteps } from './hash.ts';
import { type IndexPortion, IndexPortionWriter, memoryOfPortion } from './index-portion.ts';
import { divideRemovals, type Removals } from './leaf-merges.ts';
import {
  fullDiskBytes,
  hashPauseMs,
  hashSliceBytes,
  indexPortionRecords,
  maxPacedHashCommitBytes,
  maxPacedHashMs,
  maxReusedCommitBytes,
  pacedHashSliceBytes,
  spacePollMs,
  spacePollsPerRetry,
} from './limits.ts';
import { LmdbCopy } from './lmdb-copy.ts';
import { LmdbEnvironment } from './lmdb-environment.ts';
import type { CommitRequest, WriterReply, WriterRequest, WriterSettings } from './lmdb-protocol.ts';
import { encodeRevisionKey, tombstoneKeyBytes, writeRevisionKey } from './revision-key.ts';
import type { ScanVisitor } from './revision-reader.ts';
import { checkRoomForCopy, storeFilePath } from './store-directory.ts';
import { StoreDamageError } from './store-format.ts';
import { type BackendSize, type BucketName, bucketNames, closedText } from './types.ts';
import { openSameFile, WrittenFile } from './written-file.ts';

function endsWaiting(request: WriterRequest): boolean {
  return request.kind === 'adopt' || request.kind === 'release' || request.kind === 'reopen';
}

export class LmdbWriter {
  private readonly settings: WriterSettings;
  private readonly reply: (reply: WriterReply, memory: ArrayBuffer[]) => void;
  private environment: LmdbEnvironment;
  private file: WrittenFile;
  /** After a failed flush, the data that was read at open may exist only in the page cache. The first commit makes it durable. */
  private isDurable = false;
  private failure: string | undefined;
  private copy: LmdbCopy | undefined;
  /** Requests that wait while the files are being exchanged. */
  private waiting: WriterRequest[] | undefined;
  /** A commit that waits for disk space, and the requests after it. */
  private postponed: WriterRequest[] | undefined;
  private waitsForSpace = false;
  private released = false;
  /** Hashes under way; what they read stays open until they are done. */
  private readonly hashes = new Set<Promise<number>>();
  private closing = false;
  private committedBytes = 0;
  private expediteRequests = 0;
  /** Where the next portion for the index begins. */
  private indexNext: Uint8Array = encodeRevisionKey(0, 0, false);
  private readonly revisionKey = Buffer.alloc(tombstoneKeyBytes);

  constructor(settings: WriterSettings, reply: (reply: WriterReply, memory: ArrayBuffer[]) => void) {
    this.settings = settings;
    this.reply = reply;
    // The writer starts a moment after the store is opened, and must not create or write to another one.
    if (settings.ownerInode !== undefined)
      closeSync(openSameFile(storeFilePath(settings.directory), settings.ownerInode));
    this.environment = this.openEnvironment();
    try {
      if (settings.ownerInode !== undefined && this.environment.openFile.inode !== settings.ownerInode)
        throw new Error(`${settings.directory} was deleted or replaced while it was being opened`);
      this.file = this.openFile();
    } catch (error) {
      void this.environment.close();
      throw error;
    }
  }

  handle(request: WriterRequest): void {
    if (this.postponed !== undefined && request.kind !== 'waitForSpace') {
      this.postponed.push(request);
      return;
    }
    if (this.waiting !== undefined && !endsWaiting(request)) {
      this.waiting.push(request);
      return;
    }
    const startedMs = performance.now();
    const done = (hash = 0, size?: BackendSize, portion?: IndexPortion): void => {
      const durationMs = performance.now() - startedMs;
      const isReused = request.kind === 'commit' && request.bytes.buffer.byteLength <= maxReusedCommitBytes;
      const memory = isReused ? request.bytes.buffer : undefined;
      const transfer = portion === undefined ? [] : memoryOfPortion(portion);
      if (memory !== undefined) transfer.push(memory);
      this.reply({ kind: 'done', id: request.id, hash, durationMs, size, portion, memory }, transfer);
    };
    const failed = (error: unknown): void => {
      const message = error instanceof Error ? error.message : String(error);
      const damage = error instanceof StoreDamageError ? error.detail : undefined;
      this.reply({ kind: 'failed', id: request.id, message, damage }, []);
    };
    try {
      switch (request.kind) {
        case 'commit':
          if (this.commit(request)) done(0, this.environment.size());
          else this.postpone(request);
          break;
        case 'waitForSpace':
          this.waitsForSpace = request.waits;
          done();
          break;
        case 'checkFile':
          this.file.expectOwnContents();
          done(Number(this.file.isLost()));
          break;
        case 'hashRevisions':
          this.keepOpenFor(this.hash((read) => hashRevisionsSteps(read, request.query), request.query)).then(
            done,
            failed,
          );
          break;
        case 'expediteHashes':
          this.expediteRequests++;
          done();
          break;
        case 'hashAll':
          this.keepOpenFor(this.hash(hashAllSteps)).then(done, failed);
          break;
        case 'indexPortion':
          done(0, undefined, this.indexPortion(request.first));
          break;
        case 'measureSlack':
          this.keepOpenFor(this.slackPages().then((pages) => pages * this.environment.pageBytes)).then(
            done,
            failed,
          );
          break;
        case 'defragment':
          this.copy = new LmdbCopy(this.environment, request.directory, this.settings.mapSizeBytes);
          this.makeCopy(this.copy, request).then(
            () => done(),
            (error: unknown) => {
              this.copy = undefined;
              failed(error);
            },
          );
          break;
        case 'abortDefragment':
          this.copy?.controller.abort();
          done();
          break;
        case 'finishDefragment':
          this.waiting = [];
          this.finishCopy().then(() => done(), failed);
          break;
        case 'adopt':
          this.adopt();
          done(0, this.environment.size());
          this.resume();
          break;
        case 'release':
          this.waiting ??= [];
          this.released = true;
          Promise.all([this.close(), this.copy?.environment.close()]).then(() => done(), failed);
          this.copy = undefined;
          break;
        case 'reopen':
          this.reopen();
          done(0, this.environment.size());
          this.resume();
          break;
        case 'close':
          this.closing = true;
          this.close().then(() => done(), failed);
          break;
      }
    } catch (error) {
      failed(error);
    }
  }

  private openEnvironment(): LmdbEnvironment {
    const { directory, mapSizeBytes, unsafeNoSync } = this.settings;
    return new LmdbEnvironment(directory, mapSizeBytes, { unsafeNoSync });
  }

  private openFile(): WrittenFile {
    this.isDurable = false;
    return new WrittenFile(storeFilePath(this.settings.directory), this.environment.openFile.descriptor);
  }

  /** Closes the current environment once no hash is reading it. */
  private async close(): Promise<void> {
    const { environment } = this;
    await Promise.allSettled(this.hashes);
    await environment.close();
  }

  private keepOpenFor(hash: Promise<number>): Promise<number> {
    this.hashes.add(hash);
    return hash.finally(() => this.hashes.delete(hash));
  }

  /** Lets waiting messages run between the slices of a hash. @throws Error (rejects) if the writer is closing */
  private async nextTurn(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    if (this.closing) throw new Error(closedText);
  }

  /** @returns false if the request is to wait for disk space */
  private commit(request: CommitRequest): boolean {
    // Nothing may be committed after a failure, because the failed commit precedes this one.
    if (this.failure !== undefined) throw new Error(this.failure);
    try {
      this.file.expectOwnContents();
      const { earlier, last } = divideRemovals(this.environment, request.removals);
      // These go first, because they can be repeated if the request has to wait for disk space.
      for (const removals of earlier) removals.commit();
      this.environment.write(request.bytes.length, () => this.write(request, last));
      this.file.committed();
      if ((request.flush || !this.isDurable) && this.settings.unsafeNoSync !== true) {
        fdatasyncSync(this.file.descriptor);
        this.isDurable = true;
      }
    } catch (error) {
      if (isDiskFull(error, this.settings.directory) && this.dropUncommittedPages() && this.waitsForSpace)
        return false;
      this.failure = `commit failed: ${error instanceof Error ? error.message : String(error)}`;
      // LMDB also reports an I/O error when a full disk accepts only part of a write.
      if (!(error instanceof FatalError)) {
        this.failure += ` (${nodeDisk.space(this.settings.directory).freeBytes} bytes are free on the disk)`;
      }
      throw new Error(this.failure);
    }
    this.committedBytes += request.bytes.length;
    this.copy?.note(request);
    return true;
  }

  /**
   * Truncates the pages of a failed transaction, which have filled the disk space that the WAL needs.
   * @returns false if the store is unusable
   */
  private dropUncommittedPages(): boolean {
    try {
      const { bytes } = this.environment.size();
      // Windows cannot truncate a file that is mapped.
      if (process.platform === 'win32') return true;
      if (fstatSync(this.file.descriptor).size > bytes) ftruncateSync(this.file.descriptor, bytes);
      return true;
    } catch {
      return false;
    }
  }

  /** Each attempt fills the disk for a moment, so the next one waits until it is likely to succeed. */
  private postpone(request: CommitRequest): void {
    const { directory } = this.settings;
    const postponed: WriterRequest[] = [request];
    this.postponed = postponed;
    this.reply({ kind: 'outOfSpace', id: request.id }, []);
    const tooFewBytes = freeDiskBytes(directory) + fullDiskBytes;
    let polls = 0;
    const timer = setInterval(() => {
      if (this.waitsForSpace && ++polls < spacePollsPerRetry && freeDiskBytes(directory) <= tooFewBytes)
        return;
      clearInterval(timer);
      this.postponed = undefined;
      for (const one of postponed) this.handle(one);
    }, spacePollMs);
  }

  private write(request: CommitRequest, removals: Removals): void {
    const { environment, revisionKey } = this;
    const { bytes, appends, changes } = request;
    const shortKey = revisionKey.subarray(0, tombstoneKeyBytes - 1);
    removals.merge();
    for (let at = 0; at < appends.length; at += 4) {
      const subMark = appends[at + 1] as number;
      const dead = (subMark & 1) === 1;
      writeRevisionKey(revisionKey, appends[at] as number, subMark >> 1, dead);
      const offset = appends[at + 2] as number;
      const value = bytes.subarray(offset, offset + (appends[at + 3] as number));
      assert(
        environment.append('key', dead ? revisionKey : shortKey, value),
        'revisions are appended in order',
      );
    }
    removals.finish();
    for (let at = 0; at < changes.length; at += 5) {
      const bucket = bucketNames[changes[at] as number] as BucketName;
      const keyOffset = changes[at + 1] as number;
      const key = bytes.subarray(keyOffset, keyOffset + (changes[at + 2] as number));
      const valueOffset = changes[at + 3] as number;
      if (valueOffset < 0) environment.remove(bucket, key);
      else
        environment.put(bucket, key, bytes.subarray(valueOffset, valueOffset + (changes[at + 4] as number)));
    }
  }

  private indexPortion(first: boolean): IndexPortion {
    if (first) {
      this.indexNext = encodeRevisionKey(0, 0, false);
      this.environment.refresh();
    }
    const writer = new IndexPortionWriter(indexPortionRecords);
    let lastMain = 0;
    let lastSub = 0;
    const visit: ScanVisitor = (main, sub, tombstone, value, length) => {
      writer.add(main, sub, tombstone, value, 0, length);
      lastMain = main;
      lastSub = sub;
      return !writer.isFull;
    };
    const visited = this.environment.revisions.scan(this.indexNext, indexPortionRecords, visit);
    if (visited > 0) this.indexNext = encodeRevisionKey(lastMain, lastSub + 1, false);
    return writer.finish();
  }

  /** Hashes the last commit with plain file reads. The read transaction only keeps its pages from being reused. */
  private async hash(
    stepsOf: (read: BucketReader) => Iterator<number, number>,
    { inBackground = false } = {},
  ): Promise<number> {
    const { environment, expediteRequests } = this;
    const { path, descriptor } = this.file;
    environment.refresh();
    const transaction = environment.root.useReadTransaction();
    try {
      const meta = readNewestMeta(descriptor);
      const steps = stepsOf((bucket) =>
        bucketRuns(descriptor, meta, { bucket, format: environment.format, withValues: true }),
      );
      const untilMs = performance.now() + maxPacedHashMs;
      const untilBytes = this.committedBytes + maxPacedHashCommitBytes;
      for (;;) {
        await this.nextTurn();
        const isPaced =
          inBackground &&
          this.expediteRequests === expediteRequests &&
          performance.now() < untilMs &&
          this.committedBytes < untilBytes &&
          this.copy === undefined;
        for (let bytes = 0; bytes < (isPaced ? pacedHashSliceBytes : hashSliceBytes);) {
          const step = steps.next();
          if (step.done === true) return step.value;
          bytes += step.value;
        }
        coverageMark('real member: a hash of the store continues in a later turn');
        if (isPaced) await sleep(hashPauseMs);
      }
    } catch (error) {
      throw isDamage(error) ? new StoreDamageError(path, error.message) : error;
    } finally {
      transaction.done();
    }
  }

  private async makeCopy(
    copy: LmdbCopy,
    { spareBytes, mergesPages = false }: Extract<WriterRequest, { kind: 'defragment' }>,
  ): Promise<void> {
    this.environment.refresh();
    const { bytesInUse } = this.environment.size();
    const slackPages = await this.slackPages(copy.controller.signal);
    this.expectFileInPlace();
    const mergedBytes = bytesInUse - slackPages * this.environment.pageBytes;
    checkRoomForCopy('defragment', this.settings.directory, mergedBytes, spareBytes);
    await copy.run({ bytesInUse, slackPages }, spareBytes, { mergesPages });
  }

  private slackPages(signal?: AbortSignal): Promise<number> {
    this.environment.refresh();
    const transaction = this.environment.root.useReadTransaction();
    return this.checkPages(signal).finally(() => transaction.done());
  }

  /**
   * Checks the pages of the last commit, which the caller must have pinned in this turn.
   * @returns its slack in pages
   * @throws StoreDamageError (rejects)
   */
  private async checkPages(signal?: AbortSignal): Promise<number> {
    const { path, descriptor } = this.file;
    let slackPages = 0;
    for (slackPages of checkPinnedPages(path, descriptor, () => readNewestMeta(descriptor))) {
      coverageMark('real member: a check of the pages continues in a later turn');
      await this.nextTurn();
      signal?.throwIfAborted();
    }
    return slackPages;
  }

  /** The copy must not take the place of a file that somebody else has put there. */
  private expectFileInPlace(): void {
    if (this.file.isLost()) throw new Error(`cannot defragment: ${this.file.path} was deleted or replaced`);
  }

  private async finishCopy(): Promise<void> {
    const { copy } = this;
    assert(copy !== undefined, 'a defragmentation is under way');
    try {
      await copy.finish(() => this.expectFileInPlace());
    } catch (error) {
      this.copy = undefined;
      throw error;
    }
  }

  /** Continues with the copy, which has replaced the old environment. The slow unmapping of the old file happens in this thread. */
  private adopt(): void {
    const { copy } = this;
    assert(copy !== undefined, 'a defragmentation is under way');
    this.copy = undefined;
    // Commits are waiting, so do not also wait for the hashes.
    void this.close();
    this.environment = copy.environment;
    this.file = this.openFile();
  }

  private reopen(): void {
    void this.copy?.environment.close();
    this.copy = undefined;
    if (!this.released) return;
    accessSync(storeFilePath(this.settings.directory));
    this.environment = this.openEnvironment();
    this.file = this.openFile();
    this.released = false;
  }

  private resume(): void {
    const waiting = this.waiting ?? [];
    this.waiting = undefined;
    for (const request of waiting) this.handle(request);
  }
}

// Replaces the environment of an open store, to defragment or to remap it. Snapshots pin an environment, so they are opened here too.
import { existsSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { assert, type Clock, sleep } from '@quorate/base';
import { rename, renameSync, rm, syncHandle } from '@quorate/host';
import { defragmentPollMs } from './limits.ts';
import type { LmdbEnvironment } from './lmdb-environment.ts';
import { checkRoomForCopy, copyDirectory, storeFilePath, storePlacement } from './store-directory.ts';
import type { BackendObserver, BackendSize, BackendSnapshot, DefragmentOptions } from './types.ts';
import type { WriterThread } from './writer-thread.ts';

/** What an exchange needs of the backend. */
interface ExchangedStore {
  readonly directory: string;
  readonly clock: Clock;
  readonly defragmentSpareBytes?: number;
  readonly writer: WriterThread;
  readonly layers: { environment: LmdbEnvironment };
  observer(): BackendObserver | undefined;
  size(): BackendSize;
  resized(size: BackendSize): void;
  forceCommit(): Promise<void>;
  openEnvironment(directory?: string): LmdbEnvironment;
  fail(error: Error): void;
}

export class LmdbExchange {
  openSnapshots = 0;
  defragmenting: Promise<void> | undefined;
  private readonly store: ExchangedStore;
  /** The snapshots that have pinned their pages, oldest first. */
  private readonly pins = new Set<{ readonly openedMs: number }>();
  /** The size of the file when the oldest open snapshot became the oldest. */
  private pinnedFileBytes = 0;
  /** An exchange of the files under way; no snapshot is opened before it is over. */
  private exchange: Promise<void> | undefined;
  /** Aborts the running defragmentation, if that is an automatic one. */
  private automatic: AbortController | undefined;
  /** The requested defragmentation that replaces the automatic one. */
  private requested: DefragmentOptions | undefined;

  constructor(store: ExchangedStore) {
    this.store = store;
  }

  /** The age of the oldest open snapshot, or 0. */
  get snapshotAgeMs(): number {
    const [oldest] = this.pins;
    return oldest === undefined ? 0 : this.store.clock.nowMs() - oldest.openedMs;
  }

  /** See `SnapshotTransfer.grownBytes`. */
  get grownWhilePinnedBytes(): number {
    if (this.pins.size === 0) return 0;
    if (this.store.writer.postponedCommit !== undefined) return Number.POSITIVE_INFINITY;
    return this.store.size().bytes - this.pinnedFileBytes;
  }

  defragment(options: DefragmentOptions): Promise<void> {
    if (this.defragmenting === undefined) this.defragmenting = this.run(options);
    else if (this.automatic !== undefined && options.isAutomatic !== true) {
      // Start again for the request, because the running copy still has the pages and values that were removed since it began.
      this.requested ??= options;
      this.abortAutomatic();
    }
    return this.defragmenting;
  }

  /** Aborts an automatic defragmentation, unless it is already exchanging the files. */
  abortAutomatic(): void {
    if (this.automatic === undefined) return;
    this.automatic.abort();
    // A writer that has failed is reported through `onError`.
    this.store.writer.ask({ kind: 'abortDefragment' }).catch(() => {});
  }

  async snapshot(commit = this.store.forceCommit): Promise<BackendSnapshot> {
    while (this.exchange !== undefined) await this.exchange;
    // Counted from here on, so that the files are not exchanged in between.
    this.openSnapshots++;
    try {
      await commit();
    } catch (error) {
      this.openSnapshots--;
      throw error;
    }
    const { environment } = this.store.layers;
    environment.refresh();
    const transaction = environment.root.useReadTransaction();
    const { pins } = this;
    const pin = { openedMs: this.store.clock.nowMs() };
    if (pins.size === 0) this.pinnedFileBytes = this.store.size().bytes;
    pins.add(pin);
    return {
      read(bucket, afterKey, maxBytes) {
        assert(pins.has(pin), 'the snapshot is open');
        const start = afterKey === undefined ? undefined : Buffer.concat([afterKey, Buffer.alloc(1)]);
        return environment.read(bucket, start, undefined, 0, maxBytes, transaction);
      },
      close: () => {
        const [oldest] = pins;
        if (!pins.delete(pin)) return;
        if (pin === oldest) this.pinnedFileBytes = this.store.size().bytes;
        transaction.done();
        this.openSnapshots--;
        this.store.observer()?.snapshotClosed(this.store.clock.nowMs() - pin.openedMs);
      },
    };
  }

  async releaseMemory(): Promise<void> {
    if (this.openSnapshots > 0 || this.exchange !== undefined || this.defragmenting !== undefined) return;
    const over = this.beginExchange();
    try {
      await this.store.writer.ask({ kind: 'release' });
      // Switch in one turn, so that reads notice nothing. This thread writes nothing, so there is no need to wait for the close.
      void this.store.layers.environment.close();
      assert(!this.store.layers.environment.isOpen, 'the environment is closed at once');
      this.store.layers.environment = this.store.openEnvironment();
      await this.store.writer.ask({ kind: 'reopen' });
    } catch (error) {
      this.store.fail(error as Error);
      throw error;
    } finally {
      over();
    }
  }

  private async run(options: DefragmentOptions): Promise<void> {
    const startedMs = this.store.clock.nowMs();
    this.store.observer()?.defragmentBegan();
    if (options.isAutomatic === true) this.automatic = new AbortController();
    try {
      await this.rewrite(options, this.automatic?.signal).catch((error: unknown) => {
        if (this.requested === undefined) throw error;
      });
      this.automatic = undefined;
      if (this.requested !== undefined) await this.rewrite(this.requested);
    } finally {
      this.defragmenting = this.automatic = this.requested = undefined;
      this.store.observer()?.defragmentEnded(this.store.clock.nowMs() - startedMs);
    }
  }

  private async rewrite({ mergesPages = false }: DefragmentOptions, signal?: AbortSignal): Promise<void> {
    while (this.exchange !== undefined) await this.exchange;
    if (storePlacement(this.store.directory) === 'mount point') {
      throw new Error(
        `cannot defragment ${this.store.directory}: it is a mount point; mount its parent directory instead`,
      );
    }
    const copy = copyDirectory(this.store.directory);
    await rm(copy, { recursive: true, force: true });
    const { writer, directory, defragmentSpareBytes: spareBytes } = this.store;
    // Normally the writer checks the disk space, once it knows the copy's size. Fail here if a commit is waiting for space,
    // because the writer then handles no requests.
    if (writer.postponedCommit !== undefined) {
      checkRoomForCopy('defragment', directory, this.store.size().bytesInUse, spareBytes);
      throw new Error('not enough disk space to defragment: a commit is waiting for space');
    }
    signal?.throwIfAborted();
    await writer.ask({ kind: 'defragment', directory: copy, spareBytes, mergesPages });
    // Views of the old file must be closed before it is replaced.
    while (this.openSnapshots > 0) {
      await sleep(this.store.clock, defragmentPollMs);
    }
    const over = this.beginExchange();
    const held: FileHandle[] = [];
    try {
      await (process.platform === 'win32' ? this.replaceClosed(copy) : this.replaceOpen(copy, held));
    } finally {
      over();
      // The next defragmentation or start removes whatever remains.
      await Promise.allSettled([rm(copy, { recursive: true, force: true })]);
      await Promise.allSettled(held.map((handle) => handle.close()));
    }
  }

  /**
   * One rename of the data file replaces the store. Whatever needs a descriptor or disk space comes before it, where a failure
   * leaves the old store in use.
   * @param held receives the handles that the caller must close
   */
  private async replaceOpen(copy: string, held: FileHandle[]): Promise<void> {
    const { writer, directory, layers } = this.store;
    let names: FileHandle;
    let next: LmdbEnvironment | undefined;
    try {
      // Hold an extra handle and close it asynchronously. The last close frees the old file, which would block this thread or the
      // writer for too long.
      held.push(await open(storeFilePath(directory)));
      names = await open(directory);
      held.push(names);
      await writer.ask({ kind: 'finishDefragment' });
      // The reader table holds no data, so the old store can also use the copy's.
      await rename(join(copy, 'lock.mdb'), join(directory, 'lock.mdb'));
      next = this.store.openEnvironment(copy);
      // If its first open of the file fails, lmdb goes on with a new table, in which the writer would not see the readers.
      if (existsSync(join(copy, 'lock.mdb'))) throw new Error(`cannot share ${copy} with the writer thread`);
      await rename(storeFilePath(copy), storeFilePath(directory));
    } catch (error) {
      void next?.close();
      await this.orFail(() => this.resumeWriter('reopen'));
      throw error;
    }
    const before = layers.environment;
    layers.environment = next;
    await this.orFail(async () => {
      void before.close();
      // The writer commits nothing to the copy before its name is durable.
      await syncHandle(names).catch((cause: Error) => {
        throw new Error(`cannot sync ${directory}: ${cause.message}`, { cause });
      });
      await this.resumeWriter('adopt');
    });
  }

  /** Windows cannot replace an open file, so both threads close the store, and open whichever file then has its name. */
  private async replaceClosed(copy: string): Promise<void> {
    const { writer, directory, layers } = this.store;
    try {
      await writer.ask({ kind: 'finishDefragment' });
      await writer.ask({ kind: 'release' });
      void layers.environment.close();
      renameSync(storeFilePath(copy), storeFilePath(directory));
    } finally {
      await this.orFail(() => {
        if (!layers.environment.isOpen) layers.environment = this.store.openEnvironment();
        return this.resumeWriter('reopen');
      });
    }
  }

  private async resumeWriter(kind: 'adopt' | 'reopen'): Promise<void> {
    const { size } = await this.store.writer.ask({ kind });
    if (size !== undefined) this.store.resized(size);
  }

  /** For steps without which the store cannot go on. */
  private async orFail(steps: () => Promise<void>): Promise<void> {
    try {
      await steps();
    } catch (error) {
      this.store.fail(error as Error);
      throw error;
    }
  }

  /** No snapshot is opened until the returned function is called. */
  private beginExchange(): () => void {
    let over = (): void => {};
    this.exchange = new Promise((resolve) => {
      over = resolve;
    });
    return () => {
      this.exchange = undefined;
      over();
    };
  }
}

// Replaces the environment of an open store, to defragment or to remap it. Snapshots pin an environment, so they are opened here too.
import { renameSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { assert, type Clock, sleep } from '@quorate/base';
import { nodeDisk, syncDirectoryAsync } from '@quorate/host';
import { defragmentPollMs } from './limits.ts';
import type { LmdbEnvironment } from './lmdb-environment.ts';
import { COPY_SUFFIX, checkRoomForCopy, OLD_SUFFIX, storePlacement } from './store-directory.ts';
import type { BackendObserver, BackendSize, BackendSnapshot } from './types.ts';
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
  /** An exchange of the files under way; no snapshot is opened before it is over. */
  private exchange: Promise<void> | undefined;

  constructor(store: ExchangedStore) {
    this.store = store;
  }

  defragment(mergesPages: boolean): Promise<void> {
    if (this.defragmenting === undefined) {
      const startedMs = this.store.clock.nowMs();
      this.store.observer()?.defragmentBegan();
      this.defragmenting = this.rewrite(mergesPages).finally(() => {
        this.defragmenting = undefined;
        this.store.observer()?.defragmentEnded(this.store.clock.nowMs() - startedMs);
      });
    }
    return this.defragmenting;
  }

  async snapshot(): Promise<BackendSnapshot> {
    while (this.exchange !== undefined) await this.exchange;
    // Counted from here on, so that the files are not exchanged in between.
    this.openSnapshots++;
    try {
      await this.store.forceCommit();
    } catch (error) {
      this.openSnapshots--;
      throw error;
    }
    const { environment } = this.store.layers;
    environment.refresh();
    const transaction = environment.root.useReadTransaction();
    const openedMs = this.store.clock.nowMs();
    let open = true;
    return {
      read(bucket, afterKey, maxBytes) {
        assert(open, 'the snapshot is open');
        const start = afterKey === undefined ? undefined : Buffer.concat([afterKey, Buffer.alloc(1)]);
        return environment.read(bucket, start, undefined, 0, maxBytes, transaction);
      },
      close: () => {
        if (!open) return;
        open = false;
        transaction.done();
        this.openSnapshots--;
        this.store.observer()?.snapshotClosed(this.store.clock.nowMs() - openedMs);
      },
    };
  }

  async releaseMemory(): Promise<void> {
    if (this.openSnapshots > 0 || this.exchange !== undefined || this.defragmenting !== undefined) return;
    const over = this.beginExchange();
    try {
      await this.store.writer.ask({ kind: 'release' });
      // In one go, so that reads notice nothing. Nothing is written through this side, so closing needs no waiting.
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

  private async rewrite(mergesPages: boolean): Promise<void> {
    while (this.exchange !== undefined) await this.exchange;
    if (storePlacement(this.store.directory) === 'mount point') {
      throw new Error(
        `cannot defragment ${this.store.directory}: it is a mount point; mount its parent directory instead`,
      );
    }
    const copy = this.store.directory + COPY_SUFFIX;
    const old = this.store.directory + OLD_SUFFIX;
    await rm(copy, { recursive: true, force: true });
    const { writer, directory, defragmentSpareBytes: spareBytes } = this.store;
    // The writer checks the room once it knows the merged size, but it holds all requests while a commit waits for space.
    if (writer.postponedCommit !== undefined) {
      checkRoomForCopy('defragment', directory, this.store.size().bytesInUse, spareBytes);
      throw new Error('not enough disk space to defragment: a commit is waiting for space');
    }
    await writer.ask({ kind: 'defragment', directory: copy, spareBytes, mergesPages });
    // Views of the old file must be gone before it is.
    while (this.openSnapshots > 0) {
      await sleep(this.store.clock, defragmentPollMs);
    }
    const over = this.beginExchange();
    try {
      try {
        await this.store.writer.ask({ kind: 'finishDefragment' });
      } catch (error) {
        // The copy is gone, the environment as it was.
        await this.store.writer.ask({ kind: 'reopen' });
        throw error;
      }
      await this.takeOver(copy, old);
    } finally {
      over();
    }
    // Freeing a large file takes the kernel a while: not on this thread.
    await rm(old, { recursive: true, force: true });
  }

  /** Both threads go over to the copy: first the readers here, at once; then the writer, with what waits there. */
  private async takeOver(copy: string, old: string): Promise<void> {
    // Windows cannot rename a directory with open files. Elsewhere the writer unmaps the old file, off this thread.
    const mustClose = process.platform === 'win32';
    try {
      if (mustClose) await this.store.writer.ask({ kind: 'release' });
      const before = this.store.layers.environment;
      if (!mustClose) this.store.layers.environment = this.store.openEnvironment(copy);
      void before.close();
      if (mustClose) {
        renameSync(this.store.directory, old);
        renameSync(copy, this.store.directory);
        this.store.layers.environment = this.store.openEnvironment();
      } else {
        await rename(this.store.directory, old);
        await rename(copy, this.store.directory);
      }
      // The writer commits nothing to the copy before its name is durable.
      await syncDirectoryAsync(nodeDisk, dirname(this.store.directory));
      const reply = await this.store.writer.ask({ kind: mustClose ? 'reopen' : 'adopt' });
      if (reply.size !== undefined) this.store.resized(reply.size);
    } catch (error) {
      this.store.fail(error as Error);
      throw error;
    }
  }

  /** Until the function returned is called no snapshot is opened. */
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

// Builds a store from another store's pages as they arrive. The pages are written to a file unchanged, and the index data of
// their records is passed to a callback.
import { closeSync, fdatasync, mkdirSync, openSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { nodeDisk } from '@quorate/host';
import type { IndexPortion } from '../backend/index-portion.ts';
import { dataFileName } from '../backend/lmdb-environment.ts';
import { checkRoomForCopy } from '../backend/store-directory.ts';
import type { StorePosition } from '../interchange/position.ts';
import { PageChecker } from './checker.ts';
import { syncEveryBytes } from './limits.ts';
import { StoreRecords } from './store-records.ts';

export interface PagedStoreResult {
  /** The store's applied index and term. */
  readonly position: StorePosition;
  readonly revisions: number;
}

/** Nothing may rely on the directory before `finish` has returned. */
export class PagedStore {
  readonly #directory: string;
  readonly #file: number;
  #isOpen = true;
  readonly #checker: PageChecker;
  readonly #records: StoreRecords;
  #unsynced = 0;
  #syncing: Promise<void> = Promise.resolve();

  /** Makes the directory, which must not exist. @throws file system errors */
  constructor(directory: string, tell: (portion: IndexPortion) => void) {
    this.#directory = directory;
    mkdirSync(directory, { mode: 0o700 });
    this.#file = openSync(join(directory, dataFileName), 'wx', 0o600);
    this.#records = new StoreRecords(tell);
    this.#checker = new PageChecker(this.#records.visit);
  }

  /** Takes whole pages. @throws PageError when they are not a store's, and file system errors */
  take(pages: Buffer): void {
    const wasSized = this.#checker.sizeBytes !== undefined;
    this.#checker.take(pages);
    const { sizeBytes } = this.#checker;
    // Filling the disk first would make the member's own commits fail.
    if (!wasSized && sizeBytes !== undefined)
      checkRoomForCopy('receive a snapshot', this.#directory, sizeBytes, 0);
    for (let at = 0; at < pages.length;) at += writeSync(this.#file, pages, at, pages.length - at);
    this.#unsynced += pages.length;
    if (this.#unsynced < syncEveryBytes) return;
    // Sync early, so that little is left to write at the end.
    this.#unsynced = 0;
    this.#syncing = this.#syncing.then(() => sync(this.#file));
    this.#syncing.catch(() => {}); // told by `finish`
  }

  /** Takes back a portion that was passed to `tell`, to reuse its memory. */
  reuse(portion: IndexPortion): void {
    this.#records.reuse(portion);
  }

  /**
   * Call after the last page. The store is durable when this resolves.
   * @param onTold called when all index data has been passed to `tell`
   * @throws PageError (rejects)
   */
  async finish(onTold: () => void = () => {}): Promise<PagedStoreResult> {
    this.#checker.finish();
    const position = this.#records.finish();
    onTold();
    await this.#syncing;
    await sync(this.#file);
    this.#close();
    nodeDisk.syncDirectory(this.#directory);
    nodeDisk.syncDirectory(dirname(this.#directory));
    return { position, revisions: this.#records.revisions };
  }

  /** Closes an unfinished store. The caller must remove the directory. */
  async abandon(): Promise<void> {
    await this.#syncing.catch(() => {});
    this.#close();
  }

  #close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    closeSync(this.#file);
  }
}

function sync(file: number): Promise<void> {
  return new Promise((resolve, reject) => {
    fdatasync(file, (error) => (error === null ? resolve() : reject(error)));
  });
}

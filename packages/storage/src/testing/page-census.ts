// Accounts for every page of a store that nobody is writing to.
import { closeSync, openSync, readSync } from 'node:fs';
import { metaBytes, pagesOf, readFreeTree } from '../pages/format.ts';
import { DATA_PAGE, FreeListChecker } from '../pages/free-list.ts';
import { PagePacker, readNewestMeta } from '../pages/packer.ts';
import { checkStoreFile } from '../pages/scan.ts';

export interface PageCensus {
  /** Pages that are neither used nor listed as free. */
  readonly lost: number;
  /** The number of duplicate entries in the list of free pages. */
  readonly listedAgain: number;
}

const META_PAGES = 2;

const count = (pages: Uint8Array): number => pages.reduce((sum, one) => sum + Math.sign(one), 0);

/** @throws StoreDamageError, also for a page that is used twice, or both used and free */
export function pageCensus(path: string): PageCensus {
  checkStoreFile(path);
  const file = openSync(path, 'r');
  try {
    const meta = readNewestMeta(file);
    const used = new Uint8Array(meta.lastPage + 1);
    const packer = new PagePacker(file, meta, {
      isCheckOnly: true,
      onUsed: (first, pages) => used.fill(DATA_PAGE, first, first + pages),
    });
    while (packer.next() !== undefined);
    const dataPages = count(used);
    const freePages = count(new FreeListChecker(file, meta, used.slice()).freePages());
    const listedPages = new FreeListChecker(file, meta, used).check();
    // A record of the list may have more pages than its length needs, so these are taken from its tree.
    const head = Buffer.alloc(metaBytes);
    readSync(file, head, 0, metaBytes, (meta.transaction % 2) * meta.pageBytes);
    const ownPages = META_PAGES + pagesOf(readFreeTree(head));
    return { lost: used.length - dataPages - freePages - ownPages, listedAgain: listedPages - freePages };
  } finally {
    closeSync(file);
  }
}

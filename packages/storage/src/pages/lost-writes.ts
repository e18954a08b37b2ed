// Finds a page of the last commit whose write the disk acknowledged and lost.
//
// Small commits rotate through the same few pages. If commit 9 writes the leaf with `consistent_index` to page 20 and that write is
// lost, the page may still hold the same leaf of commit 6, with valid checksums. A start would apply the entries after that again.
// LMDB copies a page to change it, so a page that commit 9 did not write must be part of commit 8, which the other meta page names.
// Page 20 was free then.
//
// After a power cut, an unfinished commit may have overwritten parts of commit 8. A page is therefore reported only if commit 8
// lists it as free and also has it in none of its trees.
import { PageError } from './errors.ts';
import { branchPage, headBytes, type Meta, metaBytes, readChild, readCount, readMeta } from './format.ts';
import { FreeListChecker } from './free-list.ts';
import { maxDepth } from './limits.ts';
import { bucketsOf, nodeOf } from './packer.ts';
import { PageFile } from './page-file.ts';
import { readAt } from './read-at.ts';

/**
 * @param inherited has an element for each page of the file: 1 for a branch page or leaf of the last commit that an earlier one wrote
 * @returns the number of an outdated page
 * @throws PageError, or RangeError for an offset outside its page, if the previous commit is unreadable. That is no damage.
 */
export function findLostWrite(file: number, meta: Meta, inherited: Uint8Array): number | undefined {
  const bytes = Buffer.alloc(metaBytes);
  readAt(file, bytes, 0, metaBytes, ((meta.transaction + 1) % 2) * meta.pageBytes);
  const previous = readMeta(bytes);
  // A fresh copy has no previous commit.
  if (previous?.transaction !== meta.transaction - 1 || previous.main.depth !== 1) return undefined;
  // A flipped bit can raise the older meta page's transaction ID by two, so that it seems to be the newest. That is no lost
  // write: its commit is intact, and the WAL has the later entries.
  readAt(file, bytes, 0, headBytes, meta.main.root * meta.pageBytes);
  if (readCount(bytes, 8) === meta.transaction - 2 || previous.pageBytes !== meta.pageBytes) return undefined;
  const wasFree = new FreeListChecker(file, previous, new Uint8Array(inherited.length)).freePages();
  const suspects = new Set<number>();
  for (let page = wasFree.indexOf(1); page >= 0; page = wasFree.indexOf(1, page + 1))
    if (inherited[page] === 1) suspects.add(page);
  if (suspects.size > 0) for (const page of treePages(file, previous)) suspects.delete(page);
  return suspects.values().next().value;
}

/** The branch pages and leaves of a commit. It reads no leaf of a bucket. */
function* treePages(file: number, meta: Meta): Generator<number, void, void> {
  const pages = new PageFile(file, meta);
  const read = (number: number): Buffer => {
    const page = Buffer.allocUnsafe(meta.pageBytes);
    pages.read(number, page);
    return page;
  };
  function* below(number: number, depth: number): Generator<number, void, void> {
    yield number;
    if (depth <= 1) return;
    const page = read(number);
    if (page.readUInt16LE(18) !== branchPage || depth > maxDepth)
      throw new PageError(`page ${number} is not a branch page`);
    for (let at = 0; at < page.readUInt16LE(20) >> 1; at++)
      yield* below(readChild(page, nodeOf(page, at)), depth - 1);
  }
  yield meta.main.root;
  for (const { tree } of bucketsOf(read(meta.main.root))) yield* below(tree.root, tree.depth);
}

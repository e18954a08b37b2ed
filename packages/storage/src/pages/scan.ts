// Reads and verifies a whole store file with plain reads. LMDB trusts its file and crashes on a damaged one, so this
// comes before LMDB maps it. Nobody may write to the file meanwhile.

import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { coverageMark } from '@quorate/base';
import { currentStoreFormat, StoreDamageError, type StoreFormat } from '../backend/store-format.ts';
import { type CheckerOptions, PageChecker, type RecordVisitor } from './checker.ts';
import { PageError } from './errors.ts';
import { type Meta, metaBytes, readMeta } from './format.ts';
import { DATA_PAGE, FreeListChecker, FreePageInUseError } from './free-list.ts';
import { pieceBytes } from './limits.ts';
import { findLostWrite } from './lost-writes.ts';
import { PagePacker, type PinnedState, readNewestMeta } from './packer.ts';

export interface StoreScan {
  readonly format: StoreFormat;
  /** The size of the pages that hold data; 0 for a store that was never written to. */
  readonly bytesInUse: number;
  /** Why LMDB must not write to the file although every record is intact. Rewriting the store repairs it. */
  readonly freeListDamage: string | undefined;
}

/** `onMismatch` is also told of a page that may be outdated, whose records are visited all the same. */
export type ScanOptions = Pick<CheckerOptions, 'onMismatch'>;

const emptyStore: StoreScan = { format: currentStoreFormat, bytesInUse: 0, freeListDamage: undefined };

/** Whether a file starts like a store file, as opposed to a bbolt snapshot. */
export function isStoreFile(path: string): boolean {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return false;
  const start = Buffer.alloc(metaBytes);
  const file = openSync(path, 'r');
  try {
    readSync(file, start, 0, metaBytes, 0);
    return readMeta(start) !== undefined;
  } finally {
    closeSync(file);
  }
}

/**
 * Visits every record in order, letting the event loop run in between. A missing or empty file has no records.
 * @throws StoreDamageError, StoreFormatError (rejects)
 */
export async function scanStoreFile(
  path: string,
  visit: RecordVisitor,
  options: ScanOptions = {},
): Promise<StoreScan> {
  const steps = scanSteps(path, visit, options);
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    coverageMark('real member: a scan of the store continues in a later turn');
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Returns if LMDB may open the file. @throws StoreDamageError, StoreFormatError */
export function checkStoreFile(path: string): void {
  const steps = scanSteps(path, () => {}, {});
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  const { freeListDamage } = step.value;
  if (freeListDamage !== undefined) throw new StoreDamageError(path, freeListDamage);
}

/**
 * Checks the page headers of a state that a reader holds, while others may write. LMDB aborts the process when its
 * cursor meets a zeroed page, and the kernel does when the file is truncated, so this comes before a pass over everything.
 * Each step yields the packer's `slackPages`.
 * @throws StoreDamageError
 */
export function* checkPinnedPages(
  path: string,
  file: number,
  state: () => PinnedState,
): Generator<number, void, void> {
  try {
    const memory = Buffer.allocUnsafeSlow(pieceBytes);
    const packer = new PagePacker(file, state(), { makePiece: () => memory, isCheckOnly: true });
    while (packer.next() !== undefined) yield packer.slackPages;
  } catch (error) {
    throw isDamage(error) ? new StoreDamageError(path, error.message) : error;
  }
}

function* scanSteps(
  path: string,
  visit: RecordVisitor,
  options: ScanOptions,
): Generator<void, StoreScan, void> {
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) === 0) return emptyStore;
  const file = openSync(path, 'r');
  try {
    const meta = readNewestMeta(file);
    if (meta.transaction === 0 && meta.main.root === -1) return emptyStore;
    const used = new Uint8Array(Math.floor(fstatSync(file).size / meta.pageBytes));
    const inherited = new Uint8Array(used.length);
    const memory = Buffer.allocUnsafeSlow(pieceBytes);
    const packer = new PagePacker(file, meta, {
      makePiece: () => memory,
      isCheckOnly: true,
      onUsed: (first, pages, transaction = meta.transaction) => {
        // Checksums cannot detect a page that two buckets share, because they do not cover the bucket's name.
        if (used[first] === DATA_PAGE) throw new PageError(`page ${first} is used twice`);
        used.fill(DATA_PAGE, first, first + pages);
        if (transaction < meta.transaction) inherited[first] = 1;
      },
    });
    const checker = new PageChecker(visit, { ...options, name: path });
    for (let piece = packer.next(); piece !== undefined; piece = packer.next()) {
      checker.take(piece);
      yield;
    }
    checker.finish();
    expectNoLostWrite(file, meta, inherited, options);
    return {
      format: checker.format,
      bytesInUse: packer.sizeBytes,
      freeListDamage: freeListDamage(file, meta, used, options),
    };
  } catch (error) {
    throw isDamage(error) ? new StoreDamageError(path, error.message) : error;
  } finally {
    closeSync(file);
  }
}

function expectNoLostWrite(
  file: number,
  meta: Meta,
  inherited: Uint8Array,
  { onMismatch }: ScanOptions,
): void {
  let page: number | undefined;
  try {
    page = findLostWrite(file, meta, inherited);
  } catch (error) {
    // The store does not need its previous commit.
    if (!isDamage(error)) throw error;
  }
  if (page === undefined) return;
  const text = `page ${page} is outdated, because the disk has lost a write of the last commit`;
  if (onMismatch === undefined) throw new PageError(text);
  onMismatch(text);
}

function freeListDamage(
  file: number,
  meta: Meta,
  used: Uint8Array,
  { onMismatch }: ScanOptions,
): string | undefined {
  try {
    new FreeListChecker(file, meta, used).check();
    return undefined;
  } catch (error) {
    if (!isDamage(error)) throw error;
    if (error instanceof FreePageInUseError) {
      if (onMismatch === undefined) throw error;
      onMismatch(error.message);
      return undefined;
    }
    return `its list of free pages is invalid (${error.message}), which "etcdutl convert" or the next start repairs without loss`;
  }
}

/** Buffer's own bounds checks find offsets that point outside a page; an unreadable sector is damage too. */
export function isDamage(error: unknown): error is Error {
  const { code, syscall } = error as NodeJS.ErrnoException;
  return (
    error instanceof PageError ||
    code === 'ERR_OUT_OF_RANGE' ||
    code === 'ERR_BUFFER_OUT_OF_BOUNDS' ||
    (code === 'EIO' && syscall === 'read')
  );
}

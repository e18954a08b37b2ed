// Bounds of stores that are read and written page by page.
import { tunable } from '@quorate/base';

/** Pages are passed between components in pieces of this many bytes, a multiple of any page size. */
export let pieceBytes = 512 * 1024;
/** The attempts to pin a state of the store. An attempt fails if a commit interrupts it. */
export const maxPinTries = 100;
/** Levels of a tree. LMDB's own bound. */
export const maxDepth = 32;
/** An incoming store is synced each time this many bytes have arrived. */
export let syncEveryBytes = 32 * 2 ** 20;
/** The number of consecutive pages that are read at once. */
export let pagesAhead = 16;
/** A run of records ends with the leaf that takes it to this size. */
export let entryRunBytes = 64 * 1024;
/** A read of a page that takes this long has probably come from the disk. */
export let uncachedReadMs = 0.05;
/** A pass over a store that is not cached reads the file in extents of this size, */
export let extentBytes = 4 * 2 ** 20;
/** if it needs at least this share of the file's pages, */
export const minPassShare = 1 / 16;
/** and the file takes at most this share of the memory. */
export const maxCachedMemoryShare = 3 / 4;
/** A fetch of several records reads this much around each missing page, as a fault in the memory map would. */
export let fetchAroundBytes = 128 * 1024;
/** How often a fetch starts again from the root because commits have reused its pages. */
export const maxFetchRestarts = 16;

tunable({ pieceBytes }, (value) => (pieceBytes = value));
tunable({ syncEveryBytes }, (value) => (syncEveryBytes = value));
tunable({ pagesAhead }, (value) => (pagesAhead = value));
tunable({ entryRunBytes }, (value) => (entryRunBytes = value));
tunable({ uncachedReadMs }, (value) => (uncachedReadMs = value));
tunable({ extentBytes }, (value) => (extentBytes = value));
tunable({ fetchAroundBytes }, (value) => (fetchAroundBytes = value));

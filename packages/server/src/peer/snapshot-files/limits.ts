// Limits for store snapshots.
import { tunable } from '@quorate/base';

/** Pieces of a file (512 KiB each) that a worker prefetches for the reader. */
export let PIECES_AHEAD = 4;
/** Maximum attempts to pin the store consistently with the v2 store. A concurrent commit can invalidate an attempt. */
export const MAX_PIN_TRIES = 50;
/** Nodes of the v2 tree that are encoded before yielding to the event loop. */
export let V2_NODES_PER_SLICE = 2_000;
/** Bytes per read from a view of an in-memory backend, which uses no worker. */
export const VIEW_PORTION_BYTES = 256 * 1024;
/** Records between progress reports of an import. */
export const BUILD_PROGRESS_RECORDS = 500_000;
/** A worker's objects are short-lived, so a small young generation keeps its memory usage low. */
export const WORKER_LIMITS = { maxYoungGenerationSizeMb: 8 } as const;
/** Size of the CRC-32 that follows the pages of a store in a transfer. */
export const SUM_BYTES = 4;
/** Watermarks for pieces in flight to the intake worker: the sender pauses at the first and resumes at the second. */
export let PIECES_TAKEN_IN = 8;
export let PIECES_RESUME = 4;

tunable({ PIECES_AHEAD }, (value) => (PIECES_AHEAD = value));
tunable({ V2_NODES_PER_SLICE }, (value) => (V2_NODES_PER_SLICE = value));
tunable({ PIECES_TAKEN_IN }, (value) => (PIECES_TAKEN_IN = value));
tunable({ PIECES_RESUME }, (value) => (PIECES_RESUME = value));

// Sizes and bounds of snapshot files.
import { tunable } from '@quorate/base';

/** An asynchronous save checksums and writes this much at a time, so that it does not block the event loop for long. */
export let SNAP_CHUNK_BYTES = 1024 * 1024;
/** `purge` always keeps at least this many of the newest snapshot files. */
export const MIN_SNAPSHOTS_KEPT = 1;
/** The largest snapshot file that is read. The file holds the v2 tree and the configuration, not the v3 store. */
export const MAX_SNAP_FILE_BYTES = 4 * 1024 * 1024 * 1024;

tunable({ SNAP_CHUNK_BYTES }, (value) => (SNAP_CHUNK_BYTES = value));

// Limits of scheduled backups.
import { tunable } from '@quorate/base';

/** A failed backup is retried after this long, or after the interval if that is shorter. */
export const RETRY_MS = 60_000;
/** Longer waits are split, because Node.js timers overflow at 24.8 days. */
export const MAX_TIMER_MS = 2 ** 30;
/** Space left free on a disk that also holds the member's data: room for two WAL segments. */
export const SHARED_DISK_SPARE_BYTES = 128_000_000;
export let WRITE_BYTES = 512 * 1024;
/** The file is flushed this often, so that one large flush does not delay the WAL's. */
export let SYNC_BYTES = 8 * 2 ** 20;

tunable({ WRITE_BYTES }, (value) => (WRITE_BYTES = value));
tunable({ SYNC_BYTES }, (value) => (SYNC_BYTES = value));

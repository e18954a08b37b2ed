// Bounds of building a store from a file.
import { tunable } from '@quorate/base';

/** A transaction of a build is committed when it has taken in so many bytes, */
export let BUILD_TRANSACTION_BYTES = 8 * 2 ** 20;
/** or so many records. */
export let BUILD_TRANSACTION_RECORDS = 50_000;
/** At most this many names of unknown buckets are reported. */
export const MAX_FOREIGN_BUCKETS_TOLD = 16;

tunable({ BUILD_TRANSACTION_BYTES }, (value) => (BUILD_TRANSACTION_BYTES = value));
tunable({ BUILD_TRANSACTION_RECORDS }, (value) => (BUILD_TRANSACTION_RECORDS = value));

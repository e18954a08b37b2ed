/** A larger object is not a witness record, and is not read whole. */
export const MAX_WITNESS_OBJECT_BYTES = 4096;
/** A call to a bucket is aborted after this long, so that abandoned calls do not pile up. */
export const S3_WITNESS_DEADLINE_MS = 10_000;
/** How often a read of a directory starts over because a write has replaced the version that it found. */
export const DIRECTORY_READ_ATTEMPTS = 5;

// Sizes and bounds of the log.
import { assert, tunable } from '@quorate/base';

/** The size at which etcd starts a new segment, and which it preallocates. */
export let SEGMENT_BYTES = 64_000_000;
/** Smallest unit that a disk writes whole; a torn write shows as a sector of zeros. */
export const SECTOR_BYTES = 512;
/** Length field in front of every record. */
export const FRAME_HEADER_BYTES = 8;
/** Records are padded to a multiple of this, so that a length field never straddles a sector. */
export const FRAME_ALIGNMENT_BYTES = 8;
/** The padding after `bytes` bytes, up to the next frame. */
export const paddingAfter = (bytes: number): number => -bytes & (FRAME_ALIGNMENT_BYTES - 1);
/** The longest record that is written or accepted. etcd's request size limit is far lower. */
export const MAX_RECORD_BYTES = 512 * 1024 * 1024;
/** An encode buffer that has grown beyond this is dropped after its write. */
export let WRITE_BUFFER_BYTES = 8 * 1024 * 1024;
/** First size of the encode buffer. */
export let INITIAL_WRITE_BUFFER_BYTES = 256 * 1024;
/** The size of each read from the disk. */
export let READ_CHUNK_BYTES = 1024 * 1024;
/** Zeros written synchronously at the start of a segment that could not be prepared ahead of time. */
export let INITIAL_ZERO_BYTES = 4 * 1024 * 1024;
/** Zeros written at a time. Linux caches each write as one folio, and ext4 walks all of it for every later append and sync. */
export const ZERO_CHUNK_BYTES = 256 * 1024;
/** Zeros synced at a time when a segment is prepared. A larger flush delays the WAL's own fsync. */
export let ZERO_SYNC_BYTES = 4 * ZERO_CHUNK_BYTES;
/** The next segment is prepared when the current one is this full. */
export const PREPARE_AT_FRACTION = 0.5;
/** With saves of this average size, writing zeros first costs more than the metadata updates that it avoids. */
export let LARGE_SAVE_BYTES = 128 * 1024;
/** Weight of the newest save in that average. */
export const SAVE_AVERAGE_WEIGHT = 1 / 16;
/**
 * Optional files are written only if the disk has room for this many segments, because even a briefly full disk is
 * fatal.
 */
export const SPARE_ROOM_SEGMENTS = 2;
/** A sync longer than this is worth a warning (etcd's figure). */
export const SLOW_SYNC_MS = 1000;
/** `purge` always keeps at least this many segments: the current one and the previous one. */
export const MIN_SEGMENTS_KEPT = 2;

assert(SECTOR_BYTES % FRAME_ALIGNMENT_BYTES === 0, 'a length field must not straddle sectors');
assert(WRITE_BUFFER_BYTES < MAX_RECORD_BYTES && MAX_RECORD_BYTES < 2 ** 31, 'records fit a buffer');

tunable({ SEGMENT_BYTES }, (value) => (SEGMENT_BYTES = value));
tunable({ WRITE_BUFFER_BYTES }, (value) => (WRITE_BUFFER_BYTES = value));
tunable({ INITIAL_WRITE_BUFFER_BYTES }, (value) => (INITIAL_WRITE_BUFFER_BYTES = value));
tunable({ READ_CHUNK_BYTES }, (value) => (READ_CHUNK_BYTES = value));
tunable({ INITIAL_ZERO_BYTES }, (value) => (INITIAL_ZERO_BYTES = value));
tunable({ ZERO_SYNC_BYTES }, (value) => (ZERO_SYNC_BYTES = value));
tunable({ LARGE_SAVE_BYTES }, (value) => (LARGE_SAVE_BYTES = value));

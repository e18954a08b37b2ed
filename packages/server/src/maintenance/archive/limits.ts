// Limits of the archive. DESIGN.md explains its terms: a span has base snapshots, log objects and a head file.
import { assert, tunable } from '@quorate/base';

const MIB = 2 ** 20;

/** How often the uploader checks its buffer. */
export const TICK_MS = 250;
/** The uploading member collects entries for this long, unless they fill an object. */
export const UPLOAD_DELAY_MS = 1000;
/** Another member checks the archive when an entry is this old, and takes over after `TAKEOVER_MS` without progress. */
export const CHECK_DELAY_MS = 2000;
export const TAKEOVER_MS = 3000;
/** How often an uploading follower checks whether another member has begun a newer archive span for the same log. */
export const RESCAN_MS = 15_000;
export const RETRY_MS = 1000;
/** A member that stops waits this long for its last upload. */
export const FINAL_UPLOAD_MS = 3000;

/** Entries that are kept for upload. When older ones are lost, a new span begins. */
export const BUFFER_BYTES = 64 * MIB;
export const SEGMENT_BYTES = 256 * 1024;
/** The size of a full log object or base part. A single entry may exceed it. */
export let OBJECT_BYTES = 4 * MIB;
/** How many freed segments of the upload buffer are kept for reuse. */
export let SPARE_SEGMENTS = (2 * OBJECT_BYTES) / SEGMENT_BYTES;
/** The ages of pending entries are tracked in at most this many groups. */
export let MAX_AGE_GROUPS = 1000;

/** A new base is due after this share of the retention, but at least every `MAX_BASE_INTERVAL_MS`. */
export const BASES_PER_RETENTION = 4;
export const MAX_BASE_INTERVAL_MS = 6 * 3_600_000;
/** A base is also due when the log after the last base is larger than both that base and this size. */
export let MIN_LOG_BYTES_PER_BASE = 256 * MIB;
/** Another member's unfinished base is kept this long after the retention, unless a later base is complete. */
export const ABANDONED_BASE_MS = 24 * 3_600_000;
export const MAX_UPKEEP_INTERVAL_MS = 3_600_000;
export const MAX_UPKEEP_RETRY_MS = 600_000;
/** A head file gets a new name after this many writes. Versioned buckets allow 1000 versions of an object, or more. */
export let MAX_HEAD_WRITES = 100;
/** The interval of archive checks grows with the number of listed names. On members that do not upload, it grows faster. */
export const MIN_INSPECTION_INTERVAL_MS = 30_000;
export const MAX_INSPECTION_INTERVAL_MS = 900_000;
export const INSPECTION_MS_PER_OBJECT = 3;
export const STANDBY_INSPECTION_FACTOR = 4;
/** Another cluster counts as using the archive for this long after its last upload. */
export const OTHER_CLUSTER_MS = 3_600_000;
/** A larger step of a clock, or difference between clocks, counts as a wrong clock. */
export const CLOCK_TOLERANCE_MS = 60_000;

/** Objects that a restore downloads ahead. */
export let READ_AHEAD_OBJECTS = 8;
/** Attempts of one request. The pause between them doubles from `S3_RETRY_MS` to `S3_MAX_RETRY_MS`. */
export const S3_ATTEMPTS = 4;
export const S3_RETRY_MS = 100;
export const S3_MAX_RETRY_MS = 10_000;
/** A restore repeats a failing request for this long. */
export const RESTORE_RETRY_MS = 15 * 60_000;
/** An attempt fails when nothing was sent or received for this long. */
export const S3_STALL_MS = 30_000;
/** The largest body that is read of a response that is neither an object nor a listing, such as an error. */
export const MAX_S3_MESSAGE_BYTES = 64 * 1024;
/** A page of 1000 names takes less than 1 MiB. Some servers send longer pages. */
export const MAX_S3_LISTING_BYTES = 16 * MIB;
/** A versioned bucket may send an empty page for every 1000 deleted objects, and a year of steady writes deletes 25 million. */
export const MAX_EMPTY_LISTING_PAGES = 50_000;
export const MAX_HEAD_BYTES = MIB;
/** No release has written a larger object: the largest WAL record of 512 MiB, after the other entries of a full log object. */
export const MAX_S3_OBJECT_BYTES = 528 * MIB;
/** The timeout of a request to a container's credentials endpoint or the instance metadata service. */
export const CREDENTIAL_REQUEST_MS = 2000;
/** Temporary credentials are renewed this long before they expire, and others this often. */
export const CREDENTIAL_RENEWAL_MS = 300_000;
export const S3_PARALLEL_DELETES = 8;
/** Larger pages of a directory survive garbage collections, so that a long listing enlarges the young generation by 40 MiB. */
export let LIST_PAGE_NAMES = 100;
/** No log object has more entries, since a record takes over 20 bytes. */
export const MAX_OBJECT_ENTRIES = Math.ceil((OBJECT_BYTES + SEGMENT_BYTES) / 20);
/** A member's routine listings skip the log objects up to this many entries before the newest base. */
export let LOOKBACK_ENTRIES = 1000;
/**
 * The most runs of consecutive log objects that a command, or a member, keeps in memory.
 * One pass over a directory covers four times as many objects.
 */
export let MAX_LOG_RUNS = 2 ** 17;
export let MAX_MEMBER_LOG_RUNS = 2 ** 14;
/** A replay lists this many log objects ahead. */
export let LOG_WINDOW_OBJECTS = 40_000;
/** Names of other formats that a listing keeps as examples. */
export const MAX_UNKNOWN_NAMES = 5;
/** A directory archive leaves this much free, which is room for two WAL segments if the disk is shared. */
export const SPARE_DISK_BYTES = 128_000_000;
/** A temporary file of this age was left by a crash. */
export const ABANDONED_FILE_MS = 3_600_000;

assert(
  UPLOAD_DELAY_MS < CHECK_DELAY_MS && CHECK_DELAY_MS < TAKEOVER_MS,
  'an uploader acts before the others',
);
assert(SEGMENT_BYTES < OBJECT_BYTES && 4 * OBJECT_BYTES <= BUFFER_BYTES, 'the buffer holds several objects');

/** A chunk of a sorted list of runs is split beyond this length. */
export let CHUNK_RUNS = 256;

tunable({ OBJECT_BYTES }, (value) => (OBJECT_BYTES = value));
tunable({ SPARE_SEGMENTS }, (value) => (SPARE_SEGMENTS = value));
tunable({ MAX_AGE_GROUPS }, (value) => (MAX_AGE_GROUPS = value));
tunable({ MIN_LOG_BYTES_PER_BASE }, (value) => (MIN_LOG_BYTES_PER_BASE = value));
tunable({ MAX_HEAD_WRITES }, (value) => (MAX_HEAD_WRITES = value));
tunable({ READ_AHEAD_OBJECTS }, (value) => (READ_AHEAD_OBJECTS = value));
tunable({ LIST_PAGE_NAMES }, (value) => (LIST_PAGE_NAMES = value));
tunable({ LOOKBACK_ENTRIES }, (value) => (LOOKBACK_ENTRIES = value));
tunable({ LOG_WINDOW_OBJECTS }, (value) => (LOG_WINDOW_OBJECTS = value));
tunable({ CHUNK_RUNS }, (value) => (CHUNK_RUNS = value));
tunable({ MAX_LOG_RUNS }, (value) => (MAX_LOG_RUNS = value));
tunable({ MAX_MEMBER_LOG_RUNS }, (value) => (MAX_MEMBER_LOG_RUNS = value));

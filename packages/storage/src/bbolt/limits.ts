// Sizes and bounds of bbolt files.
import { assert, tunable } from '@quorate/base';

/**
 * The page size of written files, which etcd uses on every platform with 4 KiB pages. The reader accepts the range that follows.
 */
export const PAGE_BYTES = 4096;
/** Page sizes accepted in a file read. */
export const MIN_PAGE_BYTES = 1024;
export const MAX_PAGE_BYTES = 65_536;
/** bbolt's own limits. */
export const MAX_KEY_BYTES = 32_768;
export const MAX_VALUE_BYTES = 2 ** 31 - 2;
/** A page counts its elements in 16 bits, and the highest value has a special meaning in a freelist. */
export const MAX_PAGE_ELEMENTS = 0xfffe;
/** A bucket is kept inside its parent's page up to this fraction of a page. */
export const INLINE_FRACTION = 4;
/** A leaf grows into overflow pages until at most this share of it is padding. */
export const MAX_LEAF_PADDING = 1 / 8;
/** The minimum number of children of a branch page, which bbolt's rebalancing relies on. */
export const MIN_BRANCH_CHILDREN = 2;
/** A deeper tree is damaged: even with two children per page, it would have more pages than a file can hold. */
export const MAX_DEPTH = 48;
/** Buckets within buckets; etcd nests none. */
export const MAX_BUCKET_NESTING = 16;
/** The largest page, including its overflow, that the reader accepts: the largest value and its key. */
export const MAX_PAGE_RUN_BYTES = 2 ** 31;
/** Output is emitted in chunks of this size, or of the size of a longer page run. */
export let OUTPUT_CHUNK_BYTES = 512 * 1024;
/** The number of branch pages that a reader caches. Pages with overflow are not cached. */
export let PAGE_CACHE_PAGES = 256;
/** The most that a reader reads ahead. */
export let READ_AHEAD_BYTES = 64 * 1024;
/** The size of each read when a whole file is hashed. */
export let HASH_CHUNK_BYTES = 1024 * 1024;

assert(OUTPUT_CHUNK_BYTES % PAGE_BYTES === 0, 'a piece is so many pages');
assert(MIN_PAGE_BYTES <= PAGE_BYTES && PAGE_BYTES <= MAX_PAGE_BYTES, 'what is written can be read');

tunable({ OUTPUT_CHUNK_BYTES }, (value) => (OUTPUT_CHUNK_BYTES = value));
tunable({ PAGE_CACHE_PAGES }, (value) => (PAGE_CACHE_PAGES = value));
tunable({ READ_AHEAD_BYTES }, (value) => (READ_AHEAD_BYTES = value));
tunable({ HASH_CHUNK_BYTES }, (value) => (HASH_CHUNK_BYTES = value));

// Limits and defaults of authentication.
import { tunable } from '@quorate/base';
import { memoryShare, RAM_BYTES } from '../../contracts/memory.ts';

/** bbolt's key limit: a longer user or role name would crash a Go member. */
export const MAX_NAME_BYTES = 32_768;

/** The limit for all encoded users and roles plus one user's key ranges. Installing a snapshot holds them twice. */
export const MAX_AUTH_BYTES = RAM_BYTES / 3;
/** For each of the caches: decoded users, decoded roles, and users' key ranges. */
export let AUTH_CACHE_BYTES = memoryShare(1 / 128);
/** The budget for cached key ranges that are kept packed, outside the heap. */
export let CACHED_RANGES_BYTES = RAM_BYTES / 32;
/**
 * The size limit of one user's key ranges. Their offsets have 32 bits, and this leaves a margin for the grants that are in
 * flight.
 */
export const MAX_RANGES_BYTES = 2 ** 31;

/** Estimates of the heap that a record takes while it is encoded and once decoded, and that a user's key ranges take. */
export const ENCODED_RECORD_BYTES = 120;
export const DECODED_RECORD_BYTES = 700;
export const GRANTS_BYTES = 900;
/** The heap that each role name or permission of a decoded record takes, including the copies of its list that a change makes. */
export const DECODED_ITEM_BYTES = { roleName: 56, key: 184, range: 280 } as const;
/** Bytes per permission in a user's key ranges, excluding its keys: off the heap, on the heap during sorting, and as strings. */
export const RANGE_BYTES = 32;
export const SORTED_RANGE_BYTES = 16;
export const UNPACKED_RANGE_BYTES = 112;

/** bcrypt ignores everything after this many bytes. */
export const MAX_PASSWORD_BYTES = 72;
export const MIN_BCRYPT_COST = 4;
export const DEFAULT_BCRYPT_COST = 10;
export const MAX_BCRYPT_COST = 31;

/** bcrypt shares libuv's four threads with the WAL's fsync, which must always find a free one. */
export const MAX_RUNNING_HASHES = 2;
/** Password checks that may wait for a thread. */
export let MAX_WAITING_HASHES = 1024;
/** User names of the logins in progress, in characters. Names up to `USUAL_NAME_LENGTH` are not counted. */
export const MAX_PENDING_NAME_LENGTH = 4 * 1024 * 1024;
export const USUAL_NAME_LENGTH = 128;
/** The maximum attempts of a login or a read index that is interrupted by leader changes. */
export const MAX_ELECTION_ATTEMPTS = 5;

export const DEFAULT_TOKEN_TTL_MS = 300_000;
/** Simple tokens per member. Past it the least recently used is dropped, and its client logs in again. */
export let MAX_SIMPLE_TOKENS = 200_000;

/** JWTs whose signature need not be verified again. */
export let MAX_CACHED_JWTS = 10_000;
/** Distinct JWTs that may wait for signature verification. */
export const MAX_PENDING_JWTS = 1024;
/** While tokens are in use, the key files are read again this often. */
export const JWT_KEY_RELOAD_MS = 1000;

/** Keys of at least this length are compared with `Buffer.compare`. For shorter ones, a loop is faster than the call. */
export let LONG_PERMISSION_KEY_BYTES = 64;
/** A record up to this length is a latin-1 string, which then takes less of the heap than the header of a buffer. */
export let MAX_STRING_RECORD_BYTES = 160;
/** A record shorter than this is decoded again to measure it; the size of a longer one is cached. */
export let MIN_MEASURED_BYTES = 4096;
/** Verified v2 credentials kept in memory. The oldest are verified again. */
export let MAX_CACHED_LOGINS = 10_000;
/** Parsed v2 users, and parsed v2 roles, kept in memory. A full cache is emptied. */
export let MAX_CACHED_RECORDS = 10_000;
/** The same limit for the total length of their JSON. The cache outlives deleted records, which the v2 quota no longer counts. */
export let MAX_CACHED_CHARACTERS = 4 * 2 ** 20;

tunable({ AUTH_CACHE_BYTES }, (value) => (AUTH_CACHE_BYTES = value));
tunable({ CACHED_RANGES_BYTES }, (value) => (CACHED_RANGES_BYTES = value));
tunable({ MAX_WAITING_HASHES }, (value) => (MAX_WAITING_HASHES = value));
tunable({ MAX_SIMPLE_TOKENS }, (value) => (MAX_SIMPLE_TOKENS = value));
tunable({ MAX_CACHED_JWTS }, (value) => (MAX_CACHED_JWTS = value));
tunable({ LONG_PERMISSION_KEY_BYTES }, (value) => (LONG_PERMISSION_KEY_BYTES = value));
tunable({ MAX_STRING_RECORD_BYTES }, (value) => (MAX_STRING_RECORD_BYTES = value));
tunable({ MIN_MEASURED_BYTES }, (value) => (MIN_MEASURED_BYTES = value));
tunable({ MAX_CACHED_LOGINS }, (value) => (MAX_CACHED_LOGINS = value));
tunable({ MAX_CACHED_RECORDS }, (value) => (MAX_CACHED_RECORDS = value));
tunable({ MAX_CACHED_CHARACTERS }, (value) => (MAX_CACHED_CHARACTERS = value));

// The limits and intervals of the lessor.
import { assert, tunable } from '@quorate/base';
import { RAM_BYTES } from '../../contracts/memory.ts';

/** The most memory that a lease without keys takes. */
export const LEASE_BYTES = 64;
/** Leases may take a quarter of the memory. Installing a snapshot doubles that for a while, and responses may take the other half. */
export const MAX_LEASES = Math.floor(RAM_BYTES / 4 / LEASE_BYTES);

/** Longest TTL that can be granted, seconds. */
export const MAX_LEASE_TTL_SECONDS = 9_000_000_000;

/** The interval between checks for expired leases and due checkpoints. */
export const LEASE_TICK_MS = 500;

/** Expired leases revoked together. The next batch follows as soon as this one is applied. */
export let LEASE_REVOKES_PER_BATCH = 500;

/** After a promotion at most this many leases fall due in one second. */
export let LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION = 10_000;

/** The most distinct seconds for which `ExpirySpread` counts the leases that fall due. */
export const MAX_COUNTED_SECONDS = 30_000;

/** Leases in one step of a list. */
export let LEASES_LISTED_PER_STEP = 1000;

/** Keys in one step of a list of a lease's keys. A shorter list takes a single step. */
export let KEYS_LISTED_PER_STEP = 256;

/** A lease with this many keys remembers the permission checks that they have passed. */
export let MIN_KEYS_TO_REMEMBER_CHECKS = 128;

/** Leases that are queued in one turn after a promotion: there may be millions. */
export let LEASES_QUEUED_PER_TURN = 2000;

/** An expired lease that has not been revoked after this time is reported again. */
export const LEASE_REVOKE_RETRY_MS = 3000;

/** Leases with a longer TTL are checkpointed at this interval. */
export const LEASE_CHECKPOINT_INTERVAL_MS = 5 * 60 * 1000;
/** A lease that was not renewed since the last leader change is checkpointed this often per TTL, at most once a second. */
export const INHERITED_CHECKPOINTS_PER_TTL = 8;
/** A new leader checkpoints up to this many leases at once; with more, it first gives their clients time to renew. */
export let MAX_EAGER_CHECKPOINTS = 1000;
/** A longer gap between two lease ticks is a pause of the process, and does not count against leases. */
export const MAX_COUNTDOWN_STEP_MS = 1000;
/** After such a pause, leases that came due during it can be renewed for as long as it lasted, up to this time. */
export const MAX_PAUSE_GRACE_MS = 2000;
/** Leases in one checkpoint entry. */
export let LEASE_CHECKPOINTS_PER_ENTRY = 1000;
/** Checkpoint entries per tick. */
export let LEASE_CHECKPOINT_ENTRIES_PER_TICK = 10;

/** Renewals that may wait for one lease to be revoked or reset. */
export const LEASE_WAITERS_PER_LEASE = 1024;

assert(MAX_COUNTDOWN_STEP_MS > LEASE_TICK_MS, 'a regular tick is no pause');

/** Keys of at least this length are compared with `Buffer.compare`. For shorter ones, a loop is faster than the call. */
export let LONG_LISTED_KEY_BYTES = 128;

tunable({ LEASE_REVOKES_PER_BATCH }, (value) => (LEASE_REVOKES_PER_BATCH = value));
tunable(
  { LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION },
  (value) => (LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION = value),
);
tunable({ LEASES_LISTED_PER_STEP }, (value) => (LEASES_LISTED_PER_STEP = value));
tunable({ KEYS_LISTED_PER_STEP }, (value) => (KEYS_LISTED_PER_STEP = value));
tunable({ MIN_KEYS_TO_REMEMBER_CHECKS }, (value) => (MIN_KEYS_TO_REMEMBER_CHECKS = value));
tunable({ LEASES_QUEUED_PER_TURN }, (value) => (LEASES_QUEUED_PER_TURN = value));
tunable({ MAX_EAGER_CHECKPOINTS }, (value) => (MAX_EAGER_CHECKPOINTS = value));
tunable({ LEASE_CHECKPOINTS_PER_ENTRY }, (value) => (LEASE_CHECKPOINTS_PER_ENTRY = value));
tunable({ LEASE_CHECKPOINT_ENTRIES_PER_TICK }, (value) => (LEASE_CHECKPOINT_ENTRIES_PER_TICK = value));
tunable({ LONG_LISTED_KEY_BYTES }, (value) => (LONG_LISTED_KEY_BYTES = value));

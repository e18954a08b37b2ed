// Bounds of the comparison of hashes between members. Times in milliseconds.

/** The interval at which a member whose data is in doubt compares itself with the others. */
export const QUARANTINE_INTERVAL_MS = 1000;
/** Resyncs per process; if they do not help, the fault is elsewhere. */
export const MAX_RESYNCS = 3;
/** Rounds over all sources before a member continues with its existing store, and the pause between rounds. */
export const RESYNC_ROUNDS = 5;
export const RESYNC_PAUSE_MS = 2000;
/** A damaged member that cannot raise its alarm, for lack of a quorum, resyncs after this many attempts. */
export const DAMAGE_ALARM_TRIES = 5;
/** The minimum pause between comparisons with the Go members, and how long one of them may lag without making progress. */
export const GO_COMPARISON_MS = 60_000;
/** Hashing reads the whole store, so the pause is at least this multiple of the time that it took. */
export const GO_COMPARISON_PAUSE_FACTOR = 30;
/** The pause before the first comparison, and before the one that confirms a difference. */
export const GO_RECHECK_MS = 5000;

// Bounds of the comparison of hashes between members. Times in milliseconds.

/** A member whose data is in doubt compares itself with the others so often. */
export const QUARANTINE_INTERVAL_MS = 1000;
/** Times that a process fetches its store anew; if that does not help, the trouble is elsewhere. */
export const MAX_REFILLS = 3;
/** Rounds over all sources before a member goes on with the store that it has, and the pause between them. */
export const REFILL_ROUNDS = 5;
export const REFILL_PAUSE_MS = 2000;
/** A damaged member that cannot raise its alarm, for lack of a quorum, resyncs after this many attempts. */
export const DAMAGE_ALARM_TRIES = 5;

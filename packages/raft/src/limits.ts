// Bounds on memory and on the size of messages.
import type { Entry } from '@quorate/proto';

const MIB = 1 << 20;

/** A single entry or proposal may exceed any of the byte limits, so that it cannot block the log. */
export const DEFAULT_LIMITS = {
  appendBytes: MIB,
  /** Unacknowledged appends to one follower. */
  windowAppends: 512,
  windowBytes: 32 * MIB,
  /** The total size of the committed entries that one turn delivers to the state machine. */
  applyBytes: 64 * MIB,
  /** A leader refuses proposals while this much of their payload is uncommitted. */
  backlogBytes: 1024 * MIB,
  waitingReads: 65_536,
};

export type Limits = Readonly<typeof DEFAULT_LIMITS>;

/** A write that has taken this many election timeouts is hung, and no longer just slow. */
export const HUNG_WRITE_TIMEOUTS = 5;

/** A member's lag is judged by this many samples, none older than this many election timeouts. */
export const LAG_SAMPLES = 16;
export const LAG_MEMORY_TIMEOUTS = 20;
/** A lag is steady if this many consecutive samples show it. */
export const STEADY_LAG_SAMPLES = 3;
/** The length of an outage says nothing about a member's speed, so a sample counts for at most this many election timeouts. */
export const MAX_LAG_SAMPLE_TIMEOUTS = 2;

/** Terms and indexes from the network are below this, so that arithmetic on them is exact. */
export const NUMBER_LIMIT = 2 ** 52;

/** An upper bound on what the encoding adds to an entry's payload. */
const ENTRY_OVERHEAD_BYTES = 32;

export function entryBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}

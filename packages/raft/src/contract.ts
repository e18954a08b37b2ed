// What the core and its caller exchange. Entries and messages are shared, so neither side may modify them.
import type { Random } from '@quorate/base';
import type { Entry, HardState, RaftMessage, RaftSnapshot, SnapshotMetadata } from '@quorate/proto';
import type { Limits } from './limits.ts';

export interface Position {
  readonly index: number;
  readonly term: number;
}

/** The stored state from which a core starts. All of it must be durable. */
export interface Stored {
  readonly hardState: HardState;
  /** Where the state machine starts. Without a snapshot, it has index 0 and no members. */
  readonly snapshot: SnapshotMetadata;
  /** The entries after the snapshot. */
  readonly entries: readonly Entry[];
}

export interface Options {
  readonly id: bigint;
  readonly stored: Stored;
  /** The caller's monotonic time at startup. */
  readonly nowMs: number;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
  /** Under steady load, a new commit index is held back this long, so that it can be sent with the next entries. Default: 0. */
  readonly commitDelayMs?: number;
  readonly preVote: boolean;
  readonly random: Pick<Random, 'nextFloat'>;
  readonly logger?: Record<
    'info' | 'warn',
    (message: string, fields: Record<string, string | number>) => void
  >;
  readonly limits?: Partial<Limits>;
  /** The index of the first entry of `batch` that the follower must get through a snapshot, if any. */
  readonly firstWithheld?: (
    follower: bigint,
    acknowledged: number,
    batch: readonly Entry[],
  ) => number | undefined;
  /**
   * Whether a peer runs Quorate. A Go etcd member is silent during its own sync, and a Go leader resends entries for each
   * heartbeat response. Only proposals that are forwarded to a Quorate leader carry the term.
   */
  readonly isQuorate?: (peer: bigint) => boolean;
}

export interface Eligibility {
  /** If false, the member steps down and does not campaign. It still votes. */
  readonly mayLead: boolean;
  /** If false, the member drops appends that have entries. It still responds to heartbeats. */
  readonly mayAppend: boolean;
  /** Whether the member may support a candidate, including itself, whose log ends at `last`. */
  readonly mayElect: (last: Position) => boolean;
}

export type Proposal = Readonly<Pick<Entry, 'type' | 'data'>>;

export type Refusal = 'no-leader' | 'removed' | 'transferring' | 'change-pending' | 'overloaded' | 'invalid';

export type ProposalResult =
  /** The entries have consecutive indexes. */
  | { readonly kind: 'appended'; readonly firstIndex: number; readonly term: number }
  | { readonly kind: 'forwarded'; readonly term: number; readonly isTermBound: boolean }
  | { readonly kind: 'refused'; readonly reason: Refusal };

export type MessageProblem =
  | { readonly kind: 'invalid'; readonly reason: string }
  /** The leader's commit index refers to entries that this member lacks. If that persists, the member has lost data. */
  | { readonly kind: 'commit-beyond-log' };

export interface Write {
  /** Replaces the log and the state machine. The caller installs it, and then starts a new core. */
  readonly snapshot: RaftSnapshot | undefined;
  /** These replace the stored entries from their first index on, and must be written before the hard state. */
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
  /** If false, only the commit index has changed, and the write may be reported without a sync. */
  readonly needsSync: boolean;
}

export interface ConfirmedRead {
  readonly context: Uint8Array;
  /** The reader waits until this index is applied. */
  readonly index: number;
}

/** The work that results from one turn. The caller may carry out its parts concurrently. */
export interface Effects {
  /** No other write follows until the caller has called `written`. */
  readonly write: Write | undefined;
  readonly messages: RaftMessage[];
  /** The next entries to apply. They are durable on this member. If more are committed, another turn may deliver them. */
  readonly committed: Entry[];
  readonly reads: ConfirmedRead[];
  /** When the next turn is due, on the caller's clock. It is infinite if the next `heartbeat` turn will come soon enough. */
  readonly wakeAtMs: number;
}

export type RoleName = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** The time from a leader's append until it knows that a member has stored the entry. It is 0 without recent entries. */
export interface Lag {
  /** Each of the latest entries took at least this long. */
  readonly lowMs: number;
  /** Nearly all recent entries took at most this long, including one that is still outstanding. */
  readonly highMs: number;
  /** The longest time that any recent entry took. It may come from an outage that is over. */
  readonly peakMs: number;
}

export interface MemberStatus {
  readonly id: bigint;
  readonly isLearner: boolean;
  readonly acknowledged: number;
  /** Whether it has responded within the election timeout. */
  readonly isResponding: boolean;
  readonly isStreaming: boolean;
  readonly awaitsSnapshot: boolean;
  readonly lag: Lag;
}

export interface LogView {
  readonly first: number;
  readonly last: number;
  readonly end: Position;
  /** The last index that was handed to the disk in a write. */
  readonly handed: number;
  readonly durable: number;
  readonly committed: number;
  entryAt(index: number): Entry | undefined;
  /** The term of the entry at `index`. It is also known for the index just before `first`. */
  termAt(index: number): number | undefined;
  /** The entries in (`after`, `through`] that fit into `maxBytes`, but at least one if there is any. */
  read(after: number, through: number, maxBytes?: number): Entry[];
}

// A Raft node as these tests see it. They own its clock, network, disk and state machine, and never look inside it.
import type { ConfChange, Entry, HardState, RaftMessage, SnapshotMetadata } from '@quorate/proto';

/** The election timeout, in heartbeat intervals. */
export const ELECTION_TICKS = 10;

export interface Stored {
  readonly hardState: HardState;
  /** The state machine's position and members at startup. Its index is 0, and it has no members, if there is no snapshot. */
  readonly snapshot: SnapshotMetadata;
  /** The entries after the snapshot. */
  readonly entries: readonly Entry[];
}

export interface Start extends Stored {
  readonly id: bigint;
  /** The node's only source of randomness. */
  readonly seed: number;
  readonly preVote: boolean;
  /** An append holds at least one entry, whatever its size. */
  readonly maxAppendBytes: number;
  readonly maxAppendsInFlight: number;
}

/** A node may drop a request that it cannot serve now. */
export type Input =
  /** One heartbeat interval has passed. */
  | { readonly kind: 'tick' }
  /** Start an election without waiting for the timeout. */
  | { readonly kind: 'campaign' }
  | { readonly kind: 'receive'; readonly message: RaftMessage }
  | { readonly kind: 'propose'; readonly data: Uint8Array }
  | { readonly kind: 'change'; readonly change: ConfChange }
  | { readonly kind: 'read'; readonly context: Uint8Array }
  /** Make `id` the leader. Followers get this request too. */
  | { readonly kind: 'transfer'; readonly id: bigint }
  /** A message to `id` was lost. Most losses are not reported. */
  | { readonly kind: 'unreachable'; readonly id: bigint }
  | { readonly kind: 'snapshotSent'; readonly id: bigint; readonly delivered: boolean }
  /** The oldest unfinished write is durable. After a write with a snapshot, a Quorate node is restarted instead. */
  | { readonly kind: 'written' }
  /** Reported for each entry. A membership change that the state machine refused has node ID 0. */
  | { readonly kind: 'applied'; readonly index: number; readonly change: ConfChange | undefined }
  /** The applied state is saved as `snapshot`. Discard the entries up to `index`, which the snapshot covers. */
  | { readonly kind: 'compact'; readonly index: number; readonly snapshot: SnapshotMetadata };

/** An atomic write. A snapshot replaces the whole log, and entries replace the log from their first index on. */
export interface Write {
  readonly hardState: HardState | undefined;
  readonly snapshot: SnapshotMetadata | undefined;
  readonly entries: readonly Entry[];
}

export interface Output {
  /** Writes finish in order. Several may be unfinished, and a crash loses the newest of those. */
  readonly writes: Write[];
  /** These leave at once, so the node holds back what depends on an unfinished write. */
  readonly messages: RaftMessage[];
  /** The next entries to apply, which must be durable on this node. */
  readonly committed: Entry[];
  readonly reads: { readonly context: Uint8Array; readonly index: number }[];
}

/** One event-loop turn: takes the inputs in order, and returns everything that the node can do before the next input. */
export type Node = (inputs: readonly Input[]) => Output | Promise<Output>;

export interface Implementation {
  readonly name: 'Go' | 'Quorate';
  start(start: Start): Node;
}

export function noOutput(): Output {
  return { writes: [], messages: [], committed: [], reads: [] };
}

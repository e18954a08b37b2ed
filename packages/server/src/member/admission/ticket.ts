// The one record of a write, from its arrival until its response, and the state that orders the writes of a connection.

import type { RaftOp, ResultSink } from '../../contracts/member-api.ts';
import type { InternalOp } from '../../state/apply/internal-op.ts';
import type { QueuedCaller } from './held-back.ts';
import type { Pool } from './write-window.ts';

export class Ticket {
  op: RaftOp | InternalOp;
  /** Receives the write's result. Undefined once the write has failed. */
  sink: ResultSink | undefined;
  /** Its position among all arrivals at this member. */
  readonly order: number;
  /** Whether it may be reordered. No write can depend on a login, or on a lease whose ID the member has yet to choose. */
  readonly commutes: boolean;
  /** `caller` and `lane` are undefined for admin calls and the member's own writes, which need no room in the window. */
  caller: QueuedCaller | undefined = undefined;
  lane: Lane | undefined = undefined;
  /** Made by the member itself: limits of clients do not apply. */
  isInternal = false;
  /** Its cost, and the part of the window and of the v2 quota that it holds. */
  units = 0;
  pool: Pool | undefined = undefined;
  v2Bytes = 0;
  /** The keys that `units` leaves out, because they are in a branch that the txn is not expected to take. */
  waivedKeys = 0;
  /** When it first reached the front of the queue or was admitted. Its timeout runs from then. */
  startedMs = Number.POSITIVE_INFINITY;
  /** Whether a check has asked for a read index, and whether a read index from after the write's arrival has been applied. */
  needsReadIndex = false;
  hasReadIndex = false;
  /** Whether it may be in a log. It is then neither refused nor proposed again without proof that it had no effect. */
  isProposed = false;
  reauthorizations = 0;
  /** Its log index, if this member appended it. If it was forwarded: its request ID, and whether it is bound to one term. */
  index = 0;
  id = 0n;
  isTermBound = false;

  constructor(op: RaftOp | InternalOp, sink: ResultSink, order: number) {
    this.op = op;
    this.sink = sink;
    this.order = order;
    this.commutes = op.kind === 'authenticate' || (op.kind === 'leaseGrant' && op.request.ID === 0n);
  }

  /** Whether a later write of its connection has taken effect. */
  get isOvertaken(): boolean {
    return !this.commutes && this.lane !== undefined && this.lane.appliedOrder > this.order;
  }
}

/** The writes of one connection. */
export class Lane {
  /** The positions that `Backlog.keepPlace` has reserved for calls that are still in the dispatcher, in ascending order. */
  places: Map<number, { readonly cancelled: boolean }> | undefined = undefined;
  /** The number of proposed writes, and their lowest auth revision since that number was last 0. */
  proposed = 0;
  authRevision = Number.POSITIVE_INFINITY;
  appliedOrder = 0;

  /** The order of the oldest write in the dispatcher. A cancelled call does not report back, and is dropped here. */
  firstPlace(): number {
    if (this.places === undefined) return Number.POSITIVE_INFINITY;
    for (const [order, call] of this.places) {
      if (!call.cancelled) return order;
      this.places.delete(order);
    }
    this.places = undefined;
    return Number.POSITIVE_INFINITY;
  }
}

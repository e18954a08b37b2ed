// Deletes the keys of lock and election waiters that were cancelled or failed. It retries until it succeeds, even after a
// snapshot is installed. Otherwise a key would block its queue until its lease expired, and the client may keep that lease alive
// for other purposes.
import type { Clock } from '@quorate/base';
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  RequestOp,
  TxnRequest,
} from '@quorate/proto';
import type { MemberApi } from '../../../contracts/member-api.ts';
import type { AccessControl } from '../../../state/auth/access-control.ts';
import { cleanupRetryMs } from '../limits.ts';

type DeletingMember = Pick<MemberApi, 'propose' | 'isStopping'> & { readonly auth: AccessControl };

/** A waiter's key in the queue of a lock or election. */
export interface QueueEntry {
  readonly key: Uint8Array;
  /** The revision at which the key was created. */
  readonly createRevision: number;
  /** The revision of this call's enqueue, which may be a retry. */
  readonly enqueueRevision: number;
}

export class Departures {
  readonly #member: DeletingMember;
  readonly #clock: Clock;
  readonly #pending = new Set<QueueEntry>();

  constructor(member: DeletingMember, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /** Deletes the key in the background, unless it has been written again. */
  add(entry: QueueEntry): void {
    this.#pending.add(entry);
    if (this.#member.isStopping()) return;
    const { key, enqueueRevision: modRevision } = entry;
    const request = TxnRequest.create({
      compare: [Compare.create({ key, target: CompareTarget.MOD, result: CompareResult.EQUAL, modRevision })],
      success: [RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) })],
    });
    this.#member.propose(
      // As root: a caller that lost its permission must not keep blocking the others.
      { kind: 'txn', request, raw: undefined, requester: this.#member.auth.asRoot() },
      {
        cancelled: false,
        done: () => this.#pending.delete(entry),
        failed: () => this.#clock.setTimer(cleanupRetryMs, () => this.add(entry)),
      },
    );
  }

  /** Takes over the pending deletions of the member instance that ran before a snapshot was installed. */
  inherit(previous: Departures): void {
    for (const entry of previous.#pending) this.add(entry);
  }
}

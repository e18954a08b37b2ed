// Clients' writes on their way to the member. They pass straight through while the window has room, and otherwise wait their
// turn. A write that waits here has not been proposed, so an error from here means that it will never be applied.
import { type Clock, errors, type Timer, tunable } from '@quorate/base';
import type { HasFitness } from '../../contracts/fitness.ts';
import type { MemberApi, RaftOp, ResultSink } from '../../contracts/member-api.ts';
import type { HasWriteProgress } from '../../contracts/write-progress.ts';
import type { HeldBack, QueuedCaller } from './held-back.ts';
import { maxQueuedRequests, pollIntervalMs, sweepIntervalMs } from './limits.ts';
import { RequestQueue } from './request-queue.ts';
import { memoryOf, unitsOf } from './write-cost.ts';
import { Pool, WriteWindow } from './write-window.ts';

export type WritingMember = Pick<MemberApi, 'propose' | 'kv' | 'leaderId' | 'appliedIndex'> &
  HasFitness &
  HasWriteProgress;

interface Write {
  readonly op: RaftOp;
  readonly sink: ResultSink;
  readonly units: number;
  readonly peer: QueuedCaller['peer'];
}

export class WriteQueue {
  readonly #member: WritingMember;
  readonly #clock: Clock;
  readonly #window: WriteWindow;
  readonly #waiting: RequestQueue<Write>;
  readonly #unsubscribe: (() => void) | undefined;
  #poll: Timer | undefined;
  #sweptMs = 0;
  #appliedMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(member: WritingMember, clock: Clock, heldBack: HeldBack) {
    this.#member = member;
    this.#clock = clock;
    this.#window = new WriteWindow(clock, () => member.appliedIndex());
    this.#waiting = new RequestQueue({
      name: 'writes',
      clock,
      heldBack,
      capacity: tunable('queuedRequests', maxQueuedRequests),
      // A sink is never called inside `propose`.
      refuse: ({ sink }) => clock.defer(() => sink.cancelled || sink.failed(errors.tooManyRequests)),
    });
    this.#unsubscribe = member.writeProgress?.onApplied(() => this.#applied());
  }

  /** As `MemberApi.propose`. The writes of one connection are proposed in the order of these calls. */
  propose(caller: QueuedCaller, op: RaftOp, sink: ResultSink): void {
    const member = this.#member;
    if (member.writeProgress === undefined || this.#isClosed) {
      member.propose(op, sink, caller.peer);
      return;
    }
    const units = unitsOf(op, member.kv);
    const pool = this.#poolFor(caller, op, units);
    if (pool === undefined) {
      this.#waiting.add(caller, { op, sink, units, peer: caller.peer }, memoryOf(op));
      this.#schedulePoll();
    } else {
      this.#window.admit(pool, units);
      member.propose(op, sink, caller.peer);
    }
  }

  /** Hands the waiting writes to the member, which is stopping and responds to them. */
  close(): void {
    this.#isClosed = true;
    this.#unsubscribe?.();
    this.#poll?.cancel();
    for (const { op, sink, peer } of this.#waiting.extract(() => true)) this.#member.propose(op, sink, peer);
  }

  /** Undefined if the write must wait. */
  #poolFor(caller: QueuedCaller, op: RaftOp, units: number): Pool | undefined {
    if (this.#waiting.length === 0) {
      if (this.#hasRoom()) return Pool.window;
      this.#settle();
      if (this.#hasRoom()) return Pool.window;
    } else if (this.#waiting.hasRequestsOf(caller)) return undefined;
    const pool = op.kind === 'leaseRevoke' ? Pool.revocations : Pool.spare;
    return this.#window.fitsBeyond(pool, units) ? pool : undefined;
  }

  #hasRoom(): boolean {
    return this.#member.writeProgress?.isStoreBusy() !== true && this.#window.hasRoom();
  }

  #applied(): void {
    this.#window.settle(this.#member.writeProgress?.inFlight() ?? 0);
    this.#window.applied();
    if (this.#waiting.length === 0) this.#window.stopProbing();
    else {
      this.#appliedMs = this.#clock.nowMs();
      this.#release();
    }
  }

  /** Frees the room of writes that ended without an entry: rejected, cancelled or timed out. */
  #settle(): void {
    this.#window.settle(this.#member.writeProgress?.inFlight() ?? 0);
    this.#window.discardSettledSample();
  }

  #release(): void {
    // The member would start each write's timeout again.
    if (this.#member.leaderId() === 0n) return;
    const nowMs = this.#clock.nowMs();
    while (this.#hasRoom()) {
      const write = this.#waiting.next(nowMs);
      if (write === undefined) return;
      if (write.sink.cancelled) continue;
      this.#waiting.charge(write.units);
      this.#window.admit(Pool.window, write.units);
      this.#member.propose(write.op, write.sink, write.peer);
    }
  }

  #schedulePoll(): void {
    this.#poll ??= this.#clock.setTimer(pollIntervalMs, () => {
      this.#poll = undefined;
      if (this.#clock.nowMs() - this.#sweptMs >= sweepIntervalMs) this.#sweep();
      this.#settle();
      this.#release();
      if (this.#waiting.length > 0) this.#schedulePoll();
    });
  }

  #sweep(): void {
    this.#sweptMs = this.#clock.nowMs();
    this.#waiting.extract(({ sink }) => sink.cancelled);
    this.#shed();
    const timeoutMs = this.#member.writeProgress?.requestTimeoutMs ?? 0;
    // While the log advances, every write gets its turn. A member that applies nothing lacks a quorum or a disk.
    if (this.#sweptMs - this.#appliedMs <= timeoutMs / 2) return;
    for (const { sink } of this.#waiting.expire(timeoutMs)) sink.failed(errors.timeout);
  }

  /** Lets the owners of waiting writes send their clients to another member. */
  #shed(): void {
    const sickness = this.#member.fitness?.sickness;
    if (sickness !== undefined) this.#waiting.extract(({ sink }) => sink.shed?.(sickness) === true);
  }
}

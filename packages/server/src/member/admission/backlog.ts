// The one place where a write waits until it is proposed, and to which it returns if it certainly had no effect. It is fair among
// callers, in order within a connection, and bounded. checks.ts has the reasons to wait or to refuse.
//
// For example, one connection sends puts A and B, and another sends C. The window has room, so `propose` adds all three to `#next`. At
// the end of the turn, `drain` runs the checks. A may exceed a prefix quota and needs a read index, so it moves to `#queue`. B follows
// it there, because it must not overtake A. C is proposed. Once the read index is applied, the next `drain` checks A again, and then B.
import { assert, type Clock, type EtcdError, errors, refusedBy, type Timer } from '@quorate/base';
import type { MvccStore } from '@quorate/storage';
import type { Sickness } from '../../contracts/fitness.ts';
import type { RaftOp, ReadSink, ResultSink } from '../../contracts/member-api.ts';
import type { InternalOp } from '../../state/apply/internal-op.ts';
import type { AccessControl } from '../../state/auth/access-control.ts';
import { authorizeWrite, type UserWrite } from './authorized-write.ts';
import { holdsAll, type LogState, type WriteChecks } from './checks.ts';
import { HeldBack, type QueuedCaller } from './held-back.ts';
import {
  maxNextWrites,
  maxQueuedRequests,
  maxReauthorizations,
  minWindowUnits,
  pollIntervalMs,
} from './limits.ts';
import { RequestQueue, shareOf } from './request-queue.ts';
import { Lane, Ticket } from './ticket.ts';
import { memoryOf, unitsOf, untakenKeysOf } from './write-cost.ts';
import { Pool, WriteWindow } from './write-window.ts';

/** Runs the member's end-of-turn flush, which drains the backlog and requests read indexes. */
interface Flusher {
  /** Schedules `deliverRejections` and `drain` for the end of this turn. @returns the turn's time */
  scheduleFlush(): number;
  readBarrier(sink: ReadSink): void;
}

export interface BacklogOptions {
  readonly log: LogState;
  readonly checks: WriteChecks;
  readonly flusher: Flusher;
  readonly leadership: { timeoutError(startedMs: number): EtcdError };
  readonly lifecycle: { readonly isRunning: boolean };
  /** Used to estimate the cost of a write. */
  readonly kv: MvccStore;
  /** Authorizes a write again if permissions change before it is applied. */
  readonly auth: AccessControl;
  readonly clock: Clock;
  readonly counters: { proposalsFailed: number };
  readonly requestTimeoutMs: number;
}

export class Backlog {
  readonly heldBack: HeldBack;
  readonly window: WriteWindow;
  readonly #member: BacklogOptions;
  /** The writes for the next batch. They have room in the window, or need none. */
  #next: Ticket[] = [];
  #isSorted = true;
  /** Clients' writes that found no room, or that a check told to wait. */
  readonly #queue: RequestQueue<Ticket>;
  readonly #lanes = new WeakMap<object, Lane>();
  /**
   * Rejections that wait for `deliverRejections`. They are deferred because a sink may submit another write, which must not
   * happen while the backlog is being changed.
   */
  readonly #rejections: (() => void)[] = [];
  /** Writes are numbered as they arrive. This is the latest number. */
  #order = 0;
  /** A read index has been requested for the writes up to this number. */
  #requestedOrder = 0;
  /** Writes up to this number have had their read index applied. */
  #confirmedOrder = 0;
  #appliedMs = Number.NEGATIVE_INFINITY;
  #poll: Timer | undefined;

  constructor(member: BacklogOptions) {
    const { clock } = member;
    this.#member = member;
    this.heldBack = new HeldBack(clock);
    this.window = new WriteWindow(clock, () => member.log.appliedIndex());
    this.#queue = new RequestQueue({
      name: 'writes',
      clock,
      heldBack: this.heldBack,
      capacity: maxQueuedRequests,
      refuse: (ticket) => this.#refuse(ticket, errors.tooManyRequests),
    });
  }

  get length(): number {
    return this.#next.length + this.#queue.length;
  }

  get admitted(): number {
    return this.#next.length;
  }

  /**
   * Reserves a position in the connection's write order for a call that is still
   * in the dispatcher, until `leavePlace` or cancellation.
   */
  keepPlace(caller: QueuedCaller, call: { readonly cancelled: boolean }): void {
    const lane = this.#laneOf(caller);
    if (lane.firstPlace() > this.#order) lane.places = new Map();
    caller.place ??= ++this.#order;
    lane.places?.set(caller.place, call);
  }

  leavePlace(caller: QueuedCaller): void {
    if (caller.place === undefined) return;
    this.#laneOf(caller).places?.delete(caller.place);
    caller.place = undefined;
    this.#wake();
  }

  /** As `MemberApi.propose`. Without a caller, the write goes ahead of the fair queue. */
  propose(caller: QueuedCaller | undefined, op: RaftOp, sink: ResultSink): void {
    const ticket = new Ticket(op, sink, caller?.place ?? ++this.#order);
    if (!this.#member.lifecycle.isRunning) this.reject(sink, errors.stopped);
    else if (caller !== undefined) {
      ticket.caller = caller;
      ticket.lane = this.#laneOf(caller);
      this.#price(ticket);
      if (this.#takeRoom(ticket)) this.#addToNext(ticket);
      else this.#wait(ticket);
    } else if (this.#next.length < maxNextWrites) this.#addToNext(ticket);
    else this.reject(sink, refusedBy('waiting-requests', errors.tooManyRequests));
    const turnMs = this.#member.flusher.scheduleFlush();
    if (caller === undefined || ticket.pool !== undefined) ticket.startedMs = turnMs;
  }

  proposeInternal(op: RaftOp | InternalOp, sink: ResultSink): void {
    const ticket = new Ticket(op, sink, ++this.#order);
    ticket.isInternal = true;
    ticket.startedMs = this.#member.flusher.scheduleFlush();
    this.#addToNext(ticket);
  }

  /** Passes the admitted writes to `add`, until that returns false. @returns whether another batch may be ready */
  drain(add: (ticket: Ticket) => boolean): boolean {
    if (this.length === 0 || holdsAll(this.#member.log)) return false;
    if (this.#member.log.isCurrent()) this.#confirmedOrder = this.#order;
    const next = this.#isSorted ? this.#next : this.#next.sort((a, b) => a.order - b.order);
    this.#next = [];
    this.#isSorted = true;
    let hasRoom = true;
    for (const ticket of next) {
      if (!hasRoom) this.#next.push(ticket);
      else if (this.#isBehindQueued(ticket) || this.#check(ticket) === 'wait') this.#wait(ticket);
      else if (ticket.isProposed) hasRoom = add(ticket);
    }
    if (!hasRoom || this.#queue.length === 0) return !hasRoom;
    const nowMs = this.#member.clock.nowMs();
    const mustStay = ({ request }: { readonly request: Ticket }): boolean => {
      request.startedMs = Math.min(request.startedMs, nowMs);
      return this.#check(request) === 'wait';
    };
    this.#queue.resume();
    while (this.#hasRoom()) {
      const ticket = this.#queue.next(nowMs, mustStay);
      if (ticket === undefined) break;
      if (ticket.op.kind === 'txn') this.#price(ticket);
      this.#queue.charge(ticket.units);
      if (ticket.isProposed) this.window.admit(ticket, Pool.window);
      // Refusals take no room in the window, but they take time, so a long run of them ends the batch too.
      if (ticket.isProposed ? !add(ticket) : this.#rejections.length >= minWindowUnits) return true;
    }
    return false;
  }

  /** Requeues a write that certainly had no effect, or fails it if a later write of its connection has already taken effect. */
  giveBack(ticket: Ticket): void {
    this.#withdraw(ticket);
    if (ticket.isOvertaken) this.fail(ticket, errors.timeoutDueToLeaderFail);
    else this.#addToNext(ticket);
  }

  /** A write's entry is about to be applied. */
  applying(ticket: Ticket): Ticket {
    const { lane, op } = ticket;
    this.window.release(ticket, 'applied');
    const isOrdered = lane !== undefined && !ticket.commutes;
    if (isOrdered && op.requester !== undefined && op.requester.authRevision < this.#member.auth.revision)
      this.#retryIfOutdated(ticket, lane);
    else this.#withdraw(ticket);
    if (isOrdered) lane.appliedOrder = Math.max(lane.appliedOrder, ticket.order);
    return ticket;
  }

  /** A batch of entries was applied. */
  applied(): void {
    this.window.applied();
    if (this.#queue.length === 0) this.window.stopProbing();
    else this.#appliedMs = this.#member.clock.nowMs();
    this.#wake();
  }

  tick(nowMs: number): void {
    if (this.length === 0) return;
    const timeoutMs = this.#member.requestTimeoutMs;
    // Writes that are still waiting for their turn time out only if nothing is being applied, which means that the
    // member lacks a quorum or a disk. While the log advances, every write gets its turn.
    const isStuck = nowMs - this.#appliedMs > timeoutMs / 2;
    const expired = this.#queue.expire(
      (ticket, waitedMs) => this.expire(ticket, nowMs) || (isStuck && waitedMs >= timeoutMs),
    );
    for (const ticket of expired) this.#refuse(ticket, errors.timeout);
    this.#extract((ticket) => ticket.sink?.cancelled !== false || this.expire(ticket, nowMs));
    this.#wake();
  }

  /** Fails a write if it has timed out. */
  expire(ticket: Ticket, nowMs: number): boolean {
    if (nowMs - ticket.startedMs < this.#member.requestTimeoutMs) return false;
    if (ticket.sink !== undefined) this.fail(ticket, this.#member.leadership.timeoutError(ticket.startedMs));
    return true;
  }

  /** Lets the owners of waiting writes send their clients to another member. */
  shed(sickness: Sickness): void {
    this.#extract(({ sink }) => sink?.shed?.(sickness) === true);
  }

  abandon(): void {
    this.#poll?.cancel();
    for (const ticket of this.#extract(() => true)) this.fail(ticket, errors.stopped);
    this.deliverRejections();
  }

  /** Ends a write that is not in the backlog, and counts it as a failed proposal. */
  fail(ticket: Ticket, error: EtcdError): void {
    this.#member.counters.proposalsFailed++;
    this.#refuse(ticket, error);
  }

  reject(sink: ResultSink | ReadSink, error: EtcdError): void {
    this.#rejections.push(() => sink.cancelled || sink.failed(error));
    this.#member.flusher.scheduleFlush();
  }

  deliverRejections(): void {
    if (this.#rejections.length > 0) for (const deliver of this.#rejections.splice(0)) deliver();
  }

  /** Runs the checks, and then refuses the write, marks it as proposed, or leaves it to wait. */
  #check(ticket: Ticket): 'refused' | 'admitted' | 'wait' {
    assert(!ticket.isProposed, 'a write that may be in a log is not proposed again');
    assert(ticket.v2Bytes === 0, 'a write that waits holds no v2 quota');
    const { sink, lane, op } = ticket;
    if (sink === undefined || sink.cancelled) {
      this.#refuse(ticket, errors.requestCanceled);
      return 'refused';
    }
    ticket.hasReadIndex = ticket.order <= this.#confirmedOrder;
    if (ticket.needsReadIndex && !ticket.hasReadIndex) return 'wait';
    const verdict = this.#member.checks.judge(ticket);
    if (verdict !== undefined) {
      this.#withdraw(ticket);
      if (verdict === 'read-index') this.#requestReadIndex(ticket);
      if (verdict === 'read-index' || verdict === 'wait') return 'wait';
      this.#refuse(ticket, verdict);
      return 'refused';
    }
    ticket.isProposed = true;
    if (lane === undefined) return 'admitted';
    lane.proposed++;
    if (op.requester !== undefined) lane.authRevision = op.requester.authRevision;
    return 'admitted';
  }

  /** All writes that have arrived so far share one read index. */
  #requestReadIndex(ticket: Ticket): void {
    ticket.needsReadIndex = true;
    assert(!ticket.hasReadIndex, 'a write waits for one read index');
    if (ticket.order <= this.#requestedOrder) return;
    const order = this.#order;
    this.#requestedOrder = order;
    this.#member.flusher.readBarrier({
      cancelled: false,
      ready: () => {
        this.#confirmedOrder = Math.max(this.#confirmedOrder, order);
        this.#wake();
      },
      failed: (error) => {
        this.#requestedOrder = 0;
        for (const one of this.#extract((one) => one.needsReadIndex && one.order <= order))
          this.#refuse(one, error);
      },
    });
  }

  /**
   * Apply rejects a write if any user or role changed after it was authorized. That should not fail the client, so the write is
   * authorized again and retried. This can take several turns, during which it holds back the later writes of its connection.
   */
  #retryIfOutdated(ticket: Ticket, lane: Lane): void {
    const { auth } = this.#member;
    const { sink, caller } = ticket;
    const { appliedOrder } = lane;
    const op = { ...ticket.op, requester: caller?.identity } as UserWrite;
    const failed = (error: EtcdError): void => {
      const isOutdated = error === errors.authOldRevision && op.requester !== undefined;
      if (isOutdated) lane.appliedOrder = appliedOrder;
      ticket.sink = sink;
      const failure =
        isOutdated && ticket.reauthorizations++ < maxReauthorizations ? authorizeWrite(auth, op) : error;
      ticket.op = { ...op, requester: auth.current(op.requester) };
      if (failure === undefined) this.giveBack(ticket);
      else this.#refuse(ticket, failure);
    };
    ticket.sink = {
      cancelled: false,
      done: (result) => {
        this.#withdraw(ticket);
        if (sink?.cancelled === false) sink.done(result);
      },
      failed,
    };
  }

  /** Sets the write's cost in units. A txn's cost depends on the store and the window, so it is valid only until either changes. */
  #price(ticket: Ticket): void {
    assert(ticket.pool === undefined, 'the price of a write in the window is fixed');
    const { kv } = this.#member;
    const op = ticket.op as RaftOp;
    const untaken = untakenKeysOf(op, kv);
    ticket.waivedKeys = this.window.mayWaive(untaken) ? untaken : 0;
    ticket.units = unitsOf(op, kv, ticket.waivedKeys);
  }

  #takeRoom(ticket: Ticket): boolean {
    if (this.#isBehindQueued(ticket)) return false;
    const beyond = ticket.op.kind === 'leaseRevoke' ? Pool.revocations : Pool.spare;
    if (!this.#queue.isReady && this.#hasRoom()) this.window.admit(ticket, Pool.window);
    else if (this.window.fitsBeyond(beyond, ticket.units)) this.window.admit(ticket, beyond);
    return ticket.pool !== undefined;
  }

  #hasRoom(): boolean {
    if (!this.#member.log.isStoreBusy()) return this.window.hasRoom();
    this.#poll ??= this.#member.clock.setTimer(pollIntervalMs, () => {
      this.#poll = undefined;
      this.#wake();
    });
    return false;
  }

  #isBehindQueued({ caller, order }: Ticket): boolean {
    return caller !== undefined && (this.#queue.firstOf(caller)?.order ?? order) < order;
  }

  #addToNext(ticket: Ticket): void {
    assert(!ticket.isProposed, 'a write is withdrawn before it returns to the backlog');
    this.#isSorted &&= ticket.order === this.#order;
    this.#next.push(ticket);
  }

  #wait(ticket: Ticket): void {
    assert(!ticket.isProposed, 'a write that may be in a log does not wait');
    const { caller, op, order } = ticket;
    this.window.release(ticket);
    if (caller === undefined) this.#next.push(ticket);
    else this.#queue.add(caller, ticket, memoryOf(op as RaftOp), shareOf(caller), order);
  }

  #extract(matches: (ticket: Ticket) => boolean): Ticket[] {
    const extracted: Ticket[] = [];
    for (const ticket of this.#next.splice(0)) {
      if (matches(ticket)) extracted.push(ticket);
      else this.#addToNext(ticket);
    }
    for (const ticket of extracted) this.window.release(ticket);
    return extracted.concat(this.#queue.extract(matches));
  }

  #refuse(ticket: Ticket, error: EtcdError | 'alarm'): void {
    const { sink } = ticket;
    ticket.sink = undefined;
    this.window.release(ticket);
    this.#withdraw(ticket);
    if (error === 'alarm') this.#rejections.push(() => this.#member.checks.raiseAlarm(sink));
    else if (sink !== undefined) this.reject(sink, error);
    this.#member.flusher.scheduleFlush();
  }

  /** Undoes what `#check` has recorded. */
  #withdraw(ticket: Ticket): void {
    const { lane, isProposed } = ticket;
    assert(!isProposed || lane === undefined || lane.proposed > 0, 'a lane counts its proposed writes');
    this.#member.checks.release(ticket);
    if (isProposed && lane !== undefined && --lane.proposed === 0)
      lane.authRevision = Number.POSITIVE_INFINITY;
    ticket.isProposed = false;
  }

  #laneOf({ peer }: QueuedCaller): Lane {
    const lane = this.#lanes.get(peer);
    return lane ?? (this.#lanes.set(peer, new Lane()).get(peer) as Lane);
  }

  #wake(): void {
    if (this.length > 0) this.#member.flusher.scheduleFlush();
  }
}

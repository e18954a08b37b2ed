// Linearizable reads (ReadIndex, Raft thesis 6.4): a read may run once everything that was committed when it arrived is
// applied. All reads of a turn share one read index. A leader that is the only voter needs no confirmation, because no other
// member can commit. DESIGN.md explains why rounds may overlap.
//
// A round is the request for one batch's read index. For example, on a follower that has applied entry 10:
//
//   1. Reads A and B arrive. `flush` puts them in a batch and starts round 1.
//   2. Read C arrives. It cannot join that batch: the leader may already have responded with index 11, and then have acknowledged
//      entry 12 to C's client. C gets round 2.
//   3. The response to round 1 is lost, and round 2 returns index 12. That confirms both batches, because A and B also arrived
//      before round 2 started.
//   4. The member applies entry 12, and `applied` lets A, B and C run.
//
// So a read moves from `#queued` to `#requested`, and then to `#confirmed` unless its index is already applied.
import { type Clock, coverageMark, equalBytes, errors, type Timer } from '@quorate/base';
import type { ConfirmedRead } from '@quorate/raft';
import type { Sickness } from '../../contracts/fitness.ts';
import type { ReadSink } from '../../contracts/member-api.ts';
import { MAX_QUEUED_READS, MAX_ROUNDS_IN_FLIGHT, READ_INDEX_RETRY_MS } from '../limits.ts';
import { RoundPacer, type RoundStart } from './round-pacer.ts';

/**
 * The request counter starts at the wall time in milliseconds times this. Fewer requests are made per millisecond, so a restarted
 * member's counter starts above its old values.
 */
const COUNTS_PER_MS = 1000;

export interface ReadBarrierHooks {
  /** The read index if it needs no confirmation, or undefined. */
  ownReadIndex(): number | undefined;
  /** Requests a read index from Raft; the response arrives through `confirm`. */
  requestReadIndex(context: Uint8Array): void;
  appliedIndex(): number;
  /** A batch was confirmed or has failed; see `confirmedMs`. */
  settled(): void;
  /** Schedules a call of `flush`. */
  scheduleFlush(): void;
}

/** When a request arrived, relative to the rounds. Lease requests use it to wait for a round without joining a batch. */
export interface Arrival {
  /** `roundsStarted`, read when the request arrived or later. */
  readonly earlierRounds: number;
  readonly cameMs: number;
}

interface Round {
  readonly number: number;
  readonly startedMs: number;
}

const NO_ROUND: Round = { number: 0, startedMs: Number.NEGATIVE_INFINITY };

/** The clock may be coarse, so a round with the same timestamp may have started before the arrival. */
function startedAfter(round: Round, { earlierRounds, cameMs }: Arrival): boolean {
  return round.number > earlierRounds || round.startedMs > cameMs;
}

/** Reads that share a read index. They wait for the index, and then until it is applied. */
class Batch {
  /** The read index request and its retries. A response to any of them confirms the batch. */
  readonly attempts: { readonly context: Buffer; readonly start: RoundStart }[] = [];
  sinks: ReadSink[];
  readonly round: Round;
  requestedMs: number;
  index = -1;

  constructor(sinks: ReadSink[], round: Round) {
    this.sinks = sinks;
    this.round = round;
    this.requestedMs = round.startedMs;
  }
}

export class ReadBarriers {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #hooks: ReadBarrierHooks;
  /** Reads since the last batch was formed. */
  #queued: ReadSink[] = [];
  /** Set by `confirmLeadership`: the next round starts even if no read is queued. */
  #isConfirmationWanted = false;
  /** Batches that wait for their read index, oldest first. No read joins a batch once it is here. */
  readonly #requested: Batch[] = [];
  #pacer: RoundPacer;
  #nextRound: Timer | undefined;
  /** Batches that wait until their read index is applied, oldest first. */
  #confirmed: Batch[] = [];
  /**
   * Read contexts are unique across members and restarts, because a Go leader matches responses by context. If a context were
   * reused, a late heartbeat response for its first use would confirm the second, and every request queued before that.
   */
  readonly #memberId: bigint;
  #counter: number;
  #lastConfirmed = NO_ROUND;
  /** The last round whose read index is applied. */
  #lastApplied = NO_ROUND;
  roundsStarted = 0;
  /** For metrics: the read index rounds that timed out, and those that a leader change interrupted. */
  slow = 0;
  failed = 0;

  constructor(memberId: bigint, clock: Clock, timeoutMs: number, hooks: ReadBarrierHooks) {
    this.#memberId = memberId;
    this.#counter = Math.floor(clock.wallMs()) * COUNTS_PER_MS;
    this.#clock = clock;
    this.#pacer = new RoundPacer(clock);
    this.#timeoutMs = timeoutMs;
    this.#hooks = hooks;
  }

  /** The latest time after this arrival for which leadership is confirmed, or -Infinity. It does not depend on apply. */
  confirmedMs(arrival: Arrival): number {
    if (this.#hooks.ownReadIndex() !== undefined) return this.#clock.nowMs();
    return (startedAfter(this.#lastConfirmed, arrival) ? this.#lastConfirmed : NO_ROUND).startedMs;
  }

  /** Whether the member has applied a read index that was requested after this arrival. */
  isAppliedFor(arrival: Arrival): boolean {
    const own = this.#hooks.ownReadIndex();
    return (
      (own !== undefined && own <= this.#hooks.appliedIndex()) || startedAfter(this.#lastApplied, arrival)
    );
  }

  /** Queues a read. @returns false if too many are waiting */
  add(sink: ReadSink): boolean {
    let waiting = this.#queued.length;
    for (let at = 1; at < this.#requested.length; at++) waiting += this.#requested[at]!.sinks.length;
    if (waiting >= MAX_QUEUED_READS) return false;
    this.#queued.push(sink);
    return true;
  }

  /** Ensures that a round starts after this arrival, even without reads. The `settled` hook is called when it ends. */
  confirmLeadership(arrival: Arrival): void {
    const newest = this.#requested.at(-1);
    if (this.#isConfirmationWanted || (newest !== undefined && startedAfter(newest.round, arrival))) return;
    this.#isConfirmationWanted = true;
    this.#hooks.scheduleFlush();
  }

  /** Forms a batch of the queued reads if a round may start, and completes it at once if possible. */
  flush(): void {
    if (this.#queued.length === 0 && !this.#isConfirmationWanted) return;
    const nowMs = this.#clock.nowMs();
    const waitMs = this.#nextRoundMs() - nowMs;
    if (waitMs > 0) {
      if (Number.isFinite(waitMs)) this.#flushAfter(waitMs);
      return;
    }
    this.#isConfirmationWanted = false;
    const batch = new Batch(this.#queued, { number: ++this.roundsStarted, startedMs: nowMs });
    this.#queued = [];
    if (this.#requested.push(batch) > 1) coverageMark('rounds of reads overlap');
    const own = this.#hooks.ownReadIndex();
    if (own === undefined) this.#request(batch);
    else this.#confirmOldest(this.#requested.length, own);
  }

  /** When the next round may start; Infinity if another must end first. */
  #nextRoundMs(): number {
    const newest = this.#requested.at(-1);
    if (newest === undefined) return Number.NEGATIVE_INFINITY;
    if (this.#requested.length >= MAX_ROUNDS_IN_FLIGHT) return Number.POSITIVE_INFINITY;
    return newest.round.startedMs + this.#pacer.spacingMs;
  }

  #flushAfter(delayMs: number): void {
    this.#nextRound ??= this.#clock.setTimer(Math.ceil(delayMs), () => {
      this.#nextRound = undefined;
      this.#hooks.scheduleFlush();
    });
  }

  #request(batch: Batch): void {
    const context = Buffer.allocUnsafe(16);
    context.writeBigUInt64BE(this.#memberId);
    context.writeDoubleBE(++this.#counter, 8);
    const start = this.#pacer.start();
    batch.requestedMs = start.atMs;
    batch.attempts.push({ context, start });
    this.#hooks.requestReadIndex(context);
  }

  /** Raft confirmed read indices. Each also serves the older batches, whose reads had arrived before it was requested. */
  confirm(states: readonly ConfirmedRead[]): void {
    for (const state of states) {
      for (let at = 0; at < this.#requested.length; at++) {
        const attempt = this.#requested[at]!.attempts.find(({ context }) =>
          equalBytes(state.context, context),
        );
        if (attempt === undefined) continue;
        this.#pacer.finish(attempt.start);
        this.#confirmOldest(at + 1, state.index);
        break;
      }
    }
    this.flush();
  }

  /** Releases the reads whose read index is now applied. */
  applied(): void {
    if (this.#confirmed.length === 0) return;
    const appliedIndex = this.#hooks.appliedIndex();
    let done = 0;
    while (done < this.#confirmed.length && (this.#confirmed[done] as Batch).index <= appliedIndex) done++;
    for (const batch of this.#confirmed.splice(0, done)) this.#ready(batch);
  }

  /** Repeats the pending request at the new leader, and ignores responses from the old one. Go etcd fails these reads instead. */
  leaderChanged(): void {
    this.#pacer = new RoundPacer(this.#clock);
    const newest = this.#requested.at(-1);
    if (newest === undefined) return;
    this.failed++;
    for (const batch of this.#requested) batch.attempts.length = 0;
    this.#request(newest);
  }

  /** Repeats the pending request, which may have been lost with the leader's previous stream. */
  leaderReconnected(): void {
    const newest = this.#requested.at(-1);
    if (newest !== undefined) this.#request(newest);
  }

  /** Lets each waiting read send its client to another member, and drops those that do. */
  shed(sickness: Sickness): void {
    const stays = (sink: ReadSink): boolean => sink.shed?.(sickness) !== true;
    this.#queued = this.#queued.splice(0).filter(stays).concat(this.#queued);
    for (const batch of [...this.#requested, ...this.#confirmed]) batch.sinks = batch.sinks.filter(stays);
  }

  /** Fails reads that have timed out, and retries the newest read index request, which serves all batches. */
  tick(): void {
    const nowMs = this.#clock.nowMs();
    while (
      this.#requested[0] !== undefined &&
      nowMs - this.#requested[0].round.startedMs >= this.#timeoutMs
    ) {
      this.slow++;
      for (const sink of this.#requested.shift()!.sinks) if (!sink.cancelled) sink.failed(errors.timeout);
      this.#hooks.settled();
      this.flush();
    }
    const newest = this.#requested.at(-1);
    if (newest !== undefined && nowMs - newest.requestedMs >= READ_INDEX_RETRY_MS) this.#request(newest);
    while (this.#confirmed.length > 0) {
      const oldest = this.#confirmed[0] as Batch;
      if (nowMs - oldest.round.startedMs < this.#timeoutMs) break;
      this.#confirmed.shift();
      for (const sink of oldest.sinks) if (!sink.cancelled) sink.failed(errors.timeoutWaitAppliedIndex);
    }
  }

  stop(): void {
    const batches = [...this.#confirmed, ...this.#requested.splice(0)];
    const sinks = [...batches.flatMap((batch) => batch.sinks), ...this.#queued];
    this.#nextRound?.cancel();
    this.#confirmed = [];
    this.#queued = [];
    for (const sink of sinks) if (!sink.cancelled) sink.failed(errors.stopped);
  }

  #confirmOldest(count: number, index: number): void {
    // One at a time, because a sink may stop the member, which fails the rest.
    for (let left = count; left > 0 && this.#requested.length > 0; left--) {
      const batch = this.#requested.shift()!;
      batch.index = index;
      this.#lastConfirmed = batch.round;
      if (batch.index <= this.#hooks.appliedIndex()) this.#ready(batch);
      else this.#confirmed.push(batch);
    }
    this.#hooks.settled();
  }

  #ready(batch: Batch): void {
    this.#lastApplied = batch.round;
    const { sinks } = batch;
    for (let at = 0; at < sinks.length; at++) {
      const sink = sinks[at] as ReadSink;
      if (!sink.cancelled) sink.ready();
    }
  }
}

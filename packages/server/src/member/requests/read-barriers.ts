// Linearizable reads (ReadIndex, Raft thesis 6.4): a read may run once everything that was committed when it arrived is
// applied. All reads of a turn share one read index. A leader that is the only voter needs no confirmation, because no other
// member can commit.
import { type Clock, equalBytes, errors } from '@quorate/base';
import type { ConfirmedRead } from '@quorate/raft';
import type { Sickness } from '../../contracts/fitness.ts';
import type { ReadSink } from '../../contracts/member-api.ts';
import { MAX_QUEUED_READS, READ_INDEX_RETRY_MS } from '../limits.ts';

/** Fewer requests than this are made per millisecond, so a restarted member's counter starts above its old values. */
const COUNTS_PER_MS = 1000;

export interface ReadBarrierHooks {
  /** The read index if it needs no confirmation, or undefined. */
  ownReadIndex(): number | undefined;
  /** Requests a read index from Raft; the response arrives through `confirm`. */
  requestReadIndex(context: Uint8Array): void;
  appliedIndex(): number;
  /** A batch was confirmed or has failed; see `confirmedMs`. */
  settled(): void;
}

/** Reads that wait for one confirmation, or, once they have it, for their index to be applied. */
class Batch {
  /** One context per attempt. A response to any of them confirms the batch. */
  readonly contexts: Buffer[] = [];
  sinks: ReadSink[];
  readonly startedMs: number;
  requestedMs: number;
  index = -1;

  constructor(sinks: ReadSink[], nowMs: number) {
    this.sinks = sinks;
    this.startedMs = nowMs;
    this.requestedMs = nowMs;
  }
}

export class ReadBarriers {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #hooks: ReadBarrierHooks;
  /** Reads since the last batch was formed. */
  #queued: ReadSink[] = [];
  /** The next batch is wanted for its confirmation, whether or not there are reads. */
  #isConfirmationWanted = false;
  #requested: Batch | undefined;
  #confirmed: Batch[] = [];
  /**
   * Read contexts are unique across members and restarts, because a Go leader matches responses by context. It would take a
   * late confirmation of one request for that of its duplicate, and of all requests in between.
   */
  readonly #memberId: bigint;
  #counter: number;
  /** When the newest batch that raft has confirmed was formed. */
  #confirmedMs = Number.NEGATIVE_INFINITY;
  /** When the newest batch whose read index is applied was formed. */
  #readIndexAppliedMs = Number.NEGATIVE_INFINITY;
  /** For metrics. */
  slow = 0;
  failed = 0;

  constructor(memberId: bigint, clock: Clock, timeoutMs: number, hooks: ReadBarrierHooks) {
    this.#memberId = memberId;
    this.#counter = Math.floor(clock.wallMs()) * COUNTS_PER_MS;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#hooks = hooks;
  }

  /** The leader is known to have led at this time, even if apply lags. */
  get confirmedMs(): number {
    return this.#hooks.ownReadIndex() === undefined ? this.#confirmedMs : this.#clock.nowMs();
  }

  /** Requests that arrived by this time have their read index applied. */
  get readIndexAppliedMs(): number {
    const own = this.#hooks.ownReadIndex();
    return own !== undefined && own <= this.#hooks.appliedIndex()
      ? this.#clock.nowMs()
      : this.#readIndexAppliedMs;
  }

  /** Queues a read; false when too many wait. */
  add(sink: ReadSink): boolean {
    if (this.#queued.length >= MAX_QUEUED_READS) return false;
    this.#queued.push(sink);
    return true;
  }

  /** Requests a confirmation of leadership, even without reads; `settled` follows. */
  confirmLeadership(): void {
    this.#isConfirmationWanted = true;
  }

  /** Forms a batch of the queued reads, and completes it at once if possible. */
  flush(): void {
    if (this.#requested !== undefined || (this.#queued.length === 0 && !this.#isConfirmationWanted)) return;
    this.#isConfirmationWanted = false;
    const nowMs = this.#clock.nowMs();
    const batch = new Batch(this.#queued, nowMs);
    this.#queued = [];
    const own = this.#hooks.ownReadIndex();
    if (own !== undefined) {
      this.#confirmedAt(own, batch);
      return;
    }
    this.#requested = batch;
    this.#request(batch);
  }

  #request(batch: Batch): void {
    const context = Buffer.allocUnsafe(16);
    context.writeBigUInt64BE(this.#memberId);
    context.writeDoubleBE(++this.#counter, 8);
    batch.contexts.push(context);
    this.#hooks.requestReadIndex(context);
  }

  /** Raft confirmed read indices. */
  confirm(states: readonly ConfirmedRead[]): void {
    const requested = this.#requested;
    if (requested === undefined) return;
    for (const state of states) {
      if (!requested.contexts.some((context) => equalBytes(state.context, context))) continue;
      this.#requested = undefined;
      this.#confirmedAt(state.index, requested);
      this.flush();
      return;
    }
  }

  /** Entries were applied. */
  applied(): void {
    if (this.#confirmed.length === 0) return;
    const appliedIndex = this.#hooks.appliedIndex();
    let done = 0;
    while (done < this.#confirmed.length && (this.#confirmed[done] as Batch).index <= appliedIndex) done++;
    for (const batch of this.#confirmed.splice(0, done)) this.#ready(batch);
  }

  /** The leader changed: reads that wait for the old one ask the new one. In etcd they fail. */
  leaderChanged(): void {
    const requested = this.#requested;
    if (requested === undefined) return;
    this.failed++;
    requested.contexts.length = 0;
    requested.requestedMs = this.#clock.nowMs();
    this.#request(requested);
  }

  /** Lets the owners of waiting reads refuse them. */
  shed(sickness: Sickness): void {
    const stays = (sink: ReadSink): boolean => sink.shed?.(sickness) !== true;
    this.#queued = this.#queued.splice(0).filter(stays).concat(this.#queued);
    for (const batch of [this.#requested, ...this.#confirmed]) {
      if (batch !== undefined) batch.sinks = batch.sinks.filter(stays);
    }
  }

  /** Retries the read index request, and fails reads that have timed out. */
  tick(): void {
    const nowMs = this.#clock.nowMs();
    const requested = this.#requested;
    if (requested !== undefined) {
      if (nowMs - requested.startedMs >= this.#timeoutMs) {
        this.#requested = undefined;
        this.slow++;
        for (const sink of requested.sinks) if (!sink.cancelled) sink.failed(errors.timeout);
        this.#hooks.settled();
        this.flush();
      } else if (nowMs - requested.requestedMs >= READ_INDEX_RETRY_MS) {
        requested.requestedMs = nowMs;
        this.#request(requested);
      }
    }
    while (this.#confirmed.length > 0) {
      const oldest = this.#confirmed[0] as Batch;
      if (nowMs - oldest.startedMs < this.#timeoutMs) break;
      this.#confirmed.shift();
      for (const sink of oldest.sinks) if (!sink.cancelled) sink.failed(errors.timeoutWaitAppliedIndex);
    }
  }

  stop(): void {
    const batches = this.#requested === undefined ? this.#confirmed : [...this.#confirmed, this.#requested];
    const sinks = [...batches.flatMap((batch) => batch.sinks), ...this.#queued];
    this.#requested = undefined;
    this.#confirmed = [];
    this.#queued = [];
    for (const sink of sinks) if (!sink.cancelled) sink.failed(errors.stopped);
  }

  #confirmedAt(index: number, batch: Batch): void {
    batch.index = index;
    this.#confirmedMs = batch.startedMs;
    if (batch.index <= this.#hooks.appliedIndex()) this.#ready(batch);
    else this.#confirmed.push(batch);
    this.#hooks.settled();
  }

  #ready(batch: Batch): void {
    this.#readIndexAppliedMs = batch.startedMs;
    const { sinks } = batch;
    for (let at = 0; at < sinks.length; at++) {
      const sink = sinks[at] as ReadSink;
      if (!sink.cancelled) sink.ready();
    }
  }
}

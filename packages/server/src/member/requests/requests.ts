// Accepts requests. Those of one event loop turn are handled together, in one flush at its end.

import { type Clock, EtcdError, errors } from '@quorate/base';
import type { Consensus } from '@quorate/raft';
import type { MvccStore } from '@quorate/storage';
import type { InternalOp } from '../../apply/internal-op.ts';
import type {
  ApplyResult,
  MemberPromoteChange,
  RaftOp,
  ReadSink,
  ResultSink,
} from '../../contracts/member-api.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import type { Cluster } from '../../membership/cluster.ts';
import type { DiskRoom } from '../fitness/disk-room.ts';
import type { Leadership } from '../leadership/leadership.ts';
import type { Lifecycle } from '../lifecycle.ts';
import type { LogDriver } from '../log/log-driver.ts';
import type { PrefixQuotas } from '../prefix-quota/prefix-quotas.ts';
import { QuotaGate } from '../prefix-quota/quota-gate.ts';
import type { V2Memory } from '../upkeep/v2-memory.ts';
import { earlyRefusal, mayNarrow, type RefusalState } from './early-refusal.ts';
import type { Proposals } from './proposals.ts';
import type { ReadBarriers } from './read-barriers.ts';

export interface RequestsOptions extends RefusalState {
  readonly node: Consensus;
  readonly clock: Clock;
  readonly lifecycle: Lifecycle;
  readonly proposals: Proposals;
  readonly reads: ReadBarriers;
  readonly driver: LogDriver;
  readonly leadership: Leadership;
  readonly transport: PeerTransport | undefined;
  readonly cluster: Cluster;
  readonly room: DiskRoom;
  readonly kv: MvccStore;
  readonly v2Memory: V2Memory;
  readonly prefixQuotas: PrefixQuotas | undefined;
}

export class Requests {
  readonly #options: RequestsOptions;
  readonly #clock: Clock;
  readonly #lifecycle: Lifecycle;
  readonly #proposals: Proposals;
  readonly #reads: ReadBarriers;
  readonly #driver: LogDriver;
  readonly #quotaGate: QuotaGate | undefined;
  /** Requests rejected on arrival; their sinks are called in the flush. */
  #rejected: { readonly sink: ResultSink | ReadSink; readonly error: EtcdError }[] = [];
  #flushScheduled = false;
  /** When the first request of this turn came. */
  #turnMs = 0;
  readonly #flushBound = (): void => this.flush();

  constructor(options: RequestsOptions) {
    this.#options = options;
    this.#clock = options.clock;
    this.#lifecycle = options.lifecycle;
    this.#proposals = options.proposals;
    this.#reads = options.reads;
    this.#driver = options.driver;
    this.#quotaGate =
      options.prefixQuotas &&
      new QuotaGate(options.prefixQuotas, {
        propose: (op, sink) => this.#propose(op, sink),
        readBarrier: (sink) => this.readBarrier(sink),
      });
  }

  /** Writes that wait for the verdict of a prefix quota. */
  get held(): number {
    return this.#quotaGate?.held ?? 0;
  }

  /** A client's write. */
  propose(op: RaftOp, sink: ResultSink, connection?: unknown): void {
    if (
      op.kind === 'memberPromote' &&
      !('isCaughtUp' in op.request) &&
      this.#forwardPromotion(op.request, sink)
    )
      return;
    if (op.kind === 'memberUpdate' || mayNarrow(op) || earlyRefusal(this.#options, op) !== undefined)
      this.#proposeUpToDate(op, sink, connection);
    else if (op.kind === 'v2') this.#proposeV2(op, sink);
    else this.#proposeWithinQuota(op, sink, connection);
  }

  /** Something that the member proposes by itself. */
  submit(
    op: RaftOp | InternalOp,
    done: (result: ApplyResult) => void,
    failed: (error: EtcdError) => void,
  ): void {
    const refusal = this.#lifecycle.isRunning ? earlyRefusal(this.#options, op) : errors.stopped;
    if (refusal !== undefined) {
      failed(refusal);
      return;
    }
    this.#proposals.addInternal(op, done, failed);
    this.scheduleFlush();
  }

  readBarrier(sink: ReadSink): void {
    this.scheduleFlush();
    if (!this.#lifecycle.isRunning) this.#rejected.push({ sink, error: errors.stopped });
    else if (!this.#reads.add(sink)) this.#rejected.push({ sink, error: errors.tooManyRequests });
  }

  /** Schedules a flush for the end of this turn. */
  scheduleFlush(): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    // Requests of one turn share a timestamp, because reading the clock for each is measurably slower.
    this.#turnMs = this.#clock.nowMs();
    this.#clock.defer(this.#flushBound);
  }

  flush(): void {
    this.#flushScheduled = false;
    this.deliverRejections();
    if (this.#lifecycle.isOver) return;
    this.#options.node.beginTurn(this.#clock.nowMs());
    // Reads first: they need not wait for this turn's sync.
    this.#reads.flush();
    if (!this.#driver.isSyncing) this.#options.room.check(this.#turnMs);
    // During a sync, proposals accumulate for the next batch.
    const hasMore = !this.#driver.isSyncing && this.#proposals.flush();
    this.#driver.pump();
    if (hasMore) this.scheduleFlush();
  }

  deliverRejections(): void {
    if (this.#rejected.length === 0) return;
    const rejected = this.#rejected;
    this.#rejected = [];
    for (const { sink, error } of rejected) if (!sink.cancelled) sink.failed(error);
  }

  #propose(op: RaftOp, sink: ResultSink): void {
    this.scheduleFlush();
    if (!this.#lifecycle.isRunning) this.#rejected.push({ sink, error: errors.stopped });
    else if (!this.#proposals.add(op, sink, this.#turnMs)) {
      this.#rejected.push({ sink, error: errors.tooManyRequests });
    }
  }

  #proposeV2(op: Extract<RaftOp, { kind: 'v2' }>, sink: ResultSink): void {
    const admitted = this.#options.v2Memory.admit(op.request, sink);
    if (admitted instanceof EtcdError) this.#rejected.push({ sink, error: admitted });
    else this.#propose(op, admitted);
    this.scheduleFlush();
  }

  #proposeWithinQuota(op: RaftOp, sink: ResultSink, connection: unknown): void {
    if (this.#quotaGate === undefined) this.#propose(op, sink);
    else this.#quotaGate.propose(op, sink, connection);
  }

  /** For a request that depends on current state: an update carries the member's learner flag, and a refusal must not be stale. */
  #proposeUpToDate(op: RaftOp, sink: ResultSink, connection: unknown): void {
    const failed = (error: EtcdError): void => {
      if (!sink.cancelled) sink.failed(error);
    };
    this.readBarrier({
      cancelled: false,
      ready: () => {
        const refusal = earlyRefusal(this.#options, op);
        if (refusal === undefined) this.#proposeWithinQuota(op, sink, connection);
        else failed(refusal);
      },
      failed,
    });
  }

  /** Forwards a promotion, because only the leader knows the learner's progress. False if it cannot or need not be forwarded. */
  #forwardPromotion({ id, token }: MemberPromoteChange, sink: ResultSink): boolean {
    const { leadership, transport, cluster, kv } = this.#options;
    const { leaderId } = leadership;
    if (!this.#lifecycle.isRunning || leadership.isLocal || leaderId === 0n || transport === undefined) {
      return false;
    }
    transport.promoteMember(leaderId, id, token).then(
      () => {
        // After a read barrier, the promotion is applied here too.
        this.readBarrier({
          cancelled: false,
          ready: () => {
            if (sink.cancelled) return;
            sink.done({
              kind: 'memberPromote',
              revision: kv.revision,
              member: cluster.member(id),
              members: cluster.members(),
            });
          },
          failed: (error) => {
            if (!sink.cancelled) sink.failed(error);
          },
        });
      },
      (error: unknown) => {
        if (!sink.cancelled) sink.failed(error instanceof EtcdError ? error : errors.timeout);
      },
    );
    return true;
  }
}

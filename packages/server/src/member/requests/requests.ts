// Accepts requests. Those of one event loop turn are handled together, in one flush at its end.

import { type Clock, coverageMark, EtcdError, errors, refusedBy } from '@quorate/base';
import type { Consensus } from '@quorate/raft';
import type { MvccStore } from '@quorate/storage';
import type {
  ApplyResult,
  MemberPromoteChange,
  RaftOp,
  ReadSink,
  ResultSink,
} from '../../contracts/member-api.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import type { InternalOp } from '../../state/apply/internal-op.ts';
import type { Cluster } from '../../state/membership/cluster.ts';
import type { Backlog } from '../admission/backlog.ts';
import { earlyRefusal, type RefusalState } from '../admission/early-refusal.ts';
import type { QueuedCaller } from '../admission/held-back.ts';
import type { DiskRoom } from '../fitness/disk-room.ts';
import type { Leadership } from '../leadership/leadership.ts';
import type { Lifecycle } from '../lifecycle.ts';
import type { LogDriver } from '../log/log-driver.ts';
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
  readonly transport: PeerTransport;
  readonly cluster: Cluster;
  readonly files: { readonly isLost: boolean };
  readonly room: DiskRoom;
  readonly kv: MvccStore;
  readonly backlog: Backlog;
}

/** The one caller to which all writes of an embedding program are attributed if they name a connection. */
const EMBEDDER: QueuedCaller = {
  identity: undefined,
  peer: { remoteAddress: '', remotePort: 0, encrypted: false, tlsCommonName: undefined },
};

export class Requests {
  readonly #options: RequestsOptions;
  readonly #clock: Clock;
  readonly #lifecycle: Lifecycle;
  readonly #proposals: Proposals;
  readonly #reads: ReadBarriers;
  readonly #driver: LogDriver;
  readonly #backlog: Backlog;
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
    this.#backlog = options.backlog;
  }

  /** An admin call, or a write of an embedding program. */
  propose(op: RaftOp, sink: ResultSink, connection?: unknown): void {
    if (
      op.kind === 'memberPromote' &&
      !('isCaughtUp' in op.request) &&
      this.#forwardPromotion(op.request, sink)
    )
      return;
    this.#backlog.propose(connection === undefined ? undefined : EMBEDDER, op, sink);
  }

  /** Proposes an entry on the member's own behalf. */
  submit(
    op: RaftOp | InternalOp,
    done: (result: ApplyResult) => void,
    failed: (error: EtcdError) => void,
  ): void {
    const refusal = this.#lifecycle.isRunning ? earlyRefusal(this.#options, op) : errors.stopped;
    if (refusal === undefined) this.#backlog.proposeInternal(op, { cancelled: false, done, failed });
    else failed(refusal);
  }

  readBarrier(sink: ReadSink): void {
    this.scheduleFlush();
    if (!this.#lifecycle.isRunning) this.#backlog.reject(sink, errors.stopped);
    else if (!this.#reads.add(sink))
      this.#backlog.reject(sink, refusedBy('waiting-requests', errors.tooManyRequests));
  }

  /** Schedules a flush for the end of this turn. @returns when the first request of this turn came */
  scheduleFlush(): number {
    if (this.#flushScheduled) return this.#turnMs;
    this.#flushScheduled = true;
    // Requests of one turn share a timestamp, because reading the clock for each is measurably slower.
    this.#turnMs = this.#clock.nowMs();
    this.#clock.defer(this.#flushBound);
    return this.#turnMs;
  }

  flush(): void {
    this.#flushScheduled = false;
    this.#backlog.deliverRejections();
    if (this.#lifecycle.isOver) return;
    const nowMs = this.#clock.nowMs();
    this.#options.node.beginTurn(nowMs);
    this.#reads.flush();
    // During a sync, proposals accumulate for the next batch. A sync that waits for lost files must not delay their refusal.
    const mustWait =
      (this.#driver.isSyncing && !this.#options.files.isLost) ||
      (this.#backlog.length > 0 && this.#options.room.holdsProposals(nowMs));
    const hasMore = !mustWait && this.#proposals.flush();
    this.#driver.pump();
    if (!hasMore) return;
    coverageMark('proposals beyond one batch continue in a later turn');
    this.scheduleFlush();
  }

  /** Forwards a promotion, because only the leader knows the learner's progress. False if it cannot or need not be forwarded. */
  #forwardPromotion({ id, token }: MemberPromoteChange, sink: ResultSink): boolean {
    const { leadership, transport, cluster, kv } = this.#options;
    const { leaderId } = leadership;
    if (!this.#lifecycle.isRunning || leadership.isLocal || leaderId === 0n) {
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

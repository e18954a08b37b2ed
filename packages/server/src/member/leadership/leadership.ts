// Tracks the leader, promotes and demotes the lessor, and decides whether reads need a quorum.
import { voteAmong } from '@quorate/admin/voters';
import { type Clock, type EtcdError, errors } from '@quorate/base';
import type { ConfState, Consensus } from '@quorate/raft';
import type { ServerConfig } from '../../config/index.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import type { Lessor } from '../../state/lease/lessor.ts';
import type { Cluster } from '../../state/membership/cluster.ts';
import { Listeners } from '../listeners.ts';
import type { Counters } from '../statistics.ts';

export interface LeadershipOptions {
  readonly node: Consensus;
  readonly cluster: Cluster;
  readonly lessor: Lessor;
  readonly clock: Clock;
  readonly counters: Counters;
  readonly transport: PeerTransport;
  readonly settings: ServerConfig;
}

export class Leadership {
  readonly changed = new Listeners<[leaderId: bigint]>();
  readonly #options: LeadershipOptions;
  /** 0n: none. */
  leaderId = 0n;
  /** When the present leader was first seen, wall-clock ms. */
  leaderSinceMs = 0;
  /** The term in which this member leads and has applied all entries of earlier terms, or 0. */
  #begunTerm = 0;
  #isSoleVoter = false;

  constructor(options: LeadershipOptions) {
    this.#options = options;
  }

  get isLocal(): boolean {
    return this.leaderId === this.#options.cluster.localId;
  }

  /** Whether this member is the only voter. */
  get isSoleVoter(): boolean {
    return this.#isSoleVoter;
  }

  confState(state: ConfState): void {
    const { voters } = state;
    const { localId } = this.#options.cluster;
    this.#isSoleVoter = voters.length === 1 && voters[0] === localId;
    this.#options.counters.isLearner = state.learners.includes(localId);
  }

  /** The leader or this member's role has changed. @returns whether the leader changed, including to none */
  roleChanged(): boolean {
    const { node, counters, lessor, clock } = this.#options;
    const isNew = node.leader !== this.leaderId;
    this.leaderId = node.leader;
    counters.hasLeader = node.leader !== 0n;
    counters.isLeader = node.isLeader;
    if (!node.isLeader) {
      this.#begunTerm = 0;
      lessor.demote();
    }
    if (!isNew) return false;
    lessor.leaderChanged(node.leader);
    this.leaderSinceMs = clock.wallMs();
    if (node.leader !== 0n) counters.leaderChangesSeen++;
    return true;
  }

  /**
   * An empty entry was applied: the first of a term, or an older leader's replacement for a rejected membership change.
   * @returns whether it begins this member's term as leader
   */
  termBegan(term: number): boolean {
    const { node, lessor, settings } = this.#options;
    if (!node.isLeader || term !== node.term || term === this.#begunTerm) return false;
    this.#begunTerm = term;
    // Extend the leases by this time. A Go etcd leader may keep renewing leases this long without
    // a quorum, and this member may have been elected before it stopped.
    lessor.promote(2 * settings.electionTimeoutMs);
    return true;
  }

  /** The commit index, if this member leads as the only voter: reads then need no confirmation. */
  ownReadIndex(): number | undefined {
    const { node } = this.#options;
    return this.#isSoleVoter && this.#begunTerm === node.term && node.isLeader
      ? node.log.committed
      : undefined;
  }

  /** The most likely reason why a request timed out. */
  timeoutError(startedMs: number): EtcdError {
    const { transport, cluster } = this.#options;
    if (this.leaderId === 0n) return errors.timeout;
    const connected = (id: bigint): boolean => {
      const since = transport.activeSinceMs(id);
      return since !== undefined && since <= startedMs;
    };
    if (!this.isLocal) return connected(this.leaderId) ? errors.timeout : errors.timeoutDueToConnectionLost;
    const members = cluster.members();
    const reached = members.filter(({ id }) => id === cluster.localId || connected(id)).length;
    // As in etcd, learners count here.
    return voteAmong(members.length).isWonBy(reached) ? errors.timeout : errors.timeoutDueToConnectionLost;
  }
}

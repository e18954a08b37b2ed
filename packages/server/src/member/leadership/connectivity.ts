// Tracks which members reach each other according to their reports, and for how
// long each voter has been better connected than the leader.
import type { MemberStatus } from '@quorate/raft';
import { RECONNECT } from '../limits.ts';
import type { MemberContext } from '../member-parts.ts';
import { type PeerReports, sendsNoReports } from './peer-reports.ts';

/** What would change if another voter led. */
export interface Reach {
  /** The number of other voting followers that it reaches. */
  readonly voters: number;
  /** A member, possibly a learner, that the leader reaches and it does not. */
  readonly loses?: bigint | undefined;
  /** A voter that it reaches and the leader does not. Undefined if it would lose another voter in exchange. */
  readonly gains?: bigint | undefined;
}

const UNKNOWN: Reach = { voters: 0 };

export class Connectivity {
  readonly #context: MemberContext;
  readonly #reports: PeerReports;
  /** The peers that ran Go etcd, which sends no `reaches`, when they were last heard from. */
  readonly #goPeers = new Set<bigint>();
  #voters = new Map<bigint, { readonly reach: Reach; readonly gainsSinceMs: number }>();
  /** The number of leadership offers made. Each doubles the delay before the next. */
  #offers = 0;
  #lastGainMs = 0;
  /**
   * The target of the last offer, if this member has a higher priority than that target. If the target becomes the leader, the
   * offer does not count in `#offers`.
   */
  #exempt: bigint | undefined;

  constructor(context: MemberContext, reports: PeerReports) {
    this.#context = context;
    this.#reports = reports;
  }

  /** The members that this member reaches, for its report. */
  get reached(): bigint[] {
    return this.#context.cluster.members().flatMap(({ id }) => (this.#reaches(id) ? id : []));
  }

  of(id: bigint): Reach {
    return this.#voters.get(id)?.reach ?? UNKNOWN;
  }

  get delayMs(): number {
    return Math.min(RECONNECT.delayMs * 2 ** this.#offers, RECONNECT.maxDelayMs);
  }

  hasLastingGain(id: bigint, nowMs: number): boolean {
    return nowMs - (this.#voters.get(id)?.gainsSinceMs ?? Infinity) >= this.delayMs;
  }

  /** Called at a leader's every tick, with all other members. */
  observe(peers: readonly MemberStatus[], nowMs: number): void {
    for (const id of this.#goPeers) if (!peers.some((peer) => peer.id === id)) this.#goPeers.delete(id);
    for (const { id } of peers) {
      const report = this.#reports.reportOf(id);
      if (report?.candidacy?.reaches !== undefined) this.#goPeers.delete(id);
      else if (sendsNoReports(this.#context, id)) this.#goPeers.add(id);
    }
    if (nowMs - this.#lastGainMs >= RECONNECT.stableMs) this.#offers = 0;
    const earlier = this.#voters;
    this.#voters = new Map();
    const voters = peers.filter(({ isLearner }) => !isLearner);
    if (voters.some(({ id }) => this.#goPeers.has(id))) return;
    for (const { id } of voters) {
      const reach = this.#compare(id, peers);
      const sinceMs = Math.min(earlier.get(id)?.gainsSinceMs ?? nowMs, nowMs);
      this.#voters.set(id, { reach, gainsSinceMs: reach.gains === undefined ? Infinity : sinceMs });
      if (reach.gains !== undefined) this.#lastGainMs = nowMs;
    }
  }

  /**
   * Counts a leadership offer. A successful offer to a member with a lower priority does not
   * lengthen the delay: this member's probation before it takes leadership back already grows. If
   * both grew, it would end up leading through every outage of its link.
   */
  offered(id: bigint, { isPreferred }: { readonly isPreferred: boolean }): void {
    this.#offers++;
    this.#exempt = isPreferred ? id : undefined;
    this.#voters.clear();
  }

  leaderChanged(id: bigint): void {
    this.#voters.clear();
    if (id === this.#exempt) this.#offers = Math.max(0, this.#offers - 1);
    if (id !== 0n) this.#exempt = undefined;
  }

  #compare(candidate: bigint, peers: readonly MemberStatus[]): Reach {
    const others = peers.filter(({ id }) => id !== candidate && !this.#goPeers.has(id));
    // A follower that responds to report requests counts as reached. If its disk stalls, it is silent in Raft under any leader.
    const isServed = ({ id, isResponding }: MemberStatus): boolean => isResponding || this.#reaches(id);
    const lost = others.filter((peer) => isServed(peer) && !this.#areLinked(candidate, peer.id));
    const voters = others.filter(({ id, isLearner }) => !isLearner && this.#areLinked(candidate, id));
    const keepsVoters = lost.every(({ isLearner }) => isLearner);
    return {
      voters: voters.length,
      loses: lost[0]?.id,
      gains: keepsVoters ? voters.find((voter) => !isServed(voter))?.id : undefined,
    };
  }

  /** Both directions count: a leader dials to send a snapshot, and a follower to renew a lease. */
  #areLinked(a: bigint, b: bigint): boolean {
    const claims = [this.#linksOf(a)?.includes(b), this.#linksOf(b)?.includes(a)];
    return claims.includes(true) && !claims.includes(false);
  }

  /** An open connection proves nothing, so the last request for a report must have succeeded too. */
  #reaches(id: bigint): boolean {
    return this.#linksOf(id) !== undefined && this.#context.transport.activeSinceMs(id) !== undefined;
  }

  #linksOf(id: bigint): readonly bigint[] | undefined {
    const report = this.#reports.reportOf(id);
    return report?.memberId === id && !this.#reports.isForeign(id) ? report.candidacy?.reaches : undefined;
  }
}

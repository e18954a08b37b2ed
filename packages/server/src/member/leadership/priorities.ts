// The state behind --leader-priority: the peers' priorities, how long each must stay healthy before it may lead, and the last
// `move-leader`. Every member counts its peers' failures, because a member that keeps restarting forgets its own.
import { hex64 } from '@quorate/base';
import type { MemberStatus } from '@quorate/raft';
import type { Candidacy } from '../../contracts/peer-report.ts';
import { LEADER_CHOICE, PRIORITY } from '../limits.ts';
import type { MemberContext } from '../member-parts.ts';
import { outpaces } from './choose-leader.ts';
import type { Connectivity } from './connectivity.ts';
import { isFit, type PeerReports, sendsNoReports } from './peer-reports.ts';

interface Peer {
  /** The last priority that it reported, or undefined if its software does not support priorities. */
  priority: number | undefined;
  /** Since when this leader has seen it healthy and caught up. */
  readySinceMs: number | undefined;
  /** The last time at which it could not reach a member that this leader reached. */
  lostMemberMs: number;
  /** How often it has lost leadership early, or has failed to take it. */
  failures: number;
  /** This member has offered it leadership, and has already counted that as a failure. */
  wasOffered: boolean;
}

export class Priorities {
  readonly #context: MemberContext;
  readonly #reports: PeerReports;
  readonly #peers = new Map<bigint, Peer>();
  #leader = { id: 0n, sinceMs: 0 };
  #pin = { id: 0n, untilMs: 0 };
  /** Until this time, this member counts as the target of a `move-leader`, according to a former leader's report. */
  #chosenUntilMs = 0;

  constructor(context: MemberContext, reports: PeerReports) {
    this.#context = context;
    this.#reports = reports;
  }

  /**
   * All priorities count as 0 if any voter lacks support for them. That voter would keep leadership, and could not report a
   * `move-leader`.
   */
  of(id: bigint): number {
    const { cluster, settings } = this.#context;
    for (const { priority } of this.#peers.values()) if (priority === undefined) return 0;
    return (id === cluster.localId ? settings.leaderPriority : this.#peers.get(id)?.priority) ?? 0;
  }

  /** The voter with the highest priority, if that is above this member's. */
  get preferredId(): bigint | undefined {
    let highest = this.#context.settings.leaderPriority ?? 0;
    let preferred: bigint | undefined;
    for (const [id, { priority = -Infinity }] of this.#peers)
      if (priority > highest) [preferred, highest] = [id, priority];
    return preferred;
  }

  /** Why a voter's priority does not count yet. */
  obstacleOf(id: bigint): string {
    for (const [other, { priority }] of this.#peers)
      if (priority === undefined) return `the software of member ${hex64(other)} has no priorities`;
    return this.#peers.get(id)?.readySinceMs === undefined
      ? 'it is sick, lags or has a slow disk'
      : `it must first stay healthy and connected for ${this.probationMs(id) / 1000} s`;
  }

  probationMs(id: bigint): number {
    return Math.min(
      PRIORITY.probationMs * 2 ** (this.#peers.get(id)?.failures ?? 0),
      PRIORITY.maxProbationMs,
    );
  }

  isProven(id: bigint, nowMs: number): boolean {
    return nowMs - (this.#peers.get(id)?.readySinceMs ?? nowMs) >= this.probationMs(id);
  }

  probationLeftMs(id: bigint, nowMs: number): number {
    const { readySinceMs = Infinity, lostMemberMs = nowMs } = this.#peers.get(id) ?? {};
    return Math.max(readySinceMs, lostMemberMs) + this.probationMs(id) - nowMs;
  }

  /** Called at a leader's every tick, with the other voters and the duration of its own syncs. */
  observe(
    voters: readonly MemberStatus[],
    connectivity: Connectivity,
    ownSyncMs: number,
    nowMs: number,
  ): void {
    const { transport, settings } = this.#context;
    for (const id of this.#peers.keys()) if (!voters.some((voter) => voter.id === id)) this.#peers.delete(id);
    for (const voter of voters) {
      const { id } = voter;
      const peer = this.#peerOf(id);
      const report = this.#reports.reportOf(id);
      if (report !== undefined || sendsNoReports(this.#context, id))
        peer.priority = report?.candidacy?.priority;
      const { syncMs = 0 } = report?.candidacy ?? {};
      const isSlower =
        syncMs >= LEADER_CHOICE.slowSync * settings.electionTimeoutMs && outpaces(ownSyncMs, syncMs);
      if (connectivity.of(id).loses !== undefined) peer.lostMemberMs = nowMs;
      const connectedSinceMs = transport.activeSinceMs(id);
      const isReady = isFit(this.#context, voter, report) && !isSlower && connectedSinceMs !== undefined;
      peer.readySinceMs = isReady ? Math.max(peer.readySinceMs ?? nowMs, connectedSinceMs) : undefined;
    }
  }

  /** The offer counts as a failure until the member has led for long enough. */
  offered(id: bigint): void {
    const peer = this.#peerOf(id);
    peer.failures++;
    peer.wasOffered = true;
    peer.readySinceMs = undefined;
  }

  leaderChanged(id: bigint): void {
    const { cluster, clock } = this.#context;
    const former = this.#leader;
    for (const peer of this.#peers.values()) peer.readySinceMs = undefined;
    if (id === 0n || id === former.id) return;
    this.#leader = { id, sinceMs: clock.nowMs() };
    if (former.id === 0n || former.id === cluster.localId) return;
    const peer = this.#peerOf(former.id);
    if (clock.nowMs() - former.sinceMs >= PRIORITY.stableMs) peer.failures = 0;
    else if (!peer.wasOffered) peer.failures++;
    peer.wasOffered = false;
  }

  /** Records the target of a `move-leader`. The peers are told at once, because this member is often stopped next. */
  pin(id: bigint): void {
    this.#pin = { id, untilMs: this.#context.clock.nowMs() + PRIORITY.pinMs };
    this.heard(this.reportedPin);
    this.#reports.announce();
  }

  get reportedPin(): Candidacy['pin'] {
    const remainingMs = Math.floor(this.#pin.untilMs - this.#context.clock.nowMs());
    return remainingMs > 0 ? { id: this.#pin.id, remainingMs } : undefined;
  }

  heard(pin: Candidacy['pin']): void {
    const { cluster, clock } = this.#context;
    if (pin?.id !== cluster.localId) return;
    const untilMs = clock.nowMs() + Math.min(pin.remainingMs, PRIORITY.pinMs);
    this.#chosenUntilMs = Math.max(this.#chosenUntilMs, untilMs);
  }

  isPinned(nowMs: number): boolean {
    return nowMs < this.#chosenUntilMs;
  }

  #peerOf(id: bigint): Peer {
    const peer = this.#peers.get(id) ?? {
      priority: 0,
      readySinceMs: undefined,
      lostMemberMs: -Infinity,
      failures: 0,
      wasOffered: false,
    };
    this.#peers.set(id, peer);
    return peer;
  }
}

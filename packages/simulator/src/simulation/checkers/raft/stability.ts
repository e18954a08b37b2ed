// A leader without a quorum steps down, and a follower with an active leader supports no campaign (Raft thesis, 4.2.3 and 6.2).
import { type Message, MessageType } from '@quorate/raft';
import type { MemberView } from './member-view.ts';

/**
 * How many election timeouts a leader may last without a quorum. It checks its quorum once per timeout, and each leadership
 * transfer that it starts by itself may postpone that check by another.
 */
const QUORUM_CHECK_TIMEOUTS = 6;

export class StabilityChecker {
  readonly #view: MemberView;
  /** Peers that this leader has heard from while it sent heartbeats for `#ledMs`. Pauses of the process do not count. */
  readonly #heard = new Set<bigint>();
  #ledMs = 0;
  #sentMs = 0;
  #heartbeatMs = 0;
  /**
   * Until this time, the member must consider the leader of `#activeTerm` active, because it responded to that leader's heartbeat
   * at once.
   */
  #activeUntilMs = 0;
  #activeTerm = 0;
  /** The process's total pause time when it sent that heartbeat response. */
  #pausedMs = 0;
  /** The highest term that the member has had a reason to enter or to vote in. */
  #openTerm = 0;

  constructor(view: MemberView) {
    this.#view = view;
  }

  /** The member has been told something that restarts its timers, or that makes it forget its leader. */
  excuse(): void {
    this.#heard.clear();
    this.#ledMs = this.#activeUntilMs = this.#heartbeatMs = 0;
  }

  received({ type, term, from, context }: Message): void {
    this.#heard.add(from);
    if (type === MessageType.MsgHeartbeat) this.#heartbeatMs = this.#view.host.clock.nowMs();
    const isRequest = type === MessageType.MsgVote || type === MessageType.MsgPreVote;
    // Only the requests of a leadership transfer have a context.
    if (isRequest && context.length === 0 && this.#mustIgnore(term)) return;
    this.#openTerm = Math.max(this.#openTerm, type === MessageType.MsgTimeoutNow ? term + 1 : term);
  }

  sending({ type, term, to, reject }: Message): void {
    const view = this.#view;
    const { clock, timing } = view.host;
    const isGrant = !reject && (type === MessageType.MsgVoteResp || type === MessageType.MsgPreVoteResp);
    if (isGrant && this.#mustIgnore(term))
      view.report('leader-stability', `accepts a campaign for term ${term} while its leader is active`);
    if (
      type === MessageType.MsgPreVote &&
      this.#activeUntilMs > 0 &&
      this.#mustIgnore(term, clock.pausedMs - this.#pausedMs)
    )
      view.report('leader-stability', 'campaigns although it has hardly run since the last heartbeat');
    if (
      type === MessageType.MsgHeartbeatResp &&
      clock.nowMs() - this.#heartbeatMs < 0.1 &&
      view.host.member?.leaderId() === to
    ) {
      this.#activeTerm = term;
      this.#pausedMs = clock.pausedMs;
      this.#activeUntilMs = clock.nowMs() + timing.heartbeatIntervalMs;
    }
    if (type !== MessageType.MsgHeartbeat) return;
    this.#ledMs += Math.min(clock.nowMs() - this.#sentMs, timing.heartbeatIntervalMs);
    this.#sentMs = clock.nowMs();
    if (this.#ledMs < QUORUM_CHECK_TIMEOUTS * timing.electionTimeoutMs) return;
    if (!view.isQuorum(view.configuration, (id) => id === view.id || this.#heard.has(id)))
      view.report(
        'leader-stability',
        `still leads after ${QUORUM_CHECK_TIMEOUTS} election timeouts without a quorum`,
      );
    this.excuse();
  }

  #mustIgnore(term: number, pausedMs = 0): boolean {
    const { host, wal } = this.#view;
    return (
      term === this.#activeTerm + 1 &&
      term > Math.max(this.#openTerm, wal.written.term) &&
      host.clock.nowMs() - pausedMs < this.#activeUntilMs
    );
  }
}

// The witness's timers: when the peer counts as away, and when it has caught up. They decide only when a member tries
// something, never whether that is safe. They count ticks, so that a pause of this process is not taken for the peer's silence.

import type { MemberStatus } from '@quorate/raft';
import { LEADER_CHOICE, WITNESS_AFTER } from '../limits.ts';
import type { LogDriver } from '../log/log-driver.ts';
import type { MemberContext } from '../member-parts.ts';
import { electionTicks } from '../timeouts.ts';

type Context = Pick<MemberContext, 'node' | 'contact' | 'settings' | 'clock'>;

export class PeerWatch {
  readonly #context: Context;
  readonly #driver: Pick<LogDriver, 'usualSyncMs' | 'stalledMs'>;
  #peer = 0n;
  #acknowledged = 0;
  #isLastRound = false;
  #isSick = false;
  /** For how long the peer has acknowledged nothing new, although this leader has stored more. */
  #stalledTicks = 0;
  /** For how long this member's own syncs have been fast. */
  #fastTicks = 0;
  /** The end of the log when this round of catching up began (Raft thesis, 4.2.1). */
  #round = { index: Number.POSITIVE_INFINITY, ticks: 0, earlierTicks: 0 };

  constructor(context: Context, driver: Pick<LogDriver, 'usualSyncMs' | 'stalledMs'>) {
    this.#context = context;
    this.#driver = driver;
  }

  /** How far the peer has this leader's log; 0 on a follower. */
  get acknowledged(): number {
    return this.#status?.acknowledged ?? 0;
  }

  /** Whether this member makes no progress together with its peer. */
  get isAway(): boolean {
    return this.#isSick || this.isOutOfStep;
  }

  /** The same, whatever the peer says of its health. One with a full disk still stores the entries that add no data. */
  get isOutOfStep(): boolean {
    const { contact, settings } = this.#context;
    const [status, isGone] = [this.#status, contact.isGone(this.#peer)];
    if (status !== undefined) {
      const isStalled = this.#exceeds(this.#stalledTicks, WITNESS_AFTER.followerStalled);
      return isGone || !status.isResponding || status.awaitsSnapshot || isStalled;
    }
    const timeouts = isGone ? WITNESS_AFTER.leaderGone : WITNESS_AFTER.leaderSilent;
    return contact.silentTicks >= timeouts * electionTicks(settings);
  }

  /** Whether this member's own disk is why the two make no progress. It counts as sick only later. */
  get isOwnSyncStalled(): boolean {
    const { clock, settings } = this.#context;
    return this.#exceeds(this.#driver.stalledMs(clock.nowMs()) / settings.heartbeatIntervalMs, 1);
  }

  /**
   * Whether this member's syncs show that a stall of its peer is not one of both disks. They must have been fast for as long as a
   * stall takes to be reported, because two disks that hang together do not recover at the same moment.
   */
  get isOwnDiskFast(): boolean {
    return !this.#isOwnSyncSlow && this.#fastTicks >= electionTicks(this.#context.settings);
  }

  get #isOwnSyncSlow(): boolean {
    const { clock, settings } = this.#context;
    const syncMs = Math.max(this.#driver.usualSyncMs, this.#driver.stalledMs(clock.nowMs()));
    return syncMs >= LEADER_CHOICE.slowSync * settings.electionTimeoutMs;
  }

  /** Whether the peer follows this leader so closely that waiting for it would hardly delay a write. */
  get hasCaughtUp(): boolean {
    return this.#isLastRound && !this.isAway;
  }

  get #status(): MemberStatus | undefined {
    return this.#context.node.replication().find(({ id }) => id === this.#peer);
  }

  /** @param isSick whether only the peer cannot store writes */
  tick(peer: bigint, isSick: boolean): void {
    const { node } = this.#context;
    this.#peer = peer;
    this.#isSick = isSick;
    this.#fastTicks = this.#isOwnSyncSlow ? 0 : this.#fastTicks + 1;
    const { acknowledged } = this;
    const isStalled = node.isLeader && acknowledged === this.#acknowledged && acknowledged < node.log.durable;
    this.#acknowledged = acknowledged;
    this.#stalledTicks = isStalled ? this.#stalledTicks + 1 : 0;
    const hasEndedRound = acknowledged >= Math.min(this.#round.index, node.log.last);
    const { ticks, earlierTicks } = this.#round;
    // A peer with a slow disk never gets closer. Waiting for that would leave every write on one disk.
    const limit = ticks >= earlierTicks ? WITNESS_AFTER.steadyRound : WITNESS_AFTER.lastRound;
    this.#isLastRound = hasEndedRound && !this.#exceeds(ticks, limit);
    if (hasEndedRound) this.#round = { index: node.log.last, ticks: 0, earlierTicks: ticks };
    else this.#round.ticks++;
  }

  /** Allows for two syncs on top, because the peer's disk may be as slow as this member's. */
  #exceeds(ticks: number, electionTimeouts: number): boolean {
    const { heartbeatIntervalMs, electionTimeoutMs } = this.#context.settings;
    return ticks * heartbeatIntervalMs > electionTimeouts * electionTimeoutMs + 2 * this.#driver.usualSyncMs;
  }
}

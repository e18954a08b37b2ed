// The witness's timers: when the peer counts as away, and when it has caught up. They decide only when a member tries
// something, never whether that is safe. They count ticks, so that a pause of this process is not taken for the peer's silence.
import type { MemberStatus } from '@quorate/raft';
import { WITNESS_AFTER } from '../limits.ts';
import type { LogDriver } from '../log/log-driver.ts';
import type { MemberContext } from '../member-parts.ts';

type Context = Pick<MemberContext, 'node' | 'contact' | 'settings'>;

export class PeerWatch {
  /** Whether this member makes no progress together with its peer. */
  isAway = false;
  /** Whether the peer follows this leader so closely that waiting for it would hardly delay a write. */
  hasCaughtUp = false;
  readonly #context: Context;
  readonly #driver: Pick<LogDriver, 'usualSyncMs'>;
  #acknowledged = 0;
  /** For how long the peer has acknowledged nothing new, although this leader has stored more. */
  #stalledTicks = 0;
  /** The end of the log when this round of catching up began (Raft thesis, 4.2.1). */
  #round = { index: Number.POSITIVE_INFINITY, ticks: 0 };

  constructor(context: Context, driver: Pick<LogDriver, 'usualSyncMs'>) {
    this.#context = context;
    this.#driver = driver;
  }

  /** What this leader knows about the peer's log; undefined on a follower. */
  statusOf(peer: bigint): MemberStatus | undefined {
    return this.#context.node.replication().find(({ id }) => id === peer);
  }

  tick(peer: bigint): void {
    const { node, contact, settings } = this.#context;
    const status = this.statusOf(peer);
    const { acknowledged = 0 } = status ?? {};
    const isStalled =
      status !== undefined && acknowledged === this.#acknowledged && acknowledged < node.log.durable;
    this.#acknowledged = acknowledged;
    this.#stalledTicks = isStalled ? this.#stalledTicks + 1 : 0;
    if (status === undefined) {
      const timeouts = contact.isGone(peer) ? WITNESS_AFTER.leaderGone : WITNESS_AFTER.leaderSilent;
      this.isAway = contact.silentTicks >= timeouts * settings.electionTicks;
    } else {
      const hasStalled = this.#exceeds(this.#stalledTicks, WITNESS_AFTER.followerStalled);
      this.isAway = contact.isGone(peer) || !status.isResponding || hasStalled;
    }
    const hasEndedRound = acknowledged >= Math.min(this.#round.index, node.log.last);
    this.hasCaughtUp =
      hasEndedRound && !this.isAway && !this.#exceeds(this.#round.ticks, WITNESS_AFTER.lastRound);
    if (hasEndedRound) this.#round = { index: node.log.last, ticks: 0 };
    else this.#round.ticks++;
  }

  /** Allows for two syncs on top, because the peer's disk may be as slow as this member's. */
  #exceeds(ticks: number, electionTimeouts: number): boolean {
    const { heartbeatIntervalMs, electionTimeoutMs } = this.#context.settings;
    return ticks * heartbeatIntervalMs > electionTimeouts * electionTimeoutMs + 2 * this.#driver.usualSyncMs;
  }
}

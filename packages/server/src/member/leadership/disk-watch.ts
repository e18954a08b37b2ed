// A leader that cannot write must not lead: its heartbeats would prevent the election of one that can. When its WAL sync
// stalls, or stays slower than a follower's, it transfers leadership, and steps down if that fails.
import { type Clock, hex64 } from '@quorate/base';
import type { Consensus } from '@quorate/raft';
import type { Logger } from '../../contracts/logger.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import {
  OUTRUN_SYNCS,
  SLOW_DISK_SHARE,
  SLOW_TRANSFER_INTERVAL_MS,
  STEP_DOWN_AFTER_SHARE,
  TRANSFER_AFTER_SHARE,
} from '../limits.ts';
import type { MemberSettings } from '../settings.ts';

export interface DiskWatchOptions {
  readonly node: Consensus;
  readonly transport: PeerTransport | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: MemberSettings;
  /** The duration of the current sync so far, and the average duration. */
  readonly stalledMs: (nowMs: number) => number;
  readonly averageSyncMs: () => number;
}

export class DiskWatch {
  readonly #options: DiskWatchOptions;
  /** Consecutive slow syncs that a follower finished first. */
  #outrun = 0;
  #nextSlowTransferMs = Number.NEGATIVE_INFINITY;
  /** Whether leadership was offered during the sync under way. */
  #offered = false;

  constructor(options: DiskWatchOptions) {
    this.#options = options;
  }

  /** A sync has ended. */
  synced(): void {
    const { node, settings, averageSyncMs } = this.#options;
    this.#offered = false;
    node.setEligibility({ mayLead: true });
    if (averageSyncMs() < SLOW_DISK_SHARE * settings.electionTimeoutMs || !node.isLeader) {
      this.#outrun = 0;
      return;
    }
    const isOutrun = node
      .replication()
      .some(
        ({ id, isLearner, acknowledged }) => id !== node.id && !isLearner && acknowledged >= node.log.handed,
      );
    this.#outrun = isOutrun ? this.#outrun + 1 : 0;
  }

  /** Called at every tick. @returns whether it started a transfer or stepped down */
  tick(nowMs: number): boolean {
    const { node, logger, settings, stalledMs, averageSyncMs } = this.#options;
    if (!node.isLeader) {
      this.#outrun = 0;
      return false;
    }
    const stalled = stalledMs(nowMs);
    if (stalled >= STEP_DOWN_AFTER_SHARE * settings.electionTimeoutMs) {
      if (!this.#hasOtherVoters()) return false;
      logger.error('WAL sync stalled; stepping down', {
        'local-member-id': hex64(node.id),
        'sync-took': `${Math.round(stalled)}ms`,
      });
      node.setEligibility({ mayLead: false });
      return true;
    }
    if (stalled >= TRANSFER_AFTER_SHARE * settings.electionTimeoutMs) {
      if (this.#offered) return false;
      this.#offered = true;
      return this.#transferLeadership('WAL sync stalled; transferring leadership', stalled);
    }
    if (this.#outrun < OUTRUN_SYNCS || nowMs < this.#nextSlowTransferMs) return false;
    this.#outrun = 0;
    this.#nextSlowTransferMs = nowMs + SLOW_TRANSFER_INTERVAL_MS;
    return this.#transferLeadership(
      'slow disk; transferring leadership to a faster follower',
      averageSyncMs(),
    );
  }

  #hasOtherVoters(): boolean {
    const { node } = this.#options;
    return node.replication().some(({ id, isLearner }) => id !== node.id && !isLearner);
  }

  /** Transfers to the connected voter with the longest log, preferring recently active ones. */
  #transferLeadership(message: string, syncMs: number): boolean {
    const { node, transport, logger } = this.#options;
    const [transferee] = node
      .replication()
      .filter(
        ({ id, isLearner }) => id !== node.id && !isLearner && transport?.activeSinceMs(id) !== undefined,
      )
      .sort((a, b) => Number(b.isResponding) - Number(a.isResponding) || b.acknowledged - a.acknowledged);
    if (transferee === undefined) return false;
    logger.warn(message, {
      'local-member-id': hex64(node.id),
      'transferee-member-id': hex64(transferee.id),
      'sync-took': `${Math.round(syncMs)}ms`,
    });
    node.handOver(transferee.id);
    return true;
  }
}

// Campaigns early when no other leader can exist, and transfers leadership at shutdown or on request.

import { majorityOf } from '@quorate/admin/voters';
import { type Clock, errors, hex64, type Random, sleep } from '@quorate/base';
import type { Consensus } from '@quorate/raft';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import type { Cluster } from '../../state/membership/cluster.ts';
import type { Lifecycle } from '../lifecycle.ts';
import {
  CAMPAIGN_SPREAD,
  EARLY_CAMPAIGNS,
  STOP_POLL_MS,
  TRANSFER_ATTEMPTS,
  TRANSFER_SYNCS,
} from '../limits.ts';
import type { ApplyLoop } from '../log/apply-loop.ts';
import type { LogDriver } from '../log/log-driver.ts';
import { requestTimeoutMs } from '../timeouts.ts';
import type { Leadership } from './leadership.ts';
import type { Succession } from './succession.ts';

export interface ElectionsOptions {
  readonly node: Consensus;
  readonly driver: LogDriver;
  readonly loop: ApplyLoop;
  readonly leadership: Leadership;
  readonly succession: Succession;
  readonly lifecycle: Lifecycle;
  readonly cluster: Cluster;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly settings: ServerConfig;
}

export class Elections {
  readonly #options: ElectionsOptions;
  /** Peers that could be reached before there was a leader. */
  readonly #reached = new Set<bigint>();
  #firstIsDue: boolean;

  constructor(options: ElectionsOptions) {
    this.#options = options;
    // Without pre-vote, an early campaign could depose a leader that has not been heard from yet.
    this.#firstIsDue = options.settings.initialElectionTickAdvance && options.settings.preVote;
  }

  /** A lone voter need not wait for an election timeout to win. */
  campaignIfAlone(): void {
    const { leadership, node, loop } = this.#options;
    if (!leadership.isSoleVoter || node.leader !== 0n || !loop.isIdle) return;
    this.#campaign();
  }

  /**
   * If no leader has been seen since startup, there is no timeout to wait for, so it campaigns as soon as a quorum is reachable.
   */
  peerReachable(id: bigint): void {
    const { leadership, cluster } = this.#options;
    if (!this.#firstIsDue || leadership.leaderSinceMs !== 0) return;
    this.#reached.add(id);
    if (!majorityOf(cluster.members()).canServe(({ id }) => id === cluster.localId || this.#reached.has(id)))
      return;
    this.#firstIsDue = false;
    this.#campaignSoon(EARLY_CAMPAIGNS);
  }

  /**
   * A peer's process has exited. If it was the leader, the election timeout is skipped: that only protects leaders that may
   * still be alive.
   */
  peerGone(id: bigint): void {
    this.#replaceLeader(id, 'leader is down; skipping the election timeout');
  }

  /**
   * Skips the election timeout if the leader was removed. This member now rejects that leader's
   * messages, so it would see neither a leadership transfer nor the leader's exit.
   */
  peerRemoved(id: bigint): void {
    const { leadership, clock } = this.#options;
    if (id !== leadership.leaderId) return;
    // Deferred, because the removal is applied from within the Raft loop.
    clock.defer(() => this.#replaceLeader(id, 'leader was removed; skipping the election timeout'));
  }

  #replaceLeader(id: bigint, message: string): void {
    const { lifecycle, leadership, node, driver, logger } = this.#options;
    if (!lifecycle.isRunning || id !== leadership.leaderId || leadership.isLocal) return;
    logger.warn(message, { 'leader-member-id': hex64(id) });
    node.leaderExited();
    driver.pump();
    this.#campaignSoon(EARLY_CAMPAIGNS);
  }

  /** Transfers leadership before a stop, to spare the others an election. Best effort. */
  async transferLeadership(first: bigint): Promise<void> {
    const { cluster, logger, succession } = this.#options;
    const tried: bigint[] = [];
    for (
      let transferee: bigint | undefined = first;
      transferee !== undefined && tried.length < TRANSFER_ATTEMPTS;
      transferee = succession.successor(tried)
    ) {
      tried.push(transferee);
      const fields = { 'local-member-id': hex64(cluster.localId), 'transferee-member-id': hex64(transferee) };
      logger.info('handing over leadership', fields);
      const error = await this.#offer(transferee);
      if (error === undefined) return logger.info('leadership transfer finished', fields);
      logger.warn('could not hand over leadership', { ...fields, error });
    }
  }

  /** Waits for a transfer and its election. @returns why it failed; undefined once any other member leads */
  async #offer(transferee: bigint): Promise<string | undefined> {
    const { leadership, transport, clock, settings, driver } = this.#options;
    // Allow time for the transfer's syncs. An offer to a second member while the first is still syncing would split the vote.
    const waitMs = settings.electionTimeoutMs + TRANSFER_SYNCS * driver.usualSyncMs;
    const deadlineMs = clock.nowMs() + Math.min(waitMs, requestTimeoutMs(settings));
    this.#transfer(transferee);
    while (leadership.isLocal || leadership.leaderId === 0n) {
      if (transport.activeSinceMs(transferee) === undefined) return 'the transferee disconnected';
      if (clock.nowMs() >= deadlineMs && !this.#isTransferring) return errors.timeout.message;
      await sleep(clock, STOP_POLL_MS);
    }
    return undefined;
  }

  /** Raft extends a transfer if the disks are slow. A failed member no longer ticks Raft, so its transfer would never time out. */
  get #isTransferring(): boolean {
    const { lifecycle, node } = this.#options;
    return lifecycle.isRunning && node.obstacle('entry') === 'transferring';
  }

  /** Starts a leadership transfer if this member leads and has a transferee. Does not wait for it. */
  resign(): void {
    const { lifecycle, succession } = this.#options;
    const transferee = succession.successor();
    if (lifecycle.isRunning && transferee !== undefined) this.#transfer(transferee);
  }

  /** Transfers leadership and waits for it. @throws EtcdError notLeader, badLeaderTransferee, timeout */
  moveLeader(target: bigint): Promise<void> {
    const { leadership, cluster, clock, settings } = this.#options;
    if (!leadership.isLocal) return Promise.reject(errors.notLeader);
    const member = cluster.member(target);
    if (member === undefined || member.isLearner) return Promise.reject(errors.badLeaderTransferee);
    this.#options.succession.priorities.pin(target);
    if (target === cluster.localId) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const deadline = clock.setTimer(requestTimeoutMs(settings), () => {
        unsubscribe();
        reject(errors.timeout);
      });
      const unsubscribe = leadership.changed.add((leaderId) => {
        if (leaderId !== target) return;
        deadline.cancel();
        unsubscribe();
        resolve();
      });
      this.#transfer(target);
    });
  }

  #transfer(target: bigint): void {
    this.#options.node.beginTurn(this.#options.clock.nowMs());
    this.#options.node.handOver(target);
    this.#options.driver.pump();
  }

  /** Campaigns after a random delay, and again if the votes were split or rejected. */
  #campaignSoon(attempts: number): void {
    const { clock, random, settings, lifecycle, node } = this.#options;
    clock.setTimer((0.5 + random.nextFloat() * CAMPAIGN_SPREAD) * settings.heartbeatIntervalMs, () => {
      if (!lifecycle.isRunning || node.leader !== 0n) return;
      this.#campaign();
      if (attempts > 1) this.#campaignSoon(attempts - 1);
    });
  }

  #campaign(): void {
    const { node, driver } = this.#options;
    node.campaign();
    driver.pump();
  }
}

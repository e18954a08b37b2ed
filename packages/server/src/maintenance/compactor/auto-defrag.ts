// --auto-defrag: defragments this member's store when most of its file is free, or when that helps against NOSPACE or a full
// disk.
//
// Members take turns without a log entry, which NOSPACE or a Go member could refuse. Each announces that it is busy before it
// asks the others, so of two that begin together, at least one sees the other and waits. Waiting for a turn and for a healthy
// cluster only protects availability, so a member that already refuses writes skips both.
import { type Clock, hex64, type Random, type Timer } from '@quorate/base';
import { AlarmType } from '@quorate/proto';
import { type Backend, type MvccStore, roomForCopy } from '@quorate/storage';
import type { Fitness } from '../../contracts/fitness.ts';
import type { Standing } from '../../contracts/healing.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { Waits } from '../../contracts/upkeep.ts';
import { QUOTA_CLEAR_SHARE } from '../../state/apply/limits.ts';
import {
  DEFRAG_CHECK_MS,
  DEFRAG_MIN_FREE_BYTES,
  DEFRAG_MIN_GAIN_SHARE,
  DEFRAG_RETRY_MS,
  DEFRAG_URGENT_RETRY_MS,
} from './limits.ts';

export interface DefragMember
  extends Pick<MemberApi, 'memberId' | 'membership' | 'alarms' | 'leaderId' | 'status' | 'isStopping'> {
  readonly backend: Pick<Backend, 'size' | 'slackBytes' | 'defragment'>;
  readonly kv: Pick<MvccStore, 'compacting' | 'compactRevision'>;
  readonly fitness: Pick<Fitness, 'causes' | 'space' | 'hasLostFiles'>;
  readonly waits: Waits;
  /** The number of defragmentations that are running or about to begin. Peers can see whether there are any. */
  defragmentations: number;
}

export interface AutoDefragOptions {
  readonly member: DefragMember;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Requests a peer's state (`Standing`). Never rejects. */
  ask(peerURLs: readonly string[]): Promise<Standing>;
}

const PURPOSES = {
  alarm: 'it clears NOSPACE',
  disk: 'the disk is full',
  routine: 'most of the file is free',
} as const;

interface Plan {
  readonly purpose: keyof typeof PURPOSES;
  readonly copyBytes: number;
  readonly gainBytes: number;
}

/** Whether the member refuses writes until the plan is carried out. */
function isUrgent({ purpose }: Plan): boolean {
  return purpose === 'alarm' || purpose === 'disk';
}

export class AutoDefrag {
  readonly #options: AutoDefragOptions;
  #timer: Timer | undefined;
  #isStopped = false;
  /** For each purpose, the expected gain of the last run if that run gained nothing, and otherwise 0. */
  readonly #futileBytes = { alarm: 0, disk: 0, routine: 0 };
  /**
   * The cached slack (unused bytes in partly filled pages). Measuring it reads the whole store, and
   * under NOSPACE only a compaction or a defragmentation changes the result.
   */
  #slack = { state: '', bytes: 0 };
  /** Consecutive failures, and the time of the last. */
  #failures = { count: 0, atMs: 0 };

  constructor(options: AutoDefragOptions) {
    this.#options = options;
    this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** The jitter keeps two members that waited for each other from colliding again. */
  #schedule(): void {
    if (this.#isStopped) return;
    const { member, clock, random, logger } = this.#options;
    this.#timer = clock.setTimer(DEFRAG_CHECK_MS + random.nextBelow(DEFRAG_CHECK_MS), () => {
      this.#check().then(
        () => this.#schedule(),
        (error: Error) => {
          if (this.#isStopped || member.isStopping()) return;
          this.#failures = { count: this.#failures.count + 1, atMs: clock.nowMs() };
          logger.warn('automatic defragmentation failed', {
            error: error.message,
            'retry-after': `${this.#retryMs / 1000}s`,
          });
          this.#schedule();
        },
      );
    });
  }

  get #isDiskFull(): boolean {
    return this.#options.member.fitness.causes.includes('disk-full');
  }

  get #retryMs(): number {
    if (!this.#isDiskFull && !this.#hasAlarm(AlarmType.NOSPACE)) return DEFRAG_RETRY_MS;
    return Math.min(DEFRAG_URGENT_RETRY_MS * 2 ** (this.#failures.count - 1), DEFRAG_RETRY_MS);
  }

  async #check(): Promise<void> {
    const { member, clock } = this.#options;
    const waitFor = (reason: string | undefined): void =>
      member.waits.note('automatic defragmentation', reason);
    if (member.kv.compacting || member.defragmentations > 0) return;
    const plan = await this.#plan();
    if (plan === undefined || plan.gainBytes < 2 * this.#futileBytes[plan.purpose]) return waitFor(undefined);
    if (this.#failures.count > 0 && clock.nowMs() - this.#failures.atMs < this.#retryMs)
      return waitFor('the last attempt failed');
    member.defragmentations++;
    try {
      const obstacle = this.#ownObstacle(plan) ?? (await this.#peerObstacle(plan)) ?? this.#ownObstacle(plan);
      if (this.#isStopped || member.isStopping()) return;
      waitFor(obstacle);
      if (obstacle === undefined) await this.#run(plan);
    } finally {
      member.defragmentations--;
    }
  }

  async #plan(): Promise<Plan | undefined> {
    const { member } = this.#options;
    const { bytes, bytesInUse, quotaBytes } = member.backend.size();
    const freeBytes = bytes - bytesInUse;
    const excessBytes = this.#hasAlarm(AlarmType.NOSPACE)
      ? quotaBytes - member.status().dbSizeQuota * QUOTA_CLEAR_SHARE
      : -1;
    const freesDisk = this.#isDiskFull;
    if (excessBytes >= 0 || freesDisk) {
      // Measure the slack again only if the usage has changed. Leases still expire under the alarm, so that takes a step
      // of 1%. Without an alarm the other members go on writing, so it takes a doubling or halving.
      const slackBytes = await this.#slackBytes(
        Math.round(excessBytes >= 0 ? 100 * Math.log(bytesInUse) : Math.log2(bytesInUse)),
      );
      const sizes = { copyBytes: bytesInUse - slackBytes, gainBytes: freeBytes + slackBytes };
      // Free pages do not count toward the quota, so only merging partly empty ones can help.
      if (excessBytes >= 0 && slackBytes > excessBytes) return { purpose: 'alarm', ...sizes };
      if (freesDisk && sizes.gainBytes >= Math.max(DEFRAG_MIN_FREE_BYTES, DEFRAG_MIN_GAIN_SHARE * bytes))
        return { purpose: 'disk', ...sizes };
    }
    // Require more free than used bytes. The copy is then smaller than what was
    // written since the last one, which bounds disk wear.
    if (freeBytes > bytesInUse && freeBytes >= DEFRAG_MIN_FREE_BYTES)
      return { purpose: 'routine', copyBytes: bytesInUse, gainBytes: freeBytes };
    return undefined;
  }

  async #slackBytes(size: number): Promise<number> {
    const { kv, backend } = this.#options.member;
    const state = `${kv.compactRevision}/${size}`;
    if (this.#slack.state !== state) {
      // Set first, so that a measurement that fails is not repeated at every check.
      this.#slack = { state, bytes: 0 };
      this.#slack.bytes = await backend.slackBytes();
    }
    return this.#slack.bytes;
  }

  #hasAlarm(type: number): boolean {
    return this.#options.member.alarms().some(({ alarm }) => alarm === type);
  }

  #ownObstacle(plan: Plan): string | undefined {
    const { member } = this.#options;
    const { causes, space, hasLostFiles } = member.fitness;
    if (hasLostFiles) return 'the files of this member were deleted or replaced';
    if (this.#hasAlarm(AlarmType.CORRUPT)) return 'the CORRUPT alarm is raised';
    if (space && space.freeBytes < roomForCopy(plan.copyBytes))
      return 'the disk has no room for a copy of the store';
    if (isUrgent(plan)) return undefined;
    if (member.leaderId() === 0n) return 'there is no leader';
    return causes.length > 0 ? `this member is sick: ${causes.join(', ')}` : undefined;
  }

  async #peerObstacle(plan: Plan): Promise<string | undefined> {
    if (isUrgent(plan)) return undefined;
    const { member, ask } = this.#options;
    const peers = member.membership.members().filter(({ id }) => id !== member.memberId);
    const states = await Promise.all(
      peers.map(async ({ id, peerURLs, isLearner }) => {
        const standing = await ask(peerURLs);
        const peer = `member ${hex64(id)}`;
        // Do not wait for an unhealthy learner. No quorum needs it, and one that was never started may stay forever.
        const fault = (text: string) => (isLearner ? undefined : `${peer} ${text}`);
        if (standing.kind !== 'member' || (standing.memberId ?? id) !== id)
          return { fault: fault('does not respond') };
        if (standing.hasQuorum === false || standing.isSick) return { fault: fault('is not healthy') };
        return { turn: standing.isDefragmenting ? `${peer} is defragmenting` : undefined };
      }),
    );
    return states.find(({ fault }) => fault)?.fault ?? states.find(({ turn }) => turn)?.turn;
  }

  async #run(plan: Plan): Promise<void> {
    const { purpose, gainBytes } = plan;
    const {
      member: { backend },
      logger,
    } = this.#options;
    const before = backend.size();
    logger.info('starting automatic defragmentation', {
      reason: PURPOSES[purpose],
      'current-db-size-bytes': before.bytes,
      'current-db-size-in-use-bytes': before.bytesInUse,
    });
    await backend.defragment({ mergesPages: isUrgent(plan), isAutomatic: true });
    const after = backend.size();
    const hasGained = purpose === 'alarm' ? after.quotaBytes < before.quotaBytes : after.bytes < before.bytes;
    this.#futileBytes[purpose] = hasGained ? 0 : gainBytes;
    this.#failures.count = 0;
    this.#slack.state = '';
    logger.info('finished automatic defragmentation', { 'current-db-size-bytes': after.bytes });
  }
}

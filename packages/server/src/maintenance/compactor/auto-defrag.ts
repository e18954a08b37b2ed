// --auto-defrag: defragments this member's store when most of its file is free, or when that clears NOSPACE.
//
// Members take turns without a log entry, which NOSPACE or a Go member could refuse. Each announces that it is busy before it asks
// the others, so of two that begin together, at least one sees the other and waits.
import type { Clock, Random, Timer } from '@quorate/base';
import { AlarmType } from '@quorate/proto';
import { type Backend, type MvccStore, roomForCopy } from '@quorate/storage';
import type { Fitness } from '../../contracts/fitness.ts';
import type { Standing } from '../../contracts/healing.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { QUOTA_CLEAR_SHARE } from '../../state/apply/limits.ts';
import { DEFRAG_CHECK_MS, DEFRAG_MIN_FREE_BYTES, DEFRAG_RETRY_MS } from './limits.ts';

export interface DefragMember
  extends Pick<MemberApi, 'memberId' | 'membership' | 'alarms' | 'leaderId' | 'status' | 'isStopping'> {
  readonly backend: Pick<Backend, 'size' | 'slackBytes' | 'defragment'>;
  readonly kv: Pick<MvccStore, 'compacting' | 'compactRevision'>;
  readonly fitness: Pick<Fitness, 'reasons' | 'space'>;
  /** Running or about to begin. Peers see whether there are any. */
  defragmentations: number;
}

export interface AutoDefragOptions {
  readonly member: DefragMember;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Never rejects. */
  ask(peerURLs: readonly string[]): Promise<Standing>;
}

interface Plan {
  readonly clearsAlarm: boolean;
  readonly copyBytes: number;
  readonly gainBytes: number;
}

export class AutoDefrag {
  readonly #options: AutoDefragOptions;
  #timer: Timer | undefined;
  #isStopped = false;
  /** What the last run should have gained, if it gained nothing. */
  #futileBytes = 0;
  /** Measuring reads the whole store, and under NOSPACE only a compaction or a defragmentation changes the result. */
  #slack = { state: '', bytes: 0 };
  #loggedObstacle: string | undefined;

  constructor(options: AutoDefragOptions) {
    this.#options = options;
    this.#schedule(DEFRAG_CHECK_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** The random part keeps two members from waiting for each other again. */
  #schedule(delayMs: number): void {
    if (this.#isStopped) return;
    const { clock, random, logger } = this.#options;
    this.#timer = clock.setTimer(delayMs + random.nextBelow(DEFRAG_CHECK_MS), () => {
      this.#check().then(
        () => this.#schedule(DEFRAG_CHECK_MS),
        (error: Error) => {
          if (!this.#isStopped)
            logger.warn('automatic defragmentation failed', {
              error: error.message,
              'retry-after': `${DEFRAG_RETRY_MS / 60_000}m`,
            });
          this.#schedule(DEFRAG_RETRY_MS);
        },
      );
    });
  }

  async #check(): Promise<void> {
    const { member, logger } = this.#options;
    const plan = member.kv.compacting || member.defragmentations > 0 ? undefined : await this.#plan();
    if (plan === undefined || plan.gainBytes < 2 * this.#futileBytes) return;
    member.defragmentations++;
    try {
      const obstacle = this.#ownObstacle(plan) ?? (await this.#peerObstacle()) ?? this.#ownObstacle(plan);
      if (this.#isStopped || member.isStopping()) return;
      if (obstacle === undefined) await this.#run(plan);
      else if (obstacle !== this.#loggedObstacle)
        logger.info('postponed automatic defragmentation', { reason: obstacle });
      this.#loggedObstacle = obstacle;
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
    if (excessBytes >= 0) {
      // Free pages do not count toward the quota, so only merging partly empty ones can help.
      const state = `${member.kv.compactRevision}/${bytesInUse}`;
      if (this.#slack.state !== state)
        this.#slack = { state, bytes: (await member.backend.slackBytes?.()) ?? 0 };
      const slackBytes = this.#slack.bytes;
      if (slackBytes > excessBytes)
        return { clearsAlarm: true, copyBytes: bytesInUse - slackBytes, gainBytes: freeBytes + slackBytes };
    }
    // The copy is then smaller than what was written since the last one, which bounds the wear.
    const isMostlyFree = freeBytes > bytesInUse && freeBytes >= DEFRAG_MIN_FREE_BYTES;
    return isMostlyFree ? { clearsAlarm: false, copyBytes: bytesInUse, gainBytes: freeBytes } : undefined;
  }

  #hasAlarm(type: number): boolean {
    return this.#options.member.alarms().some(({ alarm }) => alarm === type);
  }

  #ownObstacle({ copyBytes }: Plan): string | undefined {
    const { member } = this.#options;
    const { reasons, space } = member.fitness;
    if (member.leaderId() === 0n) return 'there is no leader';
    if (reasons.length > 0) return `this member is sick: ${reasons.join(', ')}`;
    if (this.#hasAlarm(AlarmType.CORRUPT)) return 'the CORRUPT alarm is raised';
    return space !== undefined && space.freeBytes < roomForCopy(copyBytes)
      ? 'the disk has no room for a copy of the store'
      : undefined;
  }

  async #peerObstacle(): Promise<string | undefined> {
    const { member, ask } = this.#options;
    const peers = member.membership.members().filter(({ id }) => id !== member.memberId);
    const obstacles = peers.map(async ({ id, name, peerURLs }) => {
      const standing = await ask(peerURLs);
      const peer = `member ${name || peerURLs[0]}`;
      if (standing.kind !== 'member' || (standing.memberId ?? id) !== id) return `${peer} does not respond`;
      if (standing.hasQuorum === false || standing.isSick) return `${peer} is not healthy`;
      return standing.isDefragmenting ? `${peer} is defragmenting` : undefined;
    });
    return (await Promise.all(obstacles)).find(Boolean);
  }

  async #run({ clearsAlarm, gainBytes }: Plan): Promise<void> {
    const {
      member: { backend },
      logger,
    } = this.#options;
    const before = backend.size();
    logger.info('starting automatic defragmentation', {
      reason: clearsAlarm ? 'it clears NOSPACE' : 'most of the file is free',
      'current-db-size-bytes': before.bytes,
      'current-db-size-in-use-bytes': before.bytesInUse,
    });
    await backend.defragment({ mergesPages: clearsAlarm });
    const after = backend.size();
    const hasGained = clearsAlarm ? after.quotaBytes < before.quotaBytes : after.bytes < before.bytes;
    this.#futileBytes = hasGained ? 0 : gainBytes;
    logger.info('finished automatic defragmentation', { 'current-db-size-bytes': after.bytes });
  }
}

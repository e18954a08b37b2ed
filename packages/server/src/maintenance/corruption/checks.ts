// Starts the periodic hash comparisons that the settings enable.
import { type Clock, hex64 } from '@quorate/base';
import { raiseCorruptAlarm, UNKNOWN_MEMBER } from './alarm.ts';
import type { Asking } from './ask-all.ts';
import { CompactionCheck } from './compaction-check.ts';
import { LeaderTask } from './leader-task.ts';
import { compareData } from './monitor.ts';

export interface CheckSettings {
  /** `--corrupt-check-time`; 0: off. */
  readonly intervalMs: number;
  /** `--compact-hash-check-time`; 0: off. */
  readonly compactionIntervalMs: number;
}

/** Starts the enabled checks. @returns a function that stops them */
export function startChecks(asking: Asking, settings: CheckSettings, clock: Clock): () => void {
  const { member, logger } = asking;
  const tasks: LeaderTask[] = [];
  const start = (what: string, failure: string, intervalMs: number, run: () => Promise<unknown>): void => {
    if (intervalMs <= 0) return;
    logger.info(`enabled ${what}`, {
      'local-member-id': hex64(member.memberId),
      interval: `${intervalMs}ms`,
    });
    const failed = (error: Error): void => logger.warn(failure, { error: error.message });
    tasks.push(new LeaderTask({ member, clock, intervalMs, run, failed }));
  };
  start('corruption checking', 'the corruption check did not complete', settings.intervalMs, () =>
    compareData(asking),
  );
  const compactions = new CompactionCheck(asking);
  start('compaction hash checking', 'failed to check compaction hashes', settings.compactionIntervalMs, () =>
    compactions.run(),
  );
  // Unlike the checks above, which run only on the leader, every member compares its store's digest with its peers', and raises
  // the alarm if its own data is in doubt. This also detects a corrupt leader, and works if the leader computes no digests.
  const stopDigests = member.agreement.onDigestMismatch(() => {
    if (!member.agreement.digests().isInDoubt) return;
    // Between two members, no majority can ever tell which is wrong.
    const canBeSettled = member.membership.members().length > 2;
    raiseCorruptAlarm(member, canBeSettled ? member.memberId : UNKNOWN_MEMBER, logger);
  });
  return () => {
    stopDigests();
    for (const task of tasks) task.stop();
  };
}

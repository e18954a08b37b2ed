// Connects scheduled backups to a member.
import { type Clock, hex64 } from '@quorate/base';
import type { Metrics } from '../../api/ops/metrics.ts';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { BackupDirectory } from '../../maintenance/backup/backup-directory.ts';
import { BackupScheduler } from '../../maintenance/backup/scheduler.ts';
import { hasCorruptAlarm, UNKNOWN_MEMBER } from '../../maintenance/corruption/alarm.ts';
import { readBarrier } from '../../maintenance/corruption/ask-all.ts';
import { openMaintenanceSnapshot, type StoreFile } from '../../peer/snapshot-files/index.ts';

/** Backups run from when the member is ready until it stops. */
export function startBackups(
  config: ServerConfig,
  member: MemberApi,
  metrics: Metrics,
  clock: Clock,
  logger: Logger,
): void {
  const settings = config.backup;
  if (settings === undefined) return;
  const prefix = `backup-${hex64(member.clusterId)}-${hex64(member.memberId)}-`;
  const scheduler = new BackupScheduler({
    settings,
    directory: new BackupDirectory(settings.directory, prefix, [
      config.dataDir,
      config.walDir || config.dataDir,
    ]),
    openSnapshot: () => openSoundSnapshot(member, clock),
    counters: metrics.bindBackups(settings.intervalMs),
    clock,
    logger,
  });
  member.onReady(() => scheduler.start());
  member.onStopping(() => scheduler.stop());
}

/** Stale or suspect data must not count as a success, nor push good backups out. */
async function openSoundSnapshot(member: MemberApi, clock: Clock): Promise<StoreFile> {
  await readBarrier(member);
  if (hasCorruptAlarm(member, member.memberId) || hasCorruptAlarm(member, UNKNOWN_MEMBER)) {
    throw new Error('a CORRUPT alarm is active for this member');
  }
  return openMaintenanceSnapshot(member, { member, clock, isAllowed: () => true });
}

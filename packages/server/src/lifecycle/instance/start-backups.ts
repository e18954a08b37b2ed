// Connects scheduled backups to a member.
import { type Clock, hex64 } from '@quorate/base';
import type { Metrics } from '../../api/ops/metrics.ts';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { BackupDirectory } from '../../maintenance/backup/backup-directory.ts';
import { BackupScheduler } from '../../maintenance/backup/scheduler.ts';
import { confirmCurrent } from '../../maintenance/corruption/confirm-current.ts';
import { openMaintenanceSnapshot } from '../../peer/snapshot-files/index.ts';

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
    async openSnapshot() {
      await confirmCurrent(member);
      return openMaintenanceSnapshot(member, { member, clock, isAllowed: () => true });
    },
    history: () => member.agreement.history()?.id ?? '',
    counters: metrics.bindBackups(settings.intervalMs),
    clock,
    logger,
  });
  member.onReady(() => scheduler.start());
  member.onStopping(() => scheduler.stop());
}

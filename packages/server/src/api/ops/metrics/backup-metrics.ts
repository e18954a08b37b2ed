// quorate_backup_*: present only with --backup-dir.
import type { BackupCounters } from '../../../maintenance/backup/scheduler.ts';
import type { Exposition } from './exposition.ts';

export function addBackupMetrics(page: Exposition, intervalMs: number): BackupCounters {
  const counters: BackupCounters = { lastSuccessWallMs: 0, failures: 0 };
  page.gauge(
    'quorate_backup_last_success_timestamp_seconds',
    'Unix time of the newest scheduled backup; 0 if there is none.',
    () => counters.lastSuccessWallMs / 1000,
  );
  page.gauge('quorate_backup_interval_seconds', 'The value of --backup-interval.', () => intervalMs / 1000);
  page.counter('quorate_backup_failures_total', 'Scheduled backups that failed.', () => counters.failures);
  return counters;
}

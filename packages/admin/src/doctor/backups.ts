// Findings about scheduled backups and the archive.
import { formatDuration } from '../format.ts';
import type { Metrics } from '../metrics.ts';
import { type ClusterFacts, etcdctl, type Finding, type RespondingMember, responding } from './facts.ts';

/** The backup interval that is assumed for a member that does not publish its own. */
const BACKUP_INTERVAL_SECONDS = 24 * 3600;
/** A backup may be late by one interval, but no more than this. */
const BACKUP_DELAY_SECONDS = 3600;
/** Unless a backup has failed, a large store gets this long to write one, however short the interval is. */
const BACKUP_DURATION_SECONDS = 600;
const ARCHIVE_LAG_SECONDS = 30;

function* checkMember(
  facts: ClusterFacts,
  { name, metrics, clockOffsetMs }: RespondingMember,
): Generator<Finding> {
  const command = etcdctl(facts, ['snapshot', 'save', `backup-${Math.floor(facts.nowMs / 1000)}.db`]);
  const about = { severity: 'warning', members: [name], command } as const;
  const [last] = metrics.samples('quorate_backup_last_success_timestamp_seconds');
  // The time of the backup comes from the member's clock.
  const ageSeconds = (facts.nowMs + (clockOffsetMs?.[0] ?? 0)) / 1000 - (last?.value ?? 0);
  const hasNone = last?.value === 0;
  const hasFailed = metrics.sum('quorate_backup_failures_total') > 0;
  const intervalSeconds = metrics.sum('quorate_backup_interval_seconds') || BACKUP_INTERVAL_SECONDS;
  const delaySeconds = Math.max(
    Math.min(intervalSeconds, BACKUP_DELAY_SECONDS),
    hasFailed ? 0 : BACKUP_DURATION_SECONDS,
  );
  const isLate = ageSeconds > intervalSeconds + delaySeconds;
  if (last !== undefined && (hasNone ? hasFailed : isLate)) {
    yield {
      ...about,
      check: 'backup',
      problem: hasNone
        ? `All backups of ${name} have failed.`
        : `The last backup of ${name} is ${formatDuration(ageSeconds)} old.`,
      advice:
        'Its log gives the reason. Check the space and permissions of --backup-dir, and save a snapshot meanwhile.',
    };
  }
  const problem = archiveProblem(metrics);
  if (problem !== undefined) {
    yield {
      ...about,
      severity: restorePointAgeSeconds(metrics) === Number.POSITIVE_INFINITY ? 'critical' : 'warning',
      check: 'archive',
      problem,
      advice: `The log of ${name} gives the reason. Check --archive-url, its credentials and the bucket's lifecycle rules, and save a snapshot meanwhile.`,
    };
  }
  if (metrics.sum('quorate_archive_other_clusters') > 0) {
    yield {
      ...about,
      check: 'archive-shared',
      problem: 'Another cluster has written to this archive in the last hour.',
      advice: `A restore will ask which cluster is meant. Give each cluster its own --archive-url, and save a snapshot before you change it. The log of ${name} names the other cluster's spans.`,
    };
  }
}

/** The age of the newest state that can be restored from the archive. */
export const restorePointAgeSeconds = (metrics: Metrics): number =>
  metrics.sum('quorate_archive_restore_point_age_seconds');

function archiveProblem(metrics: Metrics): string | undefined {
  const ageSeconds = restorePointAgeSeconds(metrics);
  // Unless something has failed, a member gets some time to upload its first base snapshot.
  const isOverdue =
    metrics.sum('quorate_archive_lag_seconds') > ARCHIVE_LAG_SECONDS ||
    metrics.sum('quorate_archive_failures_total') > 0;
  if (ageSeconds <= ARCHIVE_LAG_SECONDS || !isOverdue) return undefined;
  if (ageSeconds === Number.POSITIVE_INFINITY)
    return 'Nothing of this cluster can be restored from the archive.';
  return `The newest point that is known to be restorable from the archive is ${formatDuration(ageSeconds)} old.`;
}

export function* checkBackups(facts: ClusterFacts): Generator<Finding> {
  for (const member of responding(facts)) yield* checkMember(facts, member);
}

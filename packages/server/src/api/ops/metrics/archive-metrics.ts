// quorate_archive_*: present only with --archive-url.
import type { ArchiveCounters } from '../../../maintenance/archive/upload/archived-member.ts';
import type { Exposition } from './exposition.ts';

export function addArchiveMetrics(page: Exposition): ArchiveCounters {
  const counters: ArchiveCounters = { lagMs: 0, isUploading: false, failures: 0, uploadedBytes: 0 };
  page.gauge(
    'quorate_archive_lag_seconds',
    'Age of the oldest applied entry that cannot be restored from the archive yet; 0 if there is none.',
    () => counters.lagMs / 1000,
  );
  page.gauge(
    'quorate_archive_restore_point_age_seconds',
    'Age of the newest point that can be restored from the archive; 0 if that is the current state, +Inf if there is none.',
    () => (counters.restorePointAgeMs ?? Number.POSITIVE_INFINITY) / 1000,
  );
  page.gauge(
    'quorate_archive_other_clusters',
    'Other clusters that have written to the same archive URL in the last hour.',
    () => counters.otherClusters ?? 0,
  );
  page.gauge('quorate_archive_is_uploader', 'Whether this member uploads to the archive.', () =>
    Number(counters.isUploading),
  );
  page.counter('quorate_archive_failures_total', 'Archive operations that failed.', () => counters.failures);
  page.counter(
    'quorate_archive_uploaded_bytes_total',
    'Bytes uploaded to the archive.',
    () => counters.uploadedBytes,
  );
  return counters;
}

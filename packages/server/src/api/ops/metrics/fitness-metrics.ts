// quorate_member_sick and quorate_disk_*: whether the member can serve, and how much disk space it has.
import { type Fitness, SICK_CAUSES } from '../../../contracts/fitness.ts';
import type { Exposition } from './exposition.ts';

export function addFitnessMetrics(page: Exposition, fitness: Fitness): void {
  page.gauges('quorate_member_sick', 'Whether the member cannot serve, by reason.', () =>
    SICK_CAUSES.map((cause) => [{ reason: cause }, Number(fitness.causes.includes(cause))]),
  );
  page.gauge(
    'quorate_member_needs_restart',
    'Whether its files are missing, another member has all its writes, and a restart may help.',
    () => Number(fitness.needsRestart),
  );
  page.gauges('quorate_disk_free_bytes', 'Free space on the file system of the data directory.', () =>
    fitness.space === undefined ? [] : [[{}, fitness.space.freeBytes]],
  );
  page.gauges('quorate_disk_missing_bytes', 'Space to free before a full disk takes writes again.', () =>
    fitness.missingBytes.map((bytes, at) => [{ directory: at === 0 ? 'data' : 'wal' }, bytes]),
  );
  page.gauges('quorate_disk_size_bytes', 'Size of the file system of the data directory.', () =>
    fitness.space === undefined ? [] : [[{}, fitness.space.totalBytes]],
  );
}

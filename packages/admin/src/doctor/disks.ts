// Findings about the members' disks: free space and sync latency.
import { formatCount, formatSize } from '../format.ts';
import { type Interval, Metrics, quantile } from '../metrics.ts';
import { checkAgain, topAt } from './commands.ts';
import { conditionOf } from './condition.ts';
import { type ClusterFacts, type Finding, type RespondingMember, responding } from './facts.ts';
import { loadOf } from './load.ts';
import { formatMissing } from './reclaim.ts';
import { settingsOf } from './settings.ts';
import { diskRemedy } from './space.ts';

const FSYNC = 'etcd_disk_wal_fsync_duration_seconds';
/** A disk is slow if the quantile `share` of its sync times is at least `seconds`, measured over at least `syncs` syncs. */
const FSYNC_LIMITS = [
  { share: 0.5, syncs: 10, seconds: 0.02, label: 'Half of the' },
  { share: 0.99, syncs: 500, seconds: 0.25, label: 'One in a hundred' },
] as const;
/** If a process is at most this old, its totals since startup count as recent. */
const RECENT_SECONDS = 300;
/** A volume is nearly full if less than this share is free, unless the free space is ample for the store. */
const FREE_SHARE = 0.1;
const AMPLE_FREE_BYTES = 2 * 1024 ** 3;

const syncsIn = ([before, after]: Interval): number =>
  after.sum(`${FSYNC}_count`) - before.sum(`${FSYNC}_count`);

/** Whether the syncs between two scrapes are slow, but too few to judge. A later scrape may then settle it. */
export function hasTooFewSlowSyncs(interval: Interval): boolean {
  const [{ share, syncs, seconds }] = FSYNC_LIMITS;
  return syncsIn(interval) < syncs && (quantile([interval], FSYNC, share) ?? 0) >= seconds;
}

/**
 * A quantile of recent sync times. Totals since startup would hide a disk that just became slow, and blame one that has
 * recovered.
 */
function recentSyncSeconds(
  facts: ClusterFacts,
  member: RespondingMember,
  share: number,
  syncs: number,
): number {
  const { metrics, earlierMetrics = metrics, clockOffsetMs } = member;
  const observed: Interval = [earlierMetrics, metrics];
  if (syncsIn(observed) >= syncs) return quantile([observed], FSYNC, share) ?? 0;
  const reported = metrics.samples('quorate_disk_wal_fsync_recent_seconds');
  if (reported.length > 0)
    return reported.find(({ labels }) => Number(labels['quantile']) === share)?.value ?? 0;
  const ageSeconds =
    (facts.nowMs + (clockOffsetMs?.[0] ?? 0)) / 1000 - metrics.sum('process_start_time_seconds');
  const total: Interval = [new Metrics(''), metrics];
  return ageSeconds <= RECENT_SECONDS && syncsIn(total) >= syncs ? (quantile([total], FSYNC, share) ?? 0) : 0;
}

function* checkLatency(facts: ClusterFacts, member: RespondingMember): Generator<Finding> {
  for (const { share, syncs, seconds, label } of FSYNC_LIMITS) {
    const took = recentSyncSeconds(facts, member, share, syncs);
    if (took < seconds) continue;
    const top = loadOf(member) && topAt(facts, member, '--once', '--sort', 'in');
    const remedy = settingsOf(member).hasWalDir
      ? 'move its --wal-dir to a faster one'
      : 'give the WAL an SSD of its own';
    yield {
      check: 'slow-disk',
      severity: 'warning',
      members: [member.name],
      problem: `The disk of ${member.name} is slow. ${label} recent WAL syncs took ${formatCount(took * 1000)} ms or more.`,
      advice: `Slow syncs delay writes and cause elections. Check the disk with iostat -x, and ${remedy}.${top ? ' The member is busy, and top shows who writes the most.' : ''}`,
      command: top || checkAgain(facts),
    };
    return;
  }
}

/** A sentence with a leading space. */
function describeMissing({ metrics }: RespondingMember): string {
  const amounts = metrics
    .samples('quorate_disk_missing_bytes')
    .filter(({ value }) => value > 0)
    .map(
      ({ labels, value }) =>
        `${formatMissing(value)} more are free${labels['directory'] === 'wal' ? ' in its --wal-dir' : ''}`,
    );
  return amounts.length > 0 ? ` It accepts writes again once ${amounts.join(', and ')}.` : '';
}

function describeShortage(
  facts: ClusterFacts,
  member: RespondingMember,
): Pick<Finding, 'severity' | 'problem'> | undefined {
  const { name, metrics } = member;
  const [free, size] = [metrics.sum('quorate_disk_free_bytes'), metrics.sum('quorate_disk_size_bytes')];
  const store = metrics.sum('etcd_mvcc_db_total_size_in_bytes');
  const isFull = conditionOf(facts, member) === 'disk-full';
  // A defragmentation or a snapshot from the leader needs room for a second copy of the store.
  const wanted = Math.min(FREE_SHARE * size, Math.max(AMPLE_FREE_BYTES, 2 * store));
  if (!isFull && free >= wanted) return undefined;
  const missing = isFull ? describeMissing(member) : ` Free at least ${formatMissing(wanted - free)}.`;
  const amounts = `${formatSize(free)} of ${formatSize(size)} are free, and the store takes ${formatSize(store)}`;
  return {
    severity: isFull ? 'critical' : 'warning',
    problem: `The disk of ${name} is ${isFull ? 'full, so it refuses writes' : 'nearly full'}: ${amounts}.${missing}`,
  };
}

export function* checkDisks(facts: ClusterFacts): Generator<Finding> {
  const remedy = diskRemedy(
    facts,
    responding(facts).filter((member) => describeShortage(facts, member)),
  );
  const advice = `${remedy ? `${remedy.advice} If that is not enough, enlarge` : 'Enlarge'} the volume of the data directory, or remove other files from it. Never delete files under member/.`;
  const command = remedy?.command ?? checkAgain(facts);
  for (const member of responding(facts)) {
    const shortage = describeShortage(facts, member);
    if (shortage !== undefined)
      yield { check: 'disk-space', ...shortage, members: [member.name], advice, command };
    yield* checkLatency(facts, member);
  }
}

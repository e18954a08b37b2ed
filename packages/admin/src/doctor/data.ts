// Findings about the stored data: differences, alarms, space and disks.
import { formatCount, formatSize, hexId } from '../format.ts';
import { type Interval, Metrics, quantile } from '../metrics.ts';
import {
  type ClusterFacts,
  etcdctlAt,
  type Finding,
  isQuorate,
  leaderOf,
  type MemberFacts,
  namesOf,
  type RespondingMember,
  responding,
} from './facts.ts';

/** The share of the quota from which members log a warning too. */
const QUOTA_WARNING_SHARE = 0.8;
/** A history this long has outlived the usual retention periods. */
const UNCOMPACTED_REVISIONS = 10_000;
/** How much of the history the suggested compaction keeps, for watchers that lag. */
const KEPT_REVISIONS = 1000;
const FSYNC = 'etcd_disk_wal_fsync_duration_seconds';
/** A disk is slow if this share of at least this many syncs does not finish within the time. */
const FSYNC_LIMITS = [
  { share: 0.5, syncs: 10, seconds: 0.02, label: 'Half of the' },
  { share: 0.99, syncs: 500, seconds: 0.25, label: 'One in a hundred' },
] as const;

/** The groups of members that agree on a value, largest first. */
function groups(members: readonly MemberFacts[], pick: (member: MemberFacts) => unknown): MemberFacts[][] {
  const values = new Set(members.map(pick).filter((value) => value !== undefined));
  return [...values]
    .map((value) => members.filter((one) => pick(one) === value))
    .sort((a, b) => b.length - a.length);
}

const describeGroups = (parts: readonly MemberFacts[][]): string =>
  parts.map((part) => namesOf(part).join(', ')).join(' versus ');

/** Members compare digests of both stores themselves, which needs no login and includes v2 keys. */
function* checkDigests(facts: ClusterFacts): Generator<Finding> {
  const peers = ({ metrics }: RespondingMember, result: string): number =>
    metrics.sum('quorate_digest_peers', (labels) => labels['result'] === result);
  const witnesses = responding(facts).filter((member) => peers(member, 'different') > 0);
  if (witnesses.length === 0) return;
  const members = namesOf(witnesses.filter((member) => peers(member, 'different') > peers(member, 'equal')));
  yield {
    check: 'members-differ',
    severity: 'critical',
    members,
    problem: `The data of ${members.join(', ') || 'a member'} differs from that of other members.`,
    advice:
      'A member that the majority outvotes resyncs by itself. If it does not, save a snapshot of each and replace it.',
    command: 'etcdctl alarm list',
  };
}

function* checkHistories(facts: ClusterFacts): Generator<Finding> {
  const members = namesOf(
    responding(facts).filter(({ metrics }) => metrics.sum('quorate_history_foreign_peers') > 0),
  );
  if (members.length === 0) return;
  yield {
    check: 'foreign-history',
    severity: 'warning',
    members,
    problem: `A peer with another history is kept out by ${members.join(', ')}.`,
    advice: 'It was restored separately or missed a restore. The log line "rejected a peer" says what to do.',
    command: 'etcdctl endpoint status --cluster -w table',
  };
}

function* checkAgreement(facts: ClusterFacts): Generator<Finding> {
  const { members } = facts;
  const clusters = groups(members, ({ clusterId }) => clusterId);
  if (clusters.length > 1) {
    yield {
      check: 'different-clusters',
      severity: 'critical',
      members: namesOf(clusters.slice(1).flat()),
      problem: `The endpoints belong to different clusters: ${describeGroups(clusters)}.`,
      advice:
        'Clients that use them all see different data. Check --endpoints, and how each member was started.',
      command: 'etcdctl endpoint status -w fields',
    };
    return;
  }
  for (const comparable of groups(members, ({ hash }) => hash?.scope)) {
    const parts = groups(comparable, ({ hash }) => hash?.value);
    if (parts.length === 1) continue;
    yield {
      check: 'members-differ',
      severity: 'critical',
      members: namesOf(parts.slice(1).flat()),
      problem: `Members hold different data at the same revision: ${describeGroups(parts)}.`,
      advice: 'Save a snapshot of each, then replace the member that differs from the majority.',
      command: 'etcdctl endpoint hashkv --cluster -w table',
    };
    return;
  }
  yield* checkDigests(facts);
}

/** It discards at least half of the history. Undefined if there is none, because the command would then fail. */
function compactCommand({ metrics }: RespondingMember, keptRevisions: number): string | undefined {
  const revision = metrics.sum('etcd_debugging_mvcc_current_revision');
  const history = revision - Math.max(1, metrics.sum('etcd_debugging_mvcc_compact_revision'));
  if (history <= 0) return undefined;
  return `etcdctl compaction ${revision - Math.min(keptRevisions, Math.floor(history / 2))}`;
}

/** Only a Quorate member can rank the prefixes. */
function spaceAdvice(facts: ClusterFacts): string {
  const member = responding(facts).find(isQuorate);
  return member ? ` ${etcdctlAt(member, 'top --space')} shows what fills the store.` : '';
}

function alarmsOf({ metrics, statusErrors = [] }: RespondingMember): { type: string; id: string }[] {
  const samples = metrics.samples('etcd_debugging_server_alarms').filter(({ value }) => value > 0);
  const errors = [...statusErrors.join().matchAll(/memberID:(\d+)\s+alarm:(\w+)/g)];
  return [
    ...samples.map(({ labels }) => ({ type: labels['alarm_type'] ?? '', id: labels['server_id'] ?? '' })),
    ...errors.map(([, id = '', type = '']) => ({ type, id: hexId(id) })),
  ];
}

function* checkAlarms(facts: ClusterFacts, witness: RespondingMember): Generator<Finding> {
  const alarms = responding(facts).flatMap(alarmsOf);
  for (const type of ['CORRUPT', 'NOSPACE']) {
    const ids = alarms.filter((alarm) => alarm.type === type).map(({ id }) => id);
    if (ids.length === 0) continue;
    const members = namesOf(facts.members.filter(({ id }) => ids.includes(id)));
    const isFull = type === 'NOSPACE';
    yield {
      check: 'alarm',
      severity: 'critical',
      members,
      problem: `The ${type} alarm is raised for ${members.join(', ') || 'a member'}, so the cluster rejects writes.`,
      advice: isFull
        ? `Delete keys that are not needed, then discard the history and free its space.${spaceAdvice(facts)}`
        : 'A Quorate member resyncs by itself if a majority agrees. Otherwise replace it, then disarm the alarm.',
      command: isFull
        ? [compactCommand(witness, 0), 'etcdctl defrag --cluster', 'etcdctl alarm disarm']
            .filter(Boolean)
            .join(' && ')
        : 'etcdctl endpoint hashkv --cluster -w table',
    };
  }
}

function* checkCompaction(witness: RespondingMember): Generator<Finding> {
  const { metrics } = witness;
  const revision = metrics.sum('etcd_debugging_mvcc_current_revision');
  const [compacted] = metrics.samples('etcd_debugging_mvcc_compact_revision');
  if (compacted === undefined || compacted.value > 0) return;
  if (revision < Math.max(UNCOMPACTED_REVISIONS, 2 * metrics.sum('etcd_debugging_mvcc_keys_total'))) return;
  yield {
    check: 'compaction',
    severity: 'warning',
    members: [],
    problem: `The history of ${formatCount(revision)} revisions has never been compacted, and grows with every write.`,
    advice:
      'Start the members with --auto-compaction-retention=1h, unless a client such as Kubernetes compacts.',
    command: `etcdctl compaction ${revision - KEPT_REVISIONS}`,
  };
}

function* checkQuota(facts: ClusterFacts, member: RespondingMember): Generator<Finding> {
  const { name, metrics } = member;
  const quota = metrics.sum('etcd_server_quota_backend_bytes');
  const size = metrics.sum('etcd_mvcc_db_total_size_in_bytes');
  const inUse = metrics.sum('etcd_mvcc_db_total_size_in_use_in_bytes');
  // Go etcd counts the whole file against the quota, and Quorate up to 0.2 the pages in use.
  const counted = isQuorate(member) ? metrics.sum('quorate_quota_backend_used_bytes') || inUse : size;
  if (quota <= 0 || counted < QUOTA_WARNING_SHARE * quota) return;
  const isFragmented = inUse < counted / 2;
  yield {
    check: 'quota',
    severity: 'warning',
    members: [name],
    problem: `${name} uses ${formatSize(counted)} of its ${formatSize(quota)} quota. Writes fail when it is full.`,
    advice: isFragmented
      ? 'Most of that is free pages, which defragmentation returns.'
      : `Discard old history, delete keys, or raise --quota-backend-bytes.${spaceAdvice(facts)}`,
    command: isFragmented
      ? etcdctlAt(member, 'defrag')
      : (compactCommand(member, KEPT_REVISIONS) ?? 'etcdctl del --prefix PREFIX'),
  };
}

function* checkDisk(member: RespondingMember): Generator<Finding> {
  const { name, metrics, earlierMetrics = metrics } = member;
  // A disk that has just become slow would vanish in the totals since the member's start.
  const intervals: Interval[] = [earlierMetrics, new Metrics('')].map((before) => [before, metrics]);
  for (const interval of intervals) {
    const count = metrics.sum(`${FSYNC}_count`) - interval[0].sum(`${FSYNC}_count`);
    for (const { share, syncs, seconds, label } of FSYNC_LIMITS) {
      const took = quantile([interval], FSYNC, share) ?? 0;
      if (count < syncs || took < seconds) continue;
      yield {
        check: 'slow-disk',
        severity: 'warning',
        members: [name],
        problem: `The disk of ${name} is slow. ${label} WAL syncs took ${formatCount(took * 1000)} ms or more.`,
        advice:
          'Slow syncs delay writes and cause elections. Give the WAL an SSD of its own, with --wal-dir.',
        command: 'iostat -x 1',
      };
      return;
    }
  }
}

export function* checkData(facts: ClusterFacts): Generator<Finding> {
  const witness = leaderOf(facts) ?? responding(facts)[0];
  if (witness === undefined) return;
  yield* checkAgreement(facts);
  yield* checkHistories(facts);
  yield* checkAlarms(facts, witness);
  yield* checkCompaction(witness);
  for (const member of responding(facts)) {
    yield* checkQuota(facts, member);
    yield* checkDisk(member);
  }
}

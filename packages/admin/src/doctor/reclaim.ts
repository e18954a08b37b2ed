// The steps that free space without deleting keys, and whether each can work on a member and would gain anything.
import { atCluster, atMembers, LONG_TIMEOUT } from './commands.ts';
import { replicating } from './condition.ts';
import { type ClusterFacts, isQuorate, type RespondingMember } from './facts.ts';

const MIB = 2 ** 20;
/** The free disk space that a defragmentation needs besides the new copy of the store, because the member keeps writing. */
const COPY_SPARE = { share: 0.1, bytes: 4 * MIB };
/** The store's overhead for each record. Small records fill their pages, and larger ones fill at least half. */
const RECORD = { overheadBytes: 32, smallBytes: 512, smallPadding: 1.2, largePadding: 2 };
/** Fewer free pages than this share of the file are not worth a defragmentation. */
const WORTHWHILE_FREE_SHARE = 0.05;

export function usageOf(member: RespondingMember): { quota: number; counted: number; inUse: number } {
  const { metrics } = member;
  const inUse = metrics.sum('etcd_mvcc_db_total_size_in_use_in_bytes');
  // Go etcd counts the whole file against the quota.
  const counted = isQuorate(member)
    ? metrics.sum('quorate_quota_backend_used_bytes')
    : metrics.sum('etcd_mvcc_db_total_size_in_bytes');
  return { quota: metrics.sum('etcd_server_quota_backend_bytes'), counted, inUse };
}

/**
 * A compaction command that discards at least half of the history. Undefined if there is no history, because it would then fail.
 */
export function compaction(
  facts: ClusterFacts,
  { metrics }: RespondingMember,
  keptRevisions: number,
): string | undefined {
  const revision = metrics.sum('etcd_debugging_mvcc_current_revision');
  const history = revision - Math.max(1, metrics.sum('etcd_debugging_mvcc_compact_revision'));
  if (history <= 0) return undefined;
  const target = revision - Math.min(keptRevisions, Math.floor(history / 2));
  return atCluster(facts, ['compaction', '--physical', `${target}`], LONG_TIMEOUT);
}

export function freePageBytes(member: RespondingMember): number {
  return member.metrics.sum('etcd_mvcc_db_total_size_in_bytes') - usageOf(member).inUse;
}

export function hasFreePages(member: RespondingMember): boolean {
  return freePageBytes(member) > WORTHWHILE_FREE_SHARE * (freePageBytes(member) + usageOf(member).inUse);
}

/** Infinite if the member does not report it. */
export function freeDiskBytes({ metrics }: RespondingMember): number {
  return metrics.samples('quorate_disk_free_bytes')[0]?.value ?? Infinity;
}

export function hasCompacted({ metrics }: RespondingMember): boolean {
  return metrics.sum('etcd_debugging_mvcc_compact_revision') > 0;
}

/**
 * Whether a defragmentation may merge partly empty pages. It is false after one, so that the advice moves on to the next step.
 * Members without this metric report only whether they have ever defragmented.
 */
export function mayMergePages(member: RespondingMember): boolean {
  const { metrics } = member;
  const [reported] = metrics.samples('quorate_defrag_may_merge_pages');
  if (reported !== undefined) return reported.value > 0;
  const [runs] = metrics.samples('etcd_disk_backend_defrag_duration_seconds_count');
  return runs?.value === 0 && hasCompacted(member);
}

/** A high estimate of the store's size after a defragmentation. */
export function copyBytes({ space }: ClusterFacts, member: RespondingMember): number {
  const { inUse } = usageOf(member);
  if (space === undefined || !mayMergePages(member)) return inUse;
  const { liveBytes, historyBytes, revisions } = space.total;
  const bytes = liveBytes + historyBytes + RECORD.overheadBytes * revisions;
  return Math.min(
    inUse,
    bytes * (bytes < RECORD.smallBytes * revisions ? RECORD.smallPadding : RECORD.largePadding),
  );
}

export function roomForCopy(bytes: number): number {
  return bytes + Math.ceil(COPY_SPARE.share * bytes) + COPY_SPARE.bytes;
}

/** The disk space to free before the member can defragment, or 0. */
export function missingForCopy(facts: ClusterFacts, member: RespondingMember): number {
  return Math.max(0, roomForCopy(copyBytes(facts, member)) - freeDiskBytes(member));
}

/** Rounded up, so that freeing this much is enough. */
export function formatMissing(bytes: number): string {
  return `${Math.ceil(bytes / MIB)} MiB`;
}

/** A defrag command for these members, except those that would refuse it. Undefined if none remains. */
export function defragmentation(
  facts: ClusterFacts,
  members: readonly RespondingMember[],
): string | undefined {
  const able = replicating(facts).filter(
    (member) => members.includes(member) && !member.isLearner && missingForCopy(facts, member) === 0,
  );
  return able.length > 0 ? atMembers(facts, able, ['defrag'], LONG_TIMEOUT) : undefined;
}

// Findings about the quota. A history that is never compacted, a store near its quota and the NOSPACE alarm are stages
// of one problem, so only the latest is reported.
import { formatCount, formatSize } from '../format.ts';
import { alarmed } from './alarms.ts';
import { atCluster, atMembers, LONG_TIMEOUT, statusTable, topAt } from './commands.ts';
import { conditionOf, working } from './condition.ts';
import {
  type ClusterFacts,
  type Finding,
  isQuorate,
  namesOf,
  type RespondingMember,
  responding,
} from './facts.ts';
import { describeDominantPrefix } from './prefixes.ts';
import { settingsOf } from './settings.ts';

/** The share of the quota from which members log a warning too. */
const QUOTA_WARNING_SHARE = 0.8;
/** A history this long has outlived the usual retention periods. */
const UNCOMPACTED_REVISIONS = 10_000;
/** How much of the history the suggested compaction keeps, for watchers that lag. */
const KEPT_REVISIONS = 1000;
/** A compaction makes undo impossible, so it is not suggested for a smaller share of the data. */
const WORTHWHILE_HISTORY_SHARE = 0.01;

function usageOf(member: RespondingMember): { quota: number; counted: number; inUse: number } {
  const { metrics } = member;
  const inUse = metrics.sum('etcd_mvcc_db_total_size_in_use_in_bytes');
  // Go etcd counts the whole file against the quota, and Quorate up to 0.2 the pages in use.
  const counted = isQuorate(member)
    ? metrics.sum('quorate_quota_backend_used_bytes') || inUse
    : metrics.sum('etcd_mvcc_db_total_size_in_bytes');
  return { quota: metrics.sum('etcd_server_quota_backend_bytes'), counted, inUse };
}

function isNearQuota(member: RespondingMember): boolean {
  const { quota, counted } = usageOf(member);
  return quota > 0 && counted >= QUOTA_WARNING_SHARE * quota;
}

/** Whether a scan of the store would add to the findings. */
export function isFillingUp(facts: ClusterFacts): boolean {
  return responding(facts).some(isNearQuota);
}

/** It discards at least half of the history. Undefined if there is none, because the command would then fail. */
function compaction(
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

function hasNegligibleHistory({ space }: ClusterFacts): boolean {
  if (space === undefined) return false;
  const { liveBytes, historyBytes } = space.total;
  return historyBytes < WORTHWHILE_HISTORY_SHARE * (liveBytes + historyBytes);
}

/** Only a Quorate member can rank the prefixes. */
function topSpace(facts: ClusterFacts): string | undefined {
  const member = responding(facts).find(isQuorate);
  return member && topAt(facts, member, '--space');
}

function preventionAdvice(facts: ClusterFacts): string {
  const settings = responding(facts).map((member) => settingsOf(member).compactsItself);
  if (settings.includes(true)) return '';
  const unless =
    settings.includes(undefined) && responding(facts).some(isQuorate)
      ? 'they have --auto-compaction-mode=space or a client such as Kubernetes compacts'
      : 'a client such as Kubernetes compacts';
  return ` Start the members with --auto-compaction-retention=1h, unless ${unless}.`;
}

function remedy(
  facts: ClusterFacts,
  witness: RespondingMember,
  isAlarmed: boolean,
): Pick<Finding, 'advice' | 'command'> {
  const full = responding(facts).filter(isNearQuota);
  const top = topSpace(facts);
  const disarm = isAlarmed ? [atCluster(facts, ['alarm', 'disarm'])] : [];
  const defragment = atMembers(facts, working(facts), ['defrag'], LONG_TIMEOUT);
  // The alarm also guards the v2 store, and outlives the shortage that raised it.
  if (full.length === 0) return { advice: 'The store is below its quota now.', command: disarm.join() };
  if (full.map(usageOf).every(({ counted, inUse }) => inUse < counted / 2)) {
    const advice = 'Most of the store is free pages, which defragmentation returns.';
    return { advice, command: [defragment, ...disarm].join(' && ') };
  }
  const compact = compaction(facts, witness, isAlarmed ? 0 : KEPT_REVISIONS);
  const grow = 'delete keys that are not needed and run doctor again, or raise --quota-backend-bytes.';
  const cap = describeDominantPrefix(facts).advice;
  // Go etcd also counts free pages, which the defragmentation returns.
  if (compact === undefined || (hasNegligibleHistory(facts) && full.every(isQuorate)))
    return {
      advice: `There is no history worth discarding, so ${grow}${cap}`,
      command: top ?? statusTable(facts),
    };
  return {
    advice: `This command discards ${isAlarmed ? 'the' : 'old'} history for good, and frees its space. If that is not enough, ${grow}${cap}${preventionAdvice(facts)}${top ? ` To see what fills the store, run: ${top}` : ''}`,
    command: [compact, defragment, ...disarm].join(' && '),
  };
}

function* checkCompaction(facts: ClusterFacts, witness: RespondingMember): Generator<Finding> {
  const { metrics } = witness;
  const revision = metrics.sum('etcd_debugging_mvcc_current_revision');
  const [compacted] = metrics.samples('etcd_debugging_mvcc_compact_revision');
  if (compacted === undefined || compacted.value > 0 || preventionAdvice(facts) === '') return;
  if (revision < Math.max(UNCOMPACTED_REVISIONS, 2 * metrics.sum('etcd_debugging_mvcc_keys_total'))) return;
  yield {
    check: 'compaction',
    severity: 'warning',
    members: [],
    problem: `The history of ${formatCount(revision)} revisions has never been compacted, and grows with every write.`,
    advice: `This command discards all but the last ${formatCount(KEPT_REVISIONS)} for good.${preventionAdvice(facts)}`,
    command: compaction(facts, witness, KEPT_REVISIONS) as string,
  };
}

export function* checkSpace(facts: ClusterFacts, witness: RespondingMember): Generator<Finding> {
  const full = responding(facts).filter(isNearQuota);
  const members = alarmed(facts, 'NOSPACE');
  const hasFullDisk = responding(facts).some((member) => conditionOf(facts, member) === 'disk-full');
  const culprit = describeDominantPrefix(facts).problem;
  if (members !== undefined && (full.length > 0 || !hasFullDisk)) {
    yield {
      check: 'alarm',
      severity: 'critical',
      members,
      problem: `The NOSPACE alarm is raised for ${members.join(', ') || 'a member'}, so the cluster rejects writes.${culprit}`,
      ...remedy(facts, witness, true),
    };
  } else if (full.length > 0) {
    const uses = full.map((member) => {
      const { counted, quota } = usageOf(member);
      return `${member.name} uses ${formatSize(counted)} of its ${formatSize(quota)} quota.`;
    });
    yield {
      check: 'quota',
      severity: 'warning',
      members: namesOf(full),
      problem: `${uses.join(' ')} Writes fail when it is full.${culprit}`,
      ...remedy(facts, witness, false),
    };
  } else {
    yield* checkCompaction(facts, witness);
  }
}

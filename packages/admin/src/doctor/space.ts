// Findings about the store's size. A history that is never compacted, a store near its quota and the NOSPACE alarm are stages
// of one problem, so only the latest is reported.
import { formatCount, formatSize } from '../format.ts';
import { alarmed } from './alarms.ts';
import { atCluster, checkAgain, statusTable, topAt } from './commands.ts';
import { isCutOff, replicating, votersOf, withFullDisk } from './condition.ts';
import {
  type ClusterFacts,
  type Finding,
  isOnTrial,
  isQuorate,
  namesOf,
  type RespondingMember,
  responding,
} from './facts.ts';
import { describeDominantPrefix } from './prefixes.ts';
import {
  compaction,
  copyBytes,
  defragmentation,
  formatMissing,
  freeDiskBytes,
  freePageBytes,
  hasCompacted,
  hasFreePages,
  mayMergePages,
  missingForCopy,
  usageOf,
} from './reclaim.ts';
import { settingsOf } from './settings.ts';

/** The share of the quota from which members log a warning too. */
const QUOTA_WARNING_SHARE = 0.8;
/** The share below which a member disarms its alarm. */
export const QUOTA_CLEAR_SHARE = 0.95;
/** The smallest gain in disk space that justifies rewriting a store or discarding its history. */
const WORTHWHILE_DISK_BYTES = { defragmentation: 2 ** 20, compaction: 8 * 2 ** 20 };
/**
 * A store that was never compacted is not reported below this revision. A longer history has outlived the usual retention
 * periods.
 */
const UNCOMPACTED_REVISIONS = 10_000;
/** How much of the history the suggested compaction keeps, for watchers that lag. */
const KEPT_REVISIONS = 1000;
/** No compaction is suggested if history is a smaller share of the data than this, because a compaction makes undo impossible. */
const WORTHWHILE_HISTORY_SHARE = 0.01;

export function isNearQuota(member: RespondingMember): boolean {
  const { quota, counted } = usageOf(member);
  return quota > 0 && counted >= QUOTA_WARNING_SHARE * quota;
}

/** Whether a scan of the store would add to the findings. */
export function isFillingUp(facts: ClusterFacts): boolean {
  return responding(facts).some(isNearQuota) || withFullDisk(facts).length > 0;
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

type Remedy = Pick<Finding, 'advice' | 'command'>;

const chain = (...commands: (string | undefined)[]): string => commands.filter(Boolean).join(' && ');

function blocked(facts: ClusterFacts): Remedy {
  return {
    advice: 'No member can free space until the other problems are solved.',
    command: checkAgain(facts),
  };
}

/** The mildest step that may still help. Deleting keys comes last. */
function remedy(facts: ClusterFacts, witness: RespondingMember, isAlarmed: boolean): Remedy {
  if (replicating(facts).length === 0) return blocked(facts);
  const full = responding(facts).filter((member) => isNearQuota(member) && !isOnTrial(member));
  const top = topSpace(facts);
  const disarm = isAlarmed ? atCluster(facts, ['alarm', 'disarm']) : undefined;
  const recovered = { advice: 'The store is below its quota now.', command: chain(disarm) };
  // The alarm can be raised although no store is near its quota: it also guards the v2 store, and outlives the shortage that
  // raised it.
  if (full.length === 0) return recovered;
  const cap = describeDominantPrefix(facts).advice;
  const defragmentAll = defragmentation(facts, responding(facts));
  // Only Go etcd counts free pages against the quota.
  const loose = full.filter(
    (member) => mayMergePages(member) || (!isQuorate(member) && hasFreePages(member)),
  );
  const compact = hasNegligibleHistory(facts)
    ? undefined
    : compaction(facts, witness, isAlarmed ? 0 : KEPT_REVISIONS);
  // Defragmentation alone suffices only if the history has been compacted before. Otherwise it would soon fill the few pages that
  // are freed.
  const suffices = full.every(
    (member) =>
      hasCompacted(member) && copyBytes(facts, member) < QUOTA_WARNING_SHARE * usageOf(member).quota,
  );
  if ((suffices || compact === undefined) && defragmentation(facts, loose) !== undefined)
    return {
      advice: `Defragmentation returns free pages and merges partly empty ones, and loses nothing. Run doctor again afterwards.${suffices ? '' : cap}`,
      command: chain(defragmentAll, disarm),
    };
  if (compact !== undefined)
    return {
      advice: `This command discards ${isAlarmed ? 'the' : 'old'} history for good, and frees its space. Run doctor again afterwards.${cap}${preventionAdvice(facts)}${top ? ` To see what fills the store, run: ${top}` : ''}`,
      command: chain(compact, defragmentAll, disarm),
    };
  if (isAlarmed && full.map(usageOf).every(({ counted, quota }) => counted < QUOTA_CLEAR_SHARE * quota))
    return recovered;
  const cramped = loose.flatMap((member) => {
    const bytes = missingForCopy(facts, member);
    return bytes > 0 ? `${member.name} (${formatMissing(bytes)} are missing)` : [];
  });
  if (cramped.length > 0)
    return {
      advice: `Defragmentation may free space, but its copy does not fit on the disk of ${cramped.join(', ')}. Enlarge the volume, or remove other files from it.`,
      command: checkAgain(facts),
    };
  const canGrow =
    withFullDisk(facts).length === 0 && full.every((member) => freeDiskBytes(member) > usageOf(member).quota);
  return {
    advice: `There is no history worth discarding, so delete keys that are not needed and run doctor again, or ${canGrow ? '' : 'add disk space and then '}raise --quota-backend-bytes.${cap}`,
    command: top ?? statusTable(facts),
  };
}

/**
 * A compaction command to free disk space. It can be run only once, so it is omitted if a finding about the quota will suggest
 * one. It is also omitted while the other members take writes: those use up a full member's reserve, after which it appends no
 * entries, and so never gets the compaction.
 */
function compactionForDisk(facts: ClusterFacts): string | undefined {
  if (votersOf(facts).hasQuorum) return undefined;
  const [witness] = replicating(facts);
  if (witness === undefined || withFullDisk(facts).every(isOnTrial) || responding(facts).some(isNearQuota))
    return undefined;
  const isWorthwhile =
    (facts.space?.total.historyBytes ?? 0) >= WORTHWHILE_DISK_BYTES.compaction &&
    !hasNegligibleHistory(facts);
  return isWorthwhile ? compaction(facts, witness, 0) : undefined;
}

/** A remedy that returns space from these members' stores to their disks, if there is one. */
export function diskRemedy(facts: ClusterFacts, members: readonly RespondingMember[]): Remedy | undefined {
  const loose = members.filter((member) => {
    const mergedBytes = usageOf(member).inUse - copyBytes(facts, member);
    return (
      (hasFreePages(member) ? freePageBytes(member) : 0) + mergedBytes >=
      WORTHWHILE_DISK_BYTES.defragmentation
    );
  });
  const defragment = defragmentation(facts, loose);
  if (defragment !== undefined)
    return {
      advice: 'This command gives the unused space of the store back to the disk.',
      command: defragment,
    };
  const command = compactionForDisk(facts);
  return command === undefined
    ? undefined
    : { advice: 'This command discards the history for good, and frees its space.', command };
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
    ...(replicating(facts).length === 0
      ? blocked(facts)
      : {
          advice: `This command discards all but the last ${formatCount(KEPT_REVISIONS)} for good.${preventionAdvice(facts)}`,
          command: compaction(facts, witness, KEPT_REVISIONS) as string,
        }),
  };
}

function describeUsage(member: RespondingMember): string {
  const { counted, quota } = usageOf(member);
  return `${member.name} uses ${formatSize(counted)} of its ${formatSize(quota)} quota.`;
}

export function* checkSpace(all: ClusterFacts, witness: RespondingMember): Generator<Finding> {
  // Ignore members that are cut off from the leader: their size and alarms are out of date, and no command changes them.
  const facts = {
    ...all,
    members: all.members.map((one) => (isCutOff(all, one) ? { ...one, metrics: undefined } : one)),
  };
  const full = responding(facts).filter(isNearQuota);
  const members = alarmed(facts, 'NOSPACE');
  const culprit = describeDominantPrefix(facts).problem;
  if (members !== undefined && (full.length > 0 || replicating(facts).length > 0)) {
    yield {
      check: 'alarm',
      severity: 'critical',
      members,
      problem: `The NOSPACE alarm is raised for ${members.join(', ') || 'a member'}, so the cluster rejects writes.${culprit}`,
      ...remedy(facts, witness, true),
    };
  } else if (full.length > 0 && full.every(isOnTrial)) {
    yield {
      check: 'quota',
      severity: 'warning',
      members: namesOf(full),
      problem: full.map(describeUsage).join(' '),
      advice:
        'The quota of a learner does not affect a Go cluster. Raise its --quota-backend-bytes before you promote it.',
      command: checkAgain(facts),
    };
  } else if (full.length > 0) {
    const uses = full.map(describeUsage);
    yield {
      check: 'quota',
      severity: 'warning',
      members: namesOf(full),
      problem: `${uses.join(' ')} Writes fail when it is full.${culprit}`,
      ...remedy(facts, witness, false),
    };
  } else if (compactionForDisk(facts) === undefined) {
    yield* checkCompaction(facts, witness);
  }
}

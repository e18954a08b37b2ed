// The verdict on a Quorate learner of a Go cluster. It is information, so it adds no finding.
import { formatCount, formatSize, plural } from '../format.ts';
import {
  type ClusterFacts,
  isOnTrial,
  isQuorate,
  leaderOf,
  type RespondingMember,
  responding,
  scraped,
} from './facts.ts';
import { usageOf } from './reclaim.ts';
import { protectsV2Keys, settingsOf } from './settings.ts';
import { isNearQuota } from './space.ts';

export interface Trial {
  readonly member: string;
  readonly comparisons: Readonly<Record<'agreed' | 'differed' | 'inconclusive', number>>;
  /**
   * Whether the learner's keys have differed from Go etcd's in a comparison, or a Go member lacks writes and is not catching up.
   */
  readonly hasDifference: boolean;
  readonly agreedRevision: number | undefined;
  /** How many revisions were written after the learner had caught up, and matched Go etcd's. */
  readonly newRevisions: number | undefined;
  /** The time of the first comparison, in RFC 3339. */
  readonly since: string | undefined;
  /** Entries that the leader had committed at the first scrape, and the learner had not applied at the second. */
  readonly lagEntries: number | undefined;
  readonly residentBytes: number | undefined;
  /** Whether it has --self-heal, with which it would return as a voter after its removal. */
  readonly healsItself: boolean;
  /** What to change on the learner before it is promoted. */
  readonly beforeSwitch: readonly { readonly flag: string; readonly advice: string }[];
}

const SELF_HEAL_NOTE =
  '  It has --self-heal, so if it restarts after a removal or with an empty disk, it joins as a voter. Turn that off during a trial.';

function quotaAdvice(facts: ClusterFacts, learner: RespondingMember): string | undefined {
  const limitOf = (member: RespondingMember): number => {
    const { quota } = usageOf(member);
    return quota > 0 ? quota : Number.POSITIVE_INFINITY;
  };
  const own = limitOf(learner);
  const theirs = scraped(facts)
    .filter((member) => !isQuorate(member))
    .map(limitOf);
  // The smallest quota is the one that stops the writes.
  const wanted = theirs.length > 0 ? Math.min(...theirs) : own;
  const reason = `As a voter, it would compact the history or stop all writes at ${formatSize(own)}.`;
  if (own < wanted)
    return `Set --quota-backend-bytes=${Number.isFinite(wanted) ? wanted : -1} on ${learner.name}, as on Go etcd. ${reason}`;
  return isNearQuota(learner) ? `Raise --quota-backend-bytes on ${learner.name}. ${reason}` : undefined;
}

function versionAdvice({ name, metrics }: RespondingMember): string | undefined {
  const version = metrics.label('etcd_cluster_version', 'cluster_version');
  const limit = /^\d+\.\d+/.exec(metrics.label('quorate_settings_info', 'cluster_version_limit') ?? '')?.[0];
  const newest = /^\d+\.\d+/.exec(metrics.label('etcd_server_version', 'server_version') ?? '')?.[0];
  if (version === undefined || version === (limit ?? newest)) return undefined;
  return `Set --cluster-version-limit=${version} on ${name}. That keeps the cluster at its version, so that you can go back to Go etcd ${version}.`;
}

function v2Advice(learner: RespondingMember): string | undefined {
  const hasAuth = (api: string): boolean =>
    learner.metrics.sum('quorate_auth_enabled', (labels) => labels['api'] === api) > 0;
  const hasOpenKeys = settingsOf(learner).servesV2 === true && !protectsV2Keys(learner.metrics);
  if (!hasOpenKeys || !hasAuth('v3') || hasAuth('v2')) return undefined;
  return `Set --enable-v2=false on ${learner.name}, or enable v2 authentication. With its present flags, v3 authentication does not protect its v2 keys.`;
}

function trialOf(facts: ClusterFacts, learner: RespondingMember): Trial {
  const { name, metrics } = learner;
  const read = (metric: string): number | undefined => metrics.samples(metric)[0]?.value;
  const count = (result: string): number =>
    metrics.sum('quorate_go_comparisons_total', (labels) => labels['result'] === result);
  const sinceSeconds = read('quorate_go_comparisons_start_timestamp_seconds');
  const committed = leaderOf(facts)?.earlierMetrics?.sum('etcd_server_proposals_committed_total');
  const lacking = (learner.lackingFlags ?? []).map(({ flag, value }) => ({
    flag,
    advice: `Set --${flag}${value === undefined ? '' : `=${value}`} on ${name}, as on Go etcd.`,
  }));
  const changes = {
    'quota-backend-bytes': quotaAdvice(facts, learner),
    'cluster-version-limit': versionAdvice(learner),
    'enable-v2': v2Advice(learner),
  };
  return {
    member: name,
    comparisons: {
      agreed: count('agreed'),
      differed: count('differed'),
      inconclusive: count('inconclusive'),
    },
    hasDifference: count('differed') > 0 || metrics.sum('quorate_go_member_differs') > 0,
    agreedRevision: read('quorate_go_comparisons_agreed_revision'),
    newRevisions: read('quorate_go_comparisons_new_revisions'),
    since:
      sinceSeconds === undefined ? undefined : new Date(sinceSeconds * 1000).toJSON()?.replace(/\.\d+/, ''),
    lagEntries: committed && Math.max(0, committed - metrics.sum('etcd_server_proposals_applied_total')),
    residentBytes: read('process_resident_memory_bytes'),
    healsItself: settingsOf(learner).healsItself === true,
    beforeSwitch: Object.entries(changes)
      .flatMap(([flag, advice]) => (advice === undefined ? [] : { flag, advice }))
      .concat(lacking),
  };
}

export function trialsOf(facts: ClusterFacts): Trial[] {
  return responding(facts)
    .filter(isOnTrial)
    .map((learner) => trialOf(facts, learner));
}

/** Whether the learner is safe to promote. Once it votes, its quota and its hash can stop the cluster's writes. */
export function mayPromote(facts: ClusterFacts, learner: RespondingMember): boolean {
  const { newRevisions = 0, hasDifference, beforeSwitch } = trialOf(facts, learner);
  return newRevisions > 0 && !hasDifference && beforeSwitch.length === 0;
}

function describeComparisons({ comparisons, hasDifference, agreedRevision, since }: Trial): string {
  const { agreed, differed, inconclusive } = comparisons;
  if (since === undefined) return 'It has not compared its keys with Go etcd yet.';
  return [
    `${formatCount(agreed)} of ${plural(agreed + differed, 'comparison')} with Go etcd agreed since ${since}`,
    agreedRevision === undefined ? '.' : `, up to revision ${agreedRevision}.`,
    inconclusive === 0 ? '' : ` ${formatCount(inconclusive)} more had no result.`,
    hasDifference ? ' Do not promote it.' : '',
  ].join('');
}

/**
 * A note if no comparison has covered a new write. Matching initial data does not show that the learner applies writes as Go etcd
 * does.
 */
function newWritesNote({ comparisons, newRevisions }: Trial): string[] {
  if (comparisons.agreed === 0 || newRevisions) return [];
  return [
    '  No comparison has covered a new write yet. Write a key, and run doctor again after the next one, in a minute or more.',
  ];
}

/** The lines that `etcdctl doctor` prints. */
export function describeTrial(trial: Trial): string[] {
  const { member, lagEntries, residentBytes, healsItself, beforeSwitch } = trial;
  const lag =
    lagEntries === undefined
      ? 'Its lag is unknown'
      : `It is ${plural(lagEntries, 'write')} behind the leader`;
  const memory =
    residentBytes === undefined
      ? ''
      : `, and it uses ${formatSize(residentBytes)} of memory, including mapped files`;
  return [
    `Learner ${member}: ${describeComparisons(trial)}`,
    `  ${lag}${memory}.`,
    ...newWritesNote(trial),
    ...(healsItself ? [SELF_HEAL_NOTE] : []),
    ...beforeSwitch.map(({ advice }) => `  Before a switch: ${advice}`),
  ];
}

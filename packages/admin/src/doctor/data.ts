// Findings about members that disagree: different clusters, histories or data.
import { alarmed } from './alarms.ts';
import { AS_TABLE, atCluster, atMembers, checkAgain, LONG_TIMEOUT, statusTable } from './commands.ts';
import { conditionOf, isSick } from './condition.ts';
import {
  type ClusterFacts,
  describeGroups,
  type Finding,
  groups,
  isOnTrial,
  type MemberFacts,
  namesOf,
  type RespondingMember,
  responding,
  softwareOf,
} from './facts.ts';
import { historyOf, splitOf } from './split.ts';

/** Go members share the same bugs, so a majority does not show whether they or the Quorate members are right. */
const MIXED_ADVICE =
  'Neither side is proven right, even if it is the majority, and nothing was overwritten. Do not migrate any more members. Keep the data of every member, save a snapshot of each with --consistency s, and follow "If members differ" in docs/MIGRATION.md.';

const TRIAL_ADVICE =
  'The learner has no vote, so it does not affect the cluster. Do not promote it, or undo from its archive. If this command shows that the voters agree, remove the learner, keep its directory, and please report it.';

const LONE_VOTER_ADVICE =
  'The learner has no vote, so it does not affect the cluster. No second voter responds that could confirm the first, so either side may be wrong. Do not promote the learner, or undo from its archive. Keep the data of both, and compare them as "Read the verdict" in docs/TRIAL.md says.';

const KEEPS_NEWER_WRITES = 'but the recovery knew of none after';

const GO_DIFFERS = 'quorate_go_member_differs';

/** A Go member that does not respond is still known from its peers' comparisons. */
function isMixed({ members }: ClusterFacts): boolean {
  return (
    groups(members, (member) => softwareOf(member)?.name).length > 1 ||
    members.some(({ metrics }) => (metrics?.samples(GO_DIFFERS).length ?? 0) > 0)
  );
}

function* checkGoMembers(facts: ClusterFacts): Generator<Finding> {
  for (const { name, metrics } of responding(facts)) {
    for (const { labels, value } of metrics.samples(GO_DIFFERS)) {
      if (value === 0) continue;
      const id = labels['member'] ?? '';
      const peer = facts.members.find((member) => member.id === id);
      const other = peer?.name ?? id;
      const mayOnlyLag = peer !== undefined && conditionOf(facts, peer) !== 'working';
      const voters = responding(facts).filter(({ isLearner }) => !isLearner);
      const trialAdvice = voters.length > 1 ? TRIAL_ADVICE : LONE_VOTER_ADVICE;
      const advice = isOnTrial({ metrics }) ? trialAdvice : MIXED_ADVICE;
      yield {
        check: 'members-differ',
        severity: 'critical',
        members: [name, other],
        problem: `The keys of ${other} (Go etcd) differ from those of ${name} (Quorate).`,
        advice: mayOnlyLag
          ? `${other} is not working, so it may only be behind. If so, this finding ends with the first comparison after it has caught up. ${advice}`
          : advice,
        command: hashTable(facts),
      };
    }
  }
}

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
    advice: isMixed(facts)
      ? MIXED_ADVICE
      : 'A member that the majority outvotes resyncs by itself. If it does not, save a snapshot of each with --consistency s, and replace it.',
    command: atCluster(facts, ['alarm', 'list']),
  };
}

/** Two histories that both have a leader are a split, which `checkClusters` reports. */
function* checkHistories(facts: ClusterFacts): Generator<Finding> {
  const histories = groups(facts.members, historyOf);
  const keepers = namesOf(
    responding(facts).filter(({ metrics }) => metrics.sum('quorate_history_foreign_peers') > 0),
  );
  const finding = { check: 'foreign-history', command: statusTable(facts) };
  const advice =
    'was restored separately or missed a restore. The log line "rejected a peer" says what to do.';
  if (histories.length > 1)
    yield {
      ...finding,
      severity: 'critical',
      members: namesOf(histories.slice(1).flat()),
      problem: `The members have different histories: ${describeGroups(histories)}.`,
      advice: `Keep the data of both sides, because each may have writes that the other lacks. One of them ${advice}`,
    };
  else if (keepers.length > 0)
    yield {
      ...finding,
      severity: 'warning',
      members: keepers,
      problem: `A peer with another history is kept out by ${keepers.join(', ')}.`,
      advice: `It ${advice}`,
    };
}

export function* checkClusters(facts: ClusterFacts): Generator<Finding> {
  const split = splitOf(facts);
  if (split === undefined) return;
  yield {
    check: 'different-clusters',
    severity: 'critical',
    members: namesOf(split.sides.slice(1).flat()),
    problem: split.problem,
    advice:
      'Clients that use them all see different data. Check --endpoints, and how each member was started. If they were one cluster, each side may have writes that the other lacks, so keep clients to one side, and save a snapshot of each before you stop or replace a member. Then examine each side by itself.',
    command: atMembers(facts, responding(facts), ['endpoint', 'status'], { 'write-out': 'fields' }),
  };
}

/** The peer URLs that the members report in this metric. */
function reportedUrls(facts: ClusterFacts, metric: string): string[] {
  const samples = responding(facts).flatMap(({ metrics }) => metrics.samples(metric));
  return [...new Set(samples.flatMap(({ labels }) => labels['peer_url'] ?? []))];
}

/** Whether a process that may have the only copy of writes which a recovery lacks may be waiting at this member's address. */
export function mayBeWaitingSurvivor(facts: ClusterFacts, { peerURLs = [] }: MemberFacts): boolean {
  const urls = reportedUrls(facts, 'quorate_history_recovery_survivor');
  return urls.some((url) => peerURLs.length === 0 || peerURLs.includes(url));
}

function* checkSurvivors(facts: ClusterFacts): Generator<Finding> {
  const urls = reportedUrls(facts, 'quorate_history_survivor');
  if (urls.length === 0) return;
  yield {
    check: 'restore-survivor',
    severity: 'critical',
    members: urls,
    problem: `The cluster was restored from a backup without ${urls.join(', ')}, whose data may be the only copy of newer writes.`,
    advice:
      "To keep those writes, stop every member, move the restored cluster's data aside, and run etcdutl recover --bump-revision 2000000000 on the survivor. To go on from the backup, move the survivor's data aside instead. Its log has the commands.",
    command: checkAgain(facts),
  };
}

/**
 * Reports former members that hold writes which a recovery lacks. They are in no member list, because a recovery removes the
 * other members, but a new member may have the same URL.
 */
function* checkNewerSurvivors(facts: ClusterFacts): Generator<Finding> {
  const asked = (facts.waitingEndpoints ?? []).filter(({ reason }) => reason?.includes(KEEPS_NEWER_WRITES));
  const reported = reportedUrls(facts, 'quorate_history_recovery_survivor').map((url) => ({
    url,
    reason: '',
  }));
  // Use only the longer list, because the two may name one member by different URLs.
  for (const { url, reason } of reported.length > asked.length ? reported : asked) {
    yield {
      check: 'recovery-survivor',
      severity: 'critical',
      members: [url],
      problem: `The former member at ${url} ${reason?.includes('has applied') ? 'has' : 'may have'} applied writes that this cluster's recovery lacks, and may hold their only copy.`,
      advice: 'Do not wipe it. Its log has the commands with which you keep those writes, or give them up.',
      command: checkAgain(facts),
    };
  }
}

/** Any other process that waits outside the member list, such as a member that was removed while it ran. */
function* checkWaitingEndpoints(facts: ClusterFacts): Generator<Finding> {
  for (const { url, reason } of facts.waitingEndpoints ?? []) {
    if (reason?.includes(KEEPS_NEWER_WRITES)) continue;
    yield {
      check: 'endpoint-waiting',
      severity: 'warning',
      members: [url],
      problem: `The process at ${url} is running, but is not a member: ${reason?.replace(/\.$/, '') ?? 'its client port is closed, and its peer port responds without saying why'}.`,
      advice:
        reason === undefined
          ? 'Read its log before you wipe it, because a former member may wait with the only copy of newer writes.'
          : 'If it should be a member, do what that reason says. Its log has the details.',
      command: checkAgain(facts),
    };
  }
}

function hashTable(facts: ClusterFacts): string {
  const voters = responding(facts).filter(({ isLearner }) => !isLearner);
  return atMembers(facts, voters, ['endpoint', 'hashkv'], { ...AS_TABLE, ...LONG_TIMEOUT });
}

function* checkAgreement(facts: ClusterFacts): Generator<Finding> {
  const { members } = facts;
  for (const comparable of groups(members, ({ hash }) => hash?.scope)) {
    const parts = groups(comparable, ({ hash }) => hash?.value);
    if (parts.length === 1) continue;
    yield {
      check: 'members-differ',
      severity: 'critical',
      members: namesOf((isMixed(facts) ? parts : parts.slice(1)).flat()),
      problem: `Members hold different data at the same revision: ${describeGroups(parts)}.`,
      advice: isMixed(facts)
        ? MIXED_ADVICE
        : 'Save a snapshot of each with --consistency s, then replace the member that differs from the majority.',
      command: hashTable(facts),
    };
    return;
  }
  yield* checkDigests(facts);
}

/** A member keeps serving from deleted files that it has open. */
function* checkFiles(facts: ClusterFacts): Generator<Finding> {
  for (const member of facts.members) {
    const { id, name, metrics } = member;
    if (metrics !== undefined && isSick({ metrics }, 'files-lost')) {
      // The member itself knows whether a restart is harmless.
      const restart = metrics.sum('quorate_member_needs_restart')
        ? 'Restart it if that mounts its volume again: another member has all its writes. '
        : '';
      yield {
        check: 'member-files',
        severity: 'critical',
        members: [name],
        problem: `The files of ${name} were deleted or replaced while it runs, so it refuses writes.`,
        advice: `${restart}It recovers if they were moved or unmounted and you put them back. It may hold the last copy of the data. If they are gone for good, save a snapshot before you stop it, and restore the one with the highest revision if no other member has its files.`,
        command: atMembers(
          facts,
          [member],
          ['snapshot', 'save', '--consistency=s', `backup-${id}-${Math.floor(facts.nowMs / 1000)}.db`],
        ),
      };
    }
  }
}

export function* checkData(facts: ClusterFacts): Generator<Finding> {
  yield* checkFiles(facts);
  yield* checkHistories(facts);
  yield* checkSurvivors(facts);
  yield* checkNewerSurvivors(facts);
  yield* checkWaitingEndpoints(facts);
  yield* checkGoMembers(facts);
  const members = alarmed(facts, 'CORRUPT');
  // With the CORRUPT alarm, the cluster has already reported a difference, so the hashes are compared only without it.
  if (members === undefined) return yield* checkAgreement(facts);
  yield {
    check: 'alarm',
    severity: 'critical',
    members,
    problem: `The CORRUPT alarm is raised for ${members.join(', ') || 'a member'}, so the cluster rejects writes.`,
    advice: isMixed(facts)
      ? MIXED_ADVICE
      : 'A Quorate member resyncs by itself if a majority agrees. Otherwise replace it, then disarm the alarm.',
    command: hashTable(facts),
  };
}

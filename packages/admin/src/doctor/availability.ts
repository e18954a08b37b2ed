// Findings about members that are down, cut off or behind, and about the quorum.
import { plural } from '../format.ts';
import { shellWord } from '../printed-command.ts';
import { assessQuorum, type Verdict } from '../quorum.ts';
import {
  type ClusterFacts,
  etcdctlAt,
  type Finding,
  isQuorate,
  leaderOf,
  type MemberFacts,
  namesOf,
  responding,
} from './facts.ts';

/** A member lags if it has not applied this many entries that were committed at the earlier scrape. */
const LAG_ENTRIES = 1000;
/** Something responded, so the member is probably running. */
const TLS_FAILURE = /\btls: |during the handshake/;

function isConnected(facts: ClusterFacts, { id }: MemberFacts): boolean {
  const leader = leaderOf(facts);
  return (leader === undefined ? responding(facts) : [leader]).some(
    ({ metrics }) => metrics.sum('etcd_network_active_peers', (labels) => labels['Remote'] === id) > 0,
  );
}

function hasLeader(facts: ClusterFacts): boolean {
  return responding(facts).some(({ metrics }) => metrics.sum('etcd_server_has_leader') > 0);
}

function isCutOff(facts: ClusterFacts, { metrics }: MemberFacts): boolean {
  return metrics?.sum('etcd_server_has_leader') === 0 && hasLeader(facts);
}

/** How many failures the cluster can survive. A member that only the observer cannot reach still counts. */
export function toleranceOf(facts: ClusterFacts): Verdict {
  const members = facts.members.map((member) => ({
    isLearner: member.isLearner,
    isUp: member.metrics === undefined ? isConnected(facts, member) : !isCutOff(facts, member),
  }));
  const verdict = assessQuorum(members, { hasLeader: hasLeader(facts) });
  // A leader proves a quorum, so some of the unlisted members must be learners.
  if (verdict.tone === 'bad' && hasLeader(facts) && facts.members.some(({ isUnlisted }) => isUnlisted)) {
    const detail = 'Without the member list, it is unknown which of them vote.';
    return { tone: 'warn', title: 'The cluster has a leader, but members are down', detail };
  }
  return verdict;
}

/** Go etcd has neither `etcdutl recover` nor `--self-heal`. */
function isAllQuorate(facts: ClusterFacts): boolean {
  return responding(facts).length > 0 && responding(facts).every(isQuorate);
}

function quorumRemedy(
  facts: ClusterFacts,
  missing: readonly MemberFacts[],
): Pick<Finding, 'advice' | 'command'> {
  if (missing.length === 0) {
    const advice = 'All members are running, so check the network and certificates between their peer URLs.';
    return { advice, command: 'etcdctl member list -w table' };
  }
  const advice =
    'Start the members that are down. Only if their disks are lost, stop the survivors and recover from one.';
  return isAllQuorate(facts)
    ? {
        advice: `${advice} Then start it, and the others with --self-heal.`,
        command: 'etcdutl recover --data-dir DIR',
      }
    : { advice, command: 'etcd --force-new-cluster --data-dir DIR ...' };
}

function downRemedy(facts: ClusterFacts, member: MemberFacts): Pick<Finding, 'advice' | 'command'> {
  const advice = 'Start or restart it, and read its log.';
  const removal = `etcdctl member remove ${member.id}`;
  // Without a quorum, it can be neither replaced nor removed.
  if (member.id === '' || toleranceOf(facts).tone === 'bad')
    return { advice, command: member.isUnlisted ? 'etcdctl doctor' : etcdctlAt(member, 'endpoint health') };
  if (!isAllQuorate(facts) || (member.url === undefined && !member.isUnlisted))
    return { advice: `${advice} Remove it only if it will not return.`, command: removal };
  return {
    advice: `${advice} If its disk is lost, add --self-heal to its flags. If it will not return, run ${removal}.`,
    command: `etcd --self-heal --name ${member.name === member.id ? 'NAME' : shellWord(member.name)} ...`,
  };
}

function* checkQuorum(facts: ClusterFacts): Generator<Finding> {
  const { tone, title, detail } = toleranceOf(facts);
  const problem = `${title}. ${detail}`;
  const voters = facts.members.filter(({ isLearner }) => !isLearner);
  const missing = voters.filter(({ metrics }) => metrics === undefined);
  if (tone === 'bad') {
    yield {
      check: 'quorum',
      severity: 'critical',
      members: namesOf(missing),
      problem,
      ...quorumRemedy(facts, missing),
    };
  } else if (tone === 'warn' && voters.length > 1) {
    // A single member is a deliberate choice; two members double the risk of an outage.
    const isComplete = voters.length === 2 && missing.length === 0;
    yield {
      check: 'failure-tolerance',
      severity: 'warning',
      members: [],
      problem,
      advice: isComplete ? 'Add a member.' : 'Postpone restarts and upgrades until all members are back.',
      command: isComplete ? 'etcd --join CLIENT_URL ...' : 'etcdctl endpoint health --cluster',
    };
  }
}

function* checkMember(facts: ClusterFacts, member: MemberFacts): Generator<Finding> {
  const { name, url, metrics, error = 'no response' } = member;
  const severity = responding(facts).length === 0 ? 'critical' : 'warning';
  const about = { severity, members: [name] } as const;
  if (member.isUnlisted) {
    if (isConnected(facts, member)) return;
    const problem = `Member ${name} is down, or cut off from the others.`;
    yield { ...about, check: 'member-down', problem, ...downRemedy(facts, member) };
  } else if (metrics === undefined && TLS_FAILURE.test(error)) {
    yield {
      ...about,
      check: 'tls',
      problem: `The TLS connection to ${name === url ? url : `${name} at ${url}`} failed: ${error}.`,
      advice: "The member may be healthy. Check --cacert, --cert and --key, and the member's certificate.",
      command: etcdctlAt(member, '--cacert CA --cert CERT --key KEY doctor'),
    };
  } else if (metrics === undefined && isConnected(facts, member)) {
    yield {
      ...about,
      check: 'member-unreachable',
      problem: `${name} does not respond at ${url ?? 'a known URL'} (${error}), although its peers are connected to it.`,
      advice: 'It may have just hung, or a firewall or its --advertise-client-urls keeps clients from it.',
      command: etcdctlAt(member, 'endpoint health'),
    };
  } else if (metrics === undefined) {
    yield {
      ...about,
      check: 'member-down',
      problem:
        url === undefined
          ? `${name} was added but has never started.`
          : `${name} is down: ${name === url ? '' : `${url}: `}${error}.`,
      ...downRemedy(facts, member),
    };
  } else if (isCutOff(facts, member)) {
    yield {
      ...about,
      check: 'member-cut-off',
      problem: `${name} has no leader, although other members have one.`,
      advice: 'Check the network and certificates between the peer URLs, and read its log.',
      command: 'etcdctl member list -w table',
    };
  } else {
    const committed = leaderOf(facts)?.earlierMetrics?.sum('etcd_server_proposals_committed_total') ?? 0;
    const behind = committed - metrics.sum('etcd_server_proposals_applied_total');
    if (behind < LAG_ENTRIES) return;
    yield {
      ...about,
      check: 'lag',
      problem: `${name} is ${plural(behind, 'write')} behind the leader.`,
      advice:
        'It may be catching up after a restart. If the gap does not shrink, check its disk, CPU and network.',
      command: 'etcdctl endpoint status --cluster -w table',
    };
  }
}

export function* checkAvailability(facts: ClusterFacts): Generator<Finding> {
  if (responding(facts).length > 0) yield* checkQuorum(facts);
  for (const member of facts.members) yield* checkMember(facts, member);
}

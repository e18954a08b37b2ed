// Decides what state each member is in, and from that how many failures the cluster can survive.
import { increase } from '../metrics.ts';
import { assessQuorum, type Verdict } from '../quorum.ts';
import { type Ability, abilityOfRunning, countVoters, type VoterCount } from '../voters.ts';
import {
  type ClusterFacts,
  hasFailedRead,
  leaderOf,
  type MemberFacts,
  type RespondingMember,
  responding,
  scraped,
} from './facts.ts';
import { loadOf } from './load.ts';
import { assessPair, pairOf, servesAlone, unusedWitnessNote } from './pair.ts';
import { splitOf } from './split.ts';

export type Condition =
  | 'working'
  /** Added to the cluster, but never started. */
  | 'unstarted'
  | 'down'
  /** The observer cannot examine it, but it runs: its peers reach it, or it reacts to small requests. */
  | 'unreachable'
  | 'tls-failure'
  /** The process accepts connections, and responds to nothing. */
  | 'hung'
  /** The process runs, but does not serve as a member yet. */
  | 'waiting'
  | 'out-of-connections'
  | 'disk-full'
  /** It responds and may serve reads, but neither writes nor votes. */
  | 'files-lost'
  /** It responds, but its disk or apply loop makes no progress. */
  | 'stalled'
  /** Reads fail while clients keep it busy. */
  | 'overloaded'
  /** It has no contact with a leader that the others have. */
  | 'cut-off'
  /** It would work if the cluster had a working leader. */
  | 'blocked';

/** A TLS error means that something responded, so the member is probably running. */
const TLS_FAILURE = /\btls: /;
/** Go etcd and Quorate both reserve this many file descriptors for uses other than client connections, or half if there are few. */
const RESERVED_DESCRIPTORS = 150;
const VOTING: readonly Condition[] = ['working', 'blocked'];

/** Whether `from` has a working connection to the peer with this ID. */
export function seesPeer({ metrics }: Pick<RespondingMember, 'metrics'>, id: string): boolean {
  return metrics.sum('etcd_network_active_peers', (labels) => labels['Remote'] === id) > 0;
}

/** Both scrapes must agree, because a connection is briefly inactive after a restart. */
export function cannotReach(from: RespondingMember, to: MemberFacts): boolean {
  const { metrics, earlierMetrics } = from;
  if (from === to || from.isStatusOnly || earlierMetrics === undefined) return false;
  return ![metrics, earlierMetrics].some((one) => seesPeer({ metrics: one }, to.id));
}

/** Whether `from` has measured that only its small packets reach the peer. */
export function dropsLargePackets({ metrics }: MemberFacts, { id }: MemberFacts): boolean {
  return (metrics?.sum('quorate_peer_drops_large_packets', (labels) => labels['To'] === id) ?? 0) > 0;
}

function isConnected(facts: ClusterFacts, { id, peerPort }: MemberFacts): boolean {
  const leader = leaderOf(facts);
  // Without metrics, only the member's peer port can show that it is connected, because a gRPC status does not list connections.
  if (scraped(facts).length === 0) return leader !== undefined && peerPort !== undefined;
  return (leader === undefined || leader.isStatusOnly ? scraped(facts) : [leader]).some((peer) =>
    seesPeer(peer, id),
  );
}

/** What a member received from the peer with this ID between the two scrapes. */
export function bytesPerSecondFrom(member: RespondingMember, id: string): number {
  const { metrics, earlierMetrics = metrics, intervalSeconds } = member;
  const bytes = increase([[earlierMetrics, metrics]], (one) =>
    one.sum('etcd_network_peer_received_bytes_total', (labels) => labels['From'] === id),
  );
  return bytes / (intervalSeconds || 1);
}

/** A connection outlasts a suspended process by seconds, so only new data proves that the member runs. */
function isHeard(facts: ClusterFacts, { id }: MemberFacts): boolean {
  return responding(facts).some((peer) => bytesPerSecondFrom(peer, id) > 0);
}

export function hasLeader(facts: ClusterFacts): boolean {
  return responding(facts).some(({ metrics }) => metrics.sum('etcd_server_has_leader') > 0);
}

/** False only if reads were tried and all failed. */
function servesReads(facts: ClusterFacts): boolean {
  return !responding(facts).every(hasFailedRead);
}

function isOutOfConnections({ metrics, earlierMetrics = metrics }: RespondingMember): boolean {
  // Peers use part of the limit, so the client count alone may never reach it. A member at its limit counts this scrape as a
  // probe connection, which is one beyond the limit.
  if (metrics.sum('quorate_client_probe_connections') > 0) return true;
  const refused = increase([[earlierMetrics, metrics]], (one) =>
    one.sum('quorate_client_connections_refused_total'),
  );
  const limit = metrics.sum('quorate_client_connections_limit');
  if (refused > 0 || limit > 0) return refused > 0 || metrics.sum('quorate_client_connections') >= limit;
  const descriptors = metrics.sum('process_max_fds');
  const usable = Math.max(descriptors / 2, descriptors - RESERVED_DESCRIPTORS);
  return descriptors > 0 && metrics.sum('process_open_fds') >= usable;
}

/** A member that returns to its pair opens its client port only once it has caught up. With peer TLS, it cannot be asked why. */
export function waitsForHolder(facts: ClusterFacts, member: MemberFacts): boolean {
  const isClosed = member.error === 'connection refused' && member.peerPort !== 'serving';
  return isClosed && pairOf(facts)?.hold?.other === member;
}

function conditionOfSilent(facts: ClusterFacts, member: MemberFacts): Condition {
  const { url, error = '', clientPort, peerPort } = member;
  const connected = isConnected(facts, member);
  if (member.isUnlisted) return connected ? 'working' : 'down';
  if (clientPort === 'needs-login') return 'unreachable';
  if (TLS_FAILURE.test(error)) return 'tls-failure';
  // At its connection limit, Quorate closes a new connection, whereas Go etcd leaves it in the listen backlog.
  if (clientPort === 'closes' && (connected || member.id === '')) return 'out-of-connections';
  if (clientPort === 'slow' || clientPort === 'small-only') return 'unreachable';
  if (clientPort === 'silent' && peerPort === undefined)
    return isHeard(facts, member) ? 'unreachable' : 'hung';
  if (connected && waitsForHolder(facts, member)) return 'waiting';
  if (connected && hasLeader(facts)) return clientPort === 'silent' ? 'out-of-connections' : 'unreachable';
  if (peerPort === 'responds') return 'waiting';
  if (connected || peerPort === 'serving') return 'unreachable';
  return url === undefined ? 'unstarted' : 'down';
}

export function isSick({ metrics }: Pick<RespondingMember, 'metrics'>, reason: string): boolean {
  return metrics.sum('quorate_member_sick', (labels) => labels['reason'] === reason) > 0;
}

function hasLostLeader(facts: ClusterFacts, member: RespondingMember): boolean {
  if (member.metrics.sum('etcd_server_has_leader') === 0) return hasLeader(facts);
  const leader = leaderOf(facts) ?? member;
  if (leader === member || !hasFailedRead(member) || !servesReads(facts)) return false;
  if (leader.isStatusOnly || member.isStatusOnly) return false;
  return !(seesPeer(leader, member.id) && seesPeer(member, leader.id));
}

function conditionOfResponding(facts: ClusterFacts, member: RespondingMember): Condition {
  if (isSick(member, 'files-lost')) return 'files-lost';
  if (isSick(member, 'disk-full')) return 'disk-full';
  if (abilityOfRunning((reason) => isSick(member, reason)) === 'failed') return 'stalled';
  if (hasLostLeader(facts, member)) return 'cut-off';
  if (member.metrics.sum('etcd_server_has_leader') === 0) return 'blocked';
  if (!hasFailedRead(member)) return isOutOfConnections(member) ? 'out-of-connections' : 'working';
  if (leaderOf(facts) !== member && !servesReads(facts)) return 'blocked';
  return loadOf(member) === undefined ? 'stalled' : 'overloaded';
}

export function conditionOf(facts: ClusterFacts, member: MemberFacts): Condition {
  if (member.waiting !== undefined) return 'waiting';
  return member.metrics === undefined
    ? conditionOfSilent(facts, member)
    : conditionOfResponding(facts, member as RespondingMember);
}

/** The member's main condition, followed by any others that apply and that the main one does not explain. */
export function conditionsOf(facts: ClusterFacts, member: MemberFacts): Condition[] {
  const first = conditionOf(facts, member);
  if (member.metrics === undefined || first === 'waiting') return [first];
  const running = member as RespondingMember;
  const conditions = new Set<Condition>([first]);
  if (isSick(running, 'disk-stalled')) conditions.add('stalled');
  if (!conditions.has('stalled') && hasLostLeader(facts, running)) conditions.add('cut-off');
  if (isOutOfConnections(running)) conditions.add('out-of-connections');
  return [...conditions];
}

export function isCutOff(facts: ClusterFacts, member: MemberFacts): boolean {
  return conditionsOf(facts, member).includes('cut-off');
}

/** The members that serve clients, the leader first. */
export function working(facts: ClusterFacts): RespondingMember[] {
  const leader = leaderOf(facts);
  return responding(facts)
    .filter((member) => conditionOf(facts, member) === 'working')
    .sort((a, b) => Number(b === leader) - Number(a === leader));
}

/** The members that take maintenance commands: the working ones, and then those that lack only disk space. */
export function replicating(facts: ClusterFacts): RespondingMember[] {
  return [...working(facts), ...withFullDisk(facts).filter((member) => !hasFailedRead(member))];
}

export function withFullDisk(facts: ClusterFacts): RespondingMember[] {
  return responding(facts).filter((member) => conditionOf(facts, member) === 'disk-full');
}

/** A member counts if it works, or if only its clients have trouble and it still replicates. */
function countsTowardsQuorum(facts: ClusterFacts, member: MemberFacts): boolean {
  const condition = conditionOf(facts, member);
  if (condition === 'tls-failure' || condition === 'out-of-connections')
    return member.metrics !== undefined || isConnected(facts, member);
  if (condition === 'unreachable') return isConnected(facts, member) || isHeard(facts, member);
  return VOTING.includes(condition);
}

function abilityOf(facts: ClusterFacts, member: MemberFacts): Ability {
  if (countsTowardsQuorum(facts, member)) return 'working';
  if (conditionOf(facts, member) !== 'disk-full' || hasFailedRead(member)) return 'failed';
  return abilityOfRunning((reason) => isSick(member as RespondingMember, reason));
}

export function votersOf(facts: ClusterFacts): VoterCount<MemberFacts> {
  return countVoters(facts.members, (member) => abilityOf(facts, member), servesAlone);
}

/** The first sentence of a verdict's detail, which counts the members, without the advice that follows. */
const countOf = ({ detail }: Verdict): string => detail.split(/(?<=\.) /)[0] ?? '';

function assess(facts: ClusterFacts, up: readonly MemberFacts[]): Verdict {
  const members = facts.members.map((member) => ({
    isLearner: member.isLearner,
    isUp: up.includes(member),
    servesAlone: servesAlone(member),
  }));
  const verdict = assessQuorum(members, { hasLeader: hasLeader(facts) });
  const pair = pairOf(facts);
  if (pair !== undefined) return assessPair(pair, verdict, up);
  return { ...verdict, detail: verdict.detail + unusedWitnessNote(facts) };
}

/** The verdict on a cluster that has a quorum only with the members whose disks are full. Otherwise undefined. */
export function spaceShortageOf(facts: ClusterFacts): Verdict | undefined {
  const { hasQuorum, canCommit, replicating } = votersOf(facts);
  if (hasQuorum || !canCommit || !hasLeader(facts)) return undefined;
  const title = 'The cluster serves reads, but too few members have disk space for writes';
  return { tone: 'bad', title, detail: countOf(assess(facts, replicating)) };
}

/** Whether two voters cannot reach each other. Raft works over one direction of a link, so both must have failed. */
function hasSeparatedVoters(facts: ClusterFacts): boolean {
  const voters = responding(facts).filter((one) => !one.isLearner && countsTowardsQuorum(facts, one));
  return voters.some((one) => voters.some((other) => cannotReach(one, other) && cannotReach(other, one)));
}

/**
 * Whether a link between voters drops large packets. One direction is enough, because either voter may have to send entries to
 * the other.
 */
function hasVotersWithoutLargePackets(facts: ClusterFacts): boolean {
  const voters = votersOf(facts).working;
  return voters.some((one) => voters.some((other) => dropsLargePackets(one, other)));
}

/** How many failures the cluster can survive. */
export function toleranceOf(facts: ClusterFacts): Verdict {
  const split = splitOf(facts);
  if (split !== undefined)
    return { tone: 'bad', title: 'There is more than one cluster', detail: split.problem };
  const verdict = assess(facts, votersOf(facts).working);
  if (!hasLeader(facts)) return verdict;
  const count = countOf(verdict);
  if (!servesReads(facts)) return { tone: 'bad', title: 'The cluster serves no reads', detail: count };
  if (verdict.tone !== 'bad') {
    const title = 'The cluster may not survive a member failure while a link is broken';
    const hasBrokenLink = hasSeparatedVoters(facts) || hasVotersWithoutLargePackets(facts);
    return hasBrokenLink && pairOf(facts)?.hold === undefined
      ? { tone: 'warn', title, detail: count }
      : verdict;
  }
  const shortage = spaceShortageOf(facts);
  if (shortage !== undefined) return shortage;
  // A leader proves a quorum, so some of the unlisted members must be learners.
  if (facts.members.some((member) => member.isUnlisted && !countsTowardsQuorum(facts, member))) {
    const detail = 'Without the member list, it is unknown which of them vote.';
    return { tone: 'warn', title: 'The cluster has a leader, but members are down', detail };
  }
  const areAllRunning = responding(facts).length === facts.members.length;
  return areAllRunning ? { tone: 'bad', title: 'Too few members work', detail: count } : verdict;
}

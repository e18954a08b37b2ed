// Findings about links that pass small packets and drop large ones. Their symptoms look like a firewall or a hung disk.
import { increase } from '../metrics.ts';
import { checkAgain } from './commands.ts';
import { bytesPerSecondFrom, dropsLargePackets, isSick } from './condition.ts';
import {
  type ClusterFacts,
  type Finding,
  hasFailedRead,
  leaderOf,
  type RespondingMember,
  responding,
} from './facts.ts';

/** Raft's heartbeats, or the responses to them, take this many bytes a second. An idle stream's own heartbeats take fewer. */
const HEARTBEAT_TRAFFIC = { min: 60, max: 10_000 };

export const MTU_ADVICE =
  'This is likely an MTU problem, as in a VPN or an overlay network. Find the largest packet that passes with ping -M do -s SIZE. Then lower the MTU of the interfaces, or let ICMP through.';

const COMMITTED = 'etcd_server_proposals_committed_total';

/** Whether a follower has applied all of its committed entries, and lacks entries that its leader had committed earlier. */
function lacksEntries({ metrics }: RespondingMember, leader: RespondingMember): boolean {
  return (
    metrics.sum(COMMITTED) < (leader.earlierMetrics?.sum(COMMITTED) ?? 0) &&
    metrics.sum(COMMITTED) === metrics.sum('etcd_server_proposals_applied_total')
  );
}

/** Whether a follower waits for entries, while it responds to its leader and gets more than heartbeats from it. */
export function isReceivingEntries(member: RespondingMember, leader: RespondingMember): boolean {
  return (
    lacksEntries(member, leader) &&
    bytesPerSecondFrom(member, leader.id) > HEARTBEAT_TRAFFIC.max &&
    bytesPerSecondFrom(leader, member.id) >= HEARTBEAT_TRAFFIC.min
  );
}

/**
 * Whether a follower exchanges heartbeats with its leader, has applied all of its committed entries, and gets no further entries.
 * This needs only the metrics that Go etcd has too. A hung disk does not match: Go etcd then stops responding to heartbeats, and
 * Quorate reports itself as sick.
 */
function getsOnlyHeartbeats(member: RespondingMember, leader: RespondingMember): boolean {
  const { metrics, earlierMetrics } = member;
  if (earlierMetrics === undefined || !hasFailedRead(member)) return false;
  if (['disk-stalled', 'disk-full', 'files-lost'].some((reason) => isSick(member, reason))) return false;
  const snapshots = leader.metrics.sum('etcd_network_snapshot_send_inflights_total');
  return (
    snapshots === 0 &&
    lacksEntries(member, leader) &&
    increase([[earlierMetrics, metrics]], (one) => one.sum(COMMITTED)) === 0 &&
    [bytesPerSecondFrom(member, leader.id), bytesPerSecondFrom(leader, member.id)].every(
      (rate) => rate >= HEARTBEAT_TRAFFIC.min && rate <= HEARTBEAT_TRAFFIC.max,
    )
  );
}

export function* checkLargePackets(facts: ClusterFacts): Generator<Finding> {
  const leader = leaderOf(facts);
  for (const from of responding(facts)) {
    for (const to of facts.members) {
      const isMeasured = dropsLargePackets(from, to);
      const isInferred =
        from === leader && to.metrics !== undefined && getsOnlyHeartbeats(to as RespondingMember, from);
      if (!isMeasured && !isInferred) continue;
      const members = [from.name, to.name].sort();
      yield {
        check: 'mtu',
        severity: 'critical',
        members,
        problem: isMeasured
          ? `The link between ${members.join(' and ')} passes small packets and drops large ones.`
          : `${to.name} gets heartbeats from ${from.name}, but no entries.`,
        // A large entry that is still crossing a slow link gives the same metrics.
        advice: isMeasured ? MTU_ADVICE : `${MTU_ADVICE} If large packets pass, check the link's bandwidth.`,
        command: checkAgain(facts),
      };
    }
  }
}

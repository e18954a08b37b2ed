// Findings about links that pass small packets and drop large ones. Their symptoms look like a firewall or a hung disk.
import { increase } from '../metrics.ts';
import { checkAgain } from './commands.ts';
import { bytesPerSecondFrom, hasFailedRead, isSick } from './condition.ts';
import { type ClusterFacts, type Finding, leaderOf, type RespondingMember, responding } from './facts.ts';

/** Raft's heartbeats, or the responses to them, take this many bytes a second. An idle stream's own heartbeats take fewer. */
const HEARTBEAT_TRAFFIC = { min: 60, max: 10_000 };

export const MTU_ADVICE =
  'This is likely an MTU problem, as in a VPN or an overlay network. Find the largest packet that passes with ping -M do -s SIZE. Then lower the MTU of the interfaces, or let ICMP through.';

/**
 * A follower that exchanges heartbeats with its leader, has applied all that it has, and gets no further entries. This
 * needs only the metrics that Go etcd has too. With a hung disk, Go etcd stops responding to heartbeats, and Quorate is sick.
 */
function getsOnlyHeartbeats(member: RespondingMember, leader: RespondingMember): boolean {
  const { metrics, earlierMetrics } = member;
  if (earlierMetrics === undefined || !hasFailedRead(member)) return false;
  if (isSick(member, 'disk-stalled') || isSick(member, 'disk-full')) return false;
  const committed = 'etcd_server_proposals_committed_total';
  const snapshots = leader.metrics.sum('etcd_network_snapshot_send_inflights_total');
  return (
    snapshots === 0 &&
    metrics.sum(committed) < (leader.earlierMetrics?.sum(committed) ?? 0) &&
    metrics.sum(committed) === metrics.sum('etcd_server_proposals_applied_total') &&
    increase([[earlierMetrics, metrics]], (one) => one.sum(committed)) === 0 &&
    [bytesPerSecondFrom(member, leader.id), bytesPerSecondFrom(leader, member.id)].every(
      (rate) => rate >= HEARTBEAT_TRAFFIC.min && rate <= HEARTBEAT_TRAFFIC.max,
    )
  );
}

export function* checkLargePackets(facts: ClusterFacts): Generator<Finding> {
  const leader = leaderOf(facts);
  for (const from of responding(facts)) {
    for (const to of facts.members) {
      const isMeasured =
        from.metrics.sum('quorate_peer_drops_large_packets', (labels) => labels['To'] === to.id) > 0;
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
        advice: MTU_ADVICE,
        command: checkAgain(facts),
      };
    }
  }
}

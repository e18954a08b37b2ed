// Runs the product's `diagnose` on what `etcdctl doctor` could learn from the simulated machines.
import { diagnose, type MemberFacts, Metrics } from '@quorate/admin';
import { hex64 } from '@quorate/base';
import type { Member } from '@quorate/server/internal';
import type { Machine } from './machine.ts';

function metricsOf(member: Member, peers: readonly Member[]): Metrics {
  return new Metrics(
    [
      'etcd_server_go_version{server_go_version="node"} 1',
      'quorate_settings_info{self_heal="on"} 1',
      `etcd_server_has_leader ${Number(member.leaderId() !== 0n)}`,
      `etcd_server_is_leader ${Number(member.leaderId() === member.memberId)}`,
      `etcd_server_proposals_committed_total ${member.appliedIndex()}`,
      `etcd_server_proposals_applied_total ${member.appliedIndex()}`,
      ...peers.map(({ memberId }) => `etcd_network_active_peers{Remote="${hex64(memberId)}"} 1`),
    ].join('\n'),
  );
}

/**
 * @param readsPeerPorts false with peer TLS, which hides why a member waits
 * @returns the problems and the advice; empty if no member serves, so that there is no member list
 */
export function runDoctor(machines: readonly Machine[], readsPeerPorts: boolean): string {
  const serving = machines.flatMap(({ isServing, node }) => (isServing && node.member) || []);
  if (serving[0] === undefined) return '';
  const members = serving[0].membership.members().map(({ id, name, isLearner, peerURLs }): MemberFacts => {
    const listed = { id: hex64(id), name, isLearner, url: `http://${name}` };
    const member = serving.find(({ memberId }) => memberId === id);
    if (member !== undefined) return { ...listed, metrics: metricsOf(member, serving) };
    const { isRunning, state } = machines.find(({ url }) => peerURLs.includes(url))!;
    if (!isRunning) return { ...listed, error: 'connection refused' };
    const waiting = readsPeerPorts ? { state: state!.name, reason: state!.reason } : undefined;
    return { ...listed, peerPort: 'responds', waiting };
  });
  const connection = { program: 'etcdctl', flags: { endpoints: '' } };
  return diagnose({ members, nowMs: 0, connection })
    .map(({ problem, advice }) => `${problem} ${advice}`)
    .join('\n');
}

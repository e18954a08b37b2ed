// Runs the product's `diagnose` on what `etcdctl doctor` could learn from the simulated machines.
import { diagnose, type MemberFacts, Metrics } from '@quorate/admin';
import { hex64 } from '@quorate/base';
import type { Machine } from './machine.ts';

function metricsOf({ node }: Machine, peers: readonly Machine[]): Metrics {
  const member = node.member!;
  const { restored = [], recovered = [] } = node.survivors ?? {};
  const { state, problem, isAlone, holder } = member.witnessStatus() ?? {};
  return new Metrics(
    [
      'etcd_server_go_version{server_go_version="node"} 1',
      'quorate_settings_info{self_heal="on"} 1',
      `etcd_server_has_leader ${Number(member.leaderId() !== 0n)}`,
      `etcd_server_is_leader ${Number(member.leaderId() === member.memberId)}`,
      `etcd_server_proposals_committed_total ${member.appliedIndex()}`,
      `etcd_server_proposals_applied_total ${member.appliedIndex()}`,
      ...peers.map((peer) => `etcd_network_active_peers{Remote="${hex64(peer.node.memberId)}"} 1`),
      ...restored.map((url) => `quorate_history_survivor{peer_url="${url}"} 1`),
      ...recovered.map((url) => `quorate_history_recovery_survivor{peer_url="${url}"} 1`),
      state ? `quorate_witness_state{state="${state}"} 1\nquorate_witness_alone ${Number(isAlone)}` : '',
      problem ? `quorate_witness_problem{reason="${problem}"} 1` : '',
      holder ? `quorate_witness_holder_since_timestamp_seconds{member="${hex64(holder.id)}"} 1` : '',
    ].join('\n'),
  );
}

/**
 * Examines the client URLs of these machines.
 * @param readsPeerPorts false with peer TLS, which keeps doctor from reading why a member waits
 * @returns the problems and the advice
 */
export function runDoctor(machines: readonly Machine[], readsPeerPorts: boolean): string {
  const serving = machines.filter(({ isServing, node }) => isServing && node.member);
  const source = serving.find(({ node }) => node.member!.leaderId() !== 0n) ?? serving[0];
  const listed = source?.node.member?.membership.members() ?? [];
  const probe = ({ isRunning, state }: Machine): Partial<MemberFacts> => {
    if (!isRunning) return { error: 'connection refused' };
    const waiting = readsPeerPorts ? { state: state!.name, reason: state!.reason } : undefined;
    return { peerPort: 'responds', waiting };
  };
  const members = listed.map(({ id, name, isLearner, peerURLs }): MemberFacts => {
    const machine = machines.find(({ url }) => peerURLs.includes(url))!;
    const responder = serving.find(({ node }) => node.memberId === id);
    const facts = responder ? { metrics: metricsOf(responder, serving) } : probe(machine);
    return { id: hex64(id), name: name || machine.url, isLearner, url: machine.url, ...facts };
  });
  const waitingEndpoints = [];
  for (const machine of machines) {
    const { url, node } = machine;
    const endpoint = { id: '', name: url, url, isLearner: false };
    const { waiting, peerPort } = probe(machine);
    if (source === undefined) members.push({ ...endpoint, ...probe(machine) });
    else if (serving.includes(machine)) {
      if (listed.some(({ id }) => id === node.memberId)) continue;
      members.push({
        ...endpoint,
        id: hex64(node.memberId),
        isForeign: true,
        metrics: metricsOf(machine, []),
      });
    } else if (peerPort !== undefined && !members.some((one) => one.url === url))
      waitingEndpoints.push({ url, reason: waiting?.reason });
  }
  const connection = { program: 'etcdctl', flags: { endpoints: '' } };
  return diagnose({ members, waitingEndpoints, nowMs: 0, connection })
    .map(({ problem, advice }) => `${problem} ${advice}`)
    .join('\n');
}

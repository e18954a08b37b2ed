// Facts about a healthy cluster of the members a, b and c, which a leads.
import { Metrics } from '../../metrics.ts';
import { diagnose } from '../diagnose.ts';
import type { Finding, MemberFacts } from '../facts.ts';

export const connection = { program: 'etcdctl', flags: { endpoints: 'http://a' } };

export function member(
  name: string,
  values: Record<string, number> = {},
  facts: Partial<MemberFacts> = {},
): MemberFacts {
  const all = {
    etcd_server_has_leader: 1,
    etcd_server_is_leader: Number(name === 'a'),
    etcd_server_proposals_committed_total: 5000,
    etcd_server_proposals_applied_total: 5000,
    ...Object.fromEntries(['a', 'b', 'c'].map((id) => [`etcd_network_active_peers{Remote="${id}"}`, 1])),
    ...values,
  };
  const metrics = new Metrics(
    Object.entries(all)
      .map((pair) => pair.join(' '))
      .join('\n'),
  );
  const hash = { scope: '0', value: 1 };
  return {
    id: name,
    name,
    isLearner: false,
    url: `http://${name}`,
    metrics,
    earlierMetrics: metrics,
    hash,
    ...facts,
  };
}

export const QUORATE = { 'etcd_server_go_version{server_go_version="node20"}': 1 };
export const lacks = (id: string): Record<string, number> => ({
  [`etcd_network_active_peers{Remote="${id}"}`]: 0,
});
export const report = (...members: MemberFacts[]): Finding[] => diagnose({ members, nowMs: 0, connection });
export const TIMED_OUT = { read: { error: 'context deadline exceeded' } };

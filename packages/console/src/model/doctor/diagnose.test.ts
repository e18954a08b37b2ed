// Thresholds and advice. test/src/etcdctl checks the findings on clusters that have the faults.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics } from '../metrics.ts';
import { diagnose } from './diagnose.ts';
import type { MemberFacts } from './facts.ts';

function member(
  name: string,
  values: Record<string, number> = {},
  facts: Partial<MemberFacts> = {},
): MemberFacts {
  const all = {
    etcd_server_has_leader: 1,
    etcd_server_is_leader: Number(name === 'a'),
    etcd_server_proposals_committed_total: 5000,
    etcd_server_proposals_applied_total: 5000,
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

const findings = (third: MemberFacts, leader = member('a')) =>
  diagnose({ members: [leader, member('b'), third], nowMs: 0 }).map(
    ({ check, members }) => `${check}:${members}`,
  );

test('a member is named if it lags, differs, is cut off or has never started', () => {
  assert.deepEqual(findings(member('c')), []);
  assert.deepEqual(findings(member('c', { etcd_server_proposals_applied_total: 10 })), ['lag:c']);
  assert.deepEqual(findings(member('c', {}, { hash: { scope: '0', value: 2 } })), ['members-differ:c']);
  assert.deepEqual(findings(member('c', { etcd_server_has_leader: 0 })), [
    'failure-tolerance:',
    'member-cut-off:c',
  ]);
  const unstarted = member('c', {}, { url: undefined, metrics: undefined });
  assert.deepEqual(findings(unstarted), ['failure-tolerance:', 'member-down:c']);
  assert.deepEqual(findings(member('c', { quorate_archive_lag_seconds: 90 })), ['archive:c']);
});

test('backups are reported if they are old or have never succeeded', () => {
  const backup = (atSeconds: number, failures: number, intervalSeconds = 0) =>
    findings(
      member('c', {
        quorate_backup_last_success_timestamp_seconds: atSeconds,
        quorate_backup_failures_total: failures,
        quorate_backup_interval_seconds: intervalSeconds,
      }),
    );
  assert.deepEqual([backup(-3600, 1), backup(0, 0)], [[], []]);
  assert.deepEqual([backup(-26 * 3600, 0), backup(0, 1)], [['backup:c'], ['backup:c']]);
  assert.deepEqual([backup(-3 * 86_400, 1, 7 * 86_400), backup(-300, 0, 60)], [[], []]);
  assert.deepEqual([backup(-3 * 3600, 0, 3600), backup(-300, 1, 60)], [['backup:c'], ['backup:c']]);
});

test('hashes from either side of a compaction are not compared', () => {
  assert.deepEqual(findings(member('c', {}, { hash: { scope: '7', value: 2 } })), []);
});

test('a member that only the observer cannot reach still counts towards the quorum', () => {
  const leader = member('a', { 'etcd_network_active_peers{Remote="c"}': 1 });
  assert.deepEqual(findings(member('c', {}, { metrics: undefined }), leader), ['member-unreachable:c']);
});

test('the next command for lost members is one that the cluster has', () => {
  const commands = (runtime: string, downCount: number) => {
    const version = { [`etcd_server_go_version{server_go_version="${runtime}"}`]: 1 };
    const members = ['a', 'b', 'c'].map((name, at) =>
      member(name, version, { id: `${at}`, ...(at >= 3 - downCount && { metrics: undefined }) }),
    );
    return diagnose({ members, nowMs: 0 }).map(({ command }) => command);
  };
  assert.equal(commands('node22', 1).at(-1), 'etcd --self-heal --name c ...');
  assert.equal(commands('go1.24', 1).at(-1), 'etcdctl member remove 2');
  assert.equal(commands('node22', 2)[0], 'etcdutl recover --data-dir DIR');
  assert.equal(commands('go1.24', 2)[0], 'etcd --force-new-cluster --data-dir DIR ...');
});

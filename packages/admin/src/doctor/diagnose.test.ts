// Thresholds and advice. test/src/etcdctl checks the findings on clusters that have the faults.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics } from '../metrics.ts';
import { diagnose } from './diagnose.ts';
import type { MemberFacts } from './facts.ts';

const connection = { program: 'etcdctl', flags: { endpoints: 'http://a' } };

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
  diagnose({ members: [leader, member('b'), third], nowMs: 0, connection }).map(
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
    return diagnose({ members, nowMs: 0, connection }).map(({ command }) => command);
  };
  assert.equal(commands('node22', 1).at(-1), 'etcd --self-heal --name c ...');
  assert.equal(commands('go1.24', 1).at(-1), 'etcdctl member remove 2');
  assert.equal(commands('node22', 2)[0], 'etcdutl recover --data-dir DIR');
  assert.equal(commands('go1.24', 2)[0], 'etcd --force-new-cluster --data-dir DIR ...');
});

test('members that only a peer knows count by their connections, and may be learners', () => {
  const checks = (values: Record<string, number>, ...names: string[]) => {
    const peers = names.map((name) =>
      member(name, {}, { isUnlisted: true, url: undefined, metrics: undefined }),
    );
    return diagnose({ members: [member('a', values), ...peers], nowMs: 0, connection }).map(
      ({ check }) => check,
    );
  };
  const [b, c] = ['b', 'c'].map((id) => ({ [`etcd_network_active_peers{Remote="${id}"}`]: 1 }));
  assert.deepEqual(checks({ ...b, ...c }, 'b', 'c'), []);
  assert.deepEqual(checks({ ...b }, 'b', 'c'), ['failure-tolerance', 'member-down']);
  assert.deepEqual(checks({}, 'b'), ['failure-tolerance', 'member-down']);
  assert.deepEqual(checks({ etcd_server_has_leader: 0 }, 'b'), ['quorum', 'member-down']);
});

test('a failed TLS handshake is not taken for a member that is down, and a total outage is critical', () => {
  const verdict = (error: string) =>
    diagnose({ members: [member('a', {}, { id: '', metrics: undefined, error })], nowMs: 0, connection }).map(
      ({ check, severity }) => `${check} ${severity}`,
    );
  assert.deepEqual(verdict('remote error: tls: certificate required'), ['tls critical']);
  assert.deepEqual(verdict('tls: failed to verify certificate: x509: expired'), ['tls critical']);
  assert.deepEqual(verdict('connection refused'), ['member-down critical']);
});

test('a suggested compaction discards history, and is never one that would fail', () => {
  const commands = (revision: number, compacted: number) => {
    const full = member('a', {
      etcd_debugging_mvcc_current_revision: revision,
      etcd_debugging_mvcc_compact_revision: compacted,
      etcd_server_quota_backend_bytes: 100,
      etcd_mvcc_db_total_size_in_bytes: 100,
      etcd_mvcc_db_total_size_in_use_in_bytes: 100,
      'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="a"}': 1,
    });
    return diagnose({ members: [full], nowMs: 0, connection }).map(({ command }) => command.split(' && ')[0]);
  };
  assert.deepEqual(commands(301, 0), ['etcdctl compaction 301', 'etcdctl compaction 151']);
  assert.deepEqual(commands(5100, 5000), ['etcdctl compaction 5100', 'etcdctl compaction 5050']);
  assert.deepEqual(commands(9000, 5000), ['etcdctl compaction 9000', 'etcdctl compaction 8000']);
  assert.deepEqual(commands(5000, 5000), ['etcdctl defrag --cluster', 'etcdctl del --prefix PREFIX']);
});

test('advice about a full store names a Quorate member to scan, because a proxy refuses --cluster', () => {
  const advice = (...others: MemberFacts[]): string[] => {
    const full = member('a', {
      etcd_server_quota_backend_bytes: 100,
      etcd_mvcc_db_total_size_in_bytes: 100,
      'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="a"}': 1,
      etcd_mvcc_db_total_size_in_use_in_bytes: 100,
    });
    return diagnose({ members: [full, ...others], nowMs: 0, connection }).flatMap(
      ({ advice }) => /etcdctl .*top.*(?= shows)/.exec(advice) ?? [],
    );
  };
  const quorate = member('b', { 'etcd_server_go_version{server_go_version="node20"}': 1 });
  const command = 'etcdctl --endpoints http://b top --space';
  assert.deepEqual(advice(quorate), [command, command]);
  assert.deepEqual(advice(member('b')), []);
});

test("the members' own comparisons of data and history are reported", () => {
  const digests = (equal: number, different: number) => ({
    'quorate_digest_peers{result="equal"}': equal,
    'quorate_digest_peers{result="different"}': different,
  });
  const leader = member('a', digests(1, 1));
  assert.deepEqual(findings(member('c', digests(2, 0))), []);
  assert.deepEqual(findings(member('c', digests(0, 2)), leader), ['members-differ:c']);
  const hash = { scope: '0', value: 2 };
  assert.deepEqual(findings(member('c', digests(0, 2), { hash }), leader), ['members-differ:c']);
  assert.deepEqual(findings(member('c', { quorate_history_foreign_peers: 1 })), ['foreign-history:c']);
});

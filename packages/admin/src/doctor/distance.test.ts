// Members that are far away, or behind a link that drops large packets.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toleranceOf } from './condition.ts';
import type { MemberFacts } from './facts.ts';
import { connection, lacks, member, report, TIMED_OUT } from './testing/members.ts';

const checks = (...members: MemberFacts[]) =>
  report(...members)
    .map(({ check }) => check)
    .join();
const silent = (clientPort: MemberFacts['clientPort']) => member('c', {}, { metrics: undefined, clientPort });

/** A member that has received so many bytes from a peer in one second. */
function hearing(name: string, from: string, bytes: number, values = {}, facts = {}) {
  const counter = `etcd_network_peer_received_bytes_total{From="${from}"}`;
  const earlier = { earlierMetrics: member(name, values).metrics, intervalSeconds: 1 };
  return member(name, { ...values, [counter]: bytes }, { ...earlier, ...facts });
}

test('nobody is told to restart a silent member that its peers hear, or that serves small pages', () => {
  for (const [bytes, port, check] of [
    [500, 'silent', 'member-unreachable'],
    [500, 'slow', 'member-unreachable'],
    [0, 'slow', 'member-unreachable'],
    [500, 'small-only', 'mtu'],
    [0, 'small-only', 'mtu'],
  ] as const) {
    const members = [hearing('a', 'c', bytes), member('b'), silent(port)];
    assert.equal(checks(...members), check);
    assert.doesNotMatch(JSON.stringify(report(...members)), /restart|firewall/i);
  }
  assert.equal(checks(hearing('a', 'c', 0), member('b'), silent('silent')), 'member-hung');
});

test('a measured loss of large packets replaces its symptoms, but not a second problem', () => {
  const leader = member('a', { 'quorate_peer_drops_large_packets{To="c"}': 1, ...lacks('c') });
  assert.equal(checks(leader, member('b'), member('c', {}, TIMED_OUT)), 'mtu');
  const hungDisk = member('c', { 'quorate_member_sick{reason="disk-stalled"}': 1 }, TIMED_OUT);
  assert.match(checks(leader, member('b'), hungDisk), /^mtu,member-stalled/);
});

test('a cluster is not said to survive a failure while large packets between voters are dropped', () => {
  const drops = (id: string) => ({ [`quorate_peer_drops_large_packets{To="${id}"}`]: 1 });
  const titleOf = (...members: MemberFacts[]) =>
    toleranceOf({ members: [member('b'), ...members], nowMs: 0, connection }).title;
  assert.match(titleOf(member('a'), member('c', drops('a'))), /may not survive/);
  assert.match(titleOf(member('a', drops('c')), silent('small-only')), /may not survive/);
  assert.match(titleOf(member('a', drops('c')), member('c', {}, TIMED_OUT)), /cannot survive another/);
  const learner = member('d', drops('a'), { isLearner: true });
  assert.match(titleOf(member('a', drops('d')), member('c'), learner), /can survive 1/);
});

test('a follower that gets heartbeats and no entries is not blamed on its disk', () => {
  const behind = { etcd_server_proposals_committed_total: 10, etcd_server_proposals_applied_total: 10 };
  const judge = (sent: number, received: number, values = {}) =>
    checks(
      hearing('a', 'c', sent),
      member('b'),
      hearing('c', 'a', received, { ...behind, ...values }, TIMED_OUT),
    );
  assert.equal(judge(500, 500), 'mtu');
  assert.equal(judge(20, 500), 'member-stalled');
  assert.equal(judge(500, 1e6), 'member-stalled');
  assert.equal(judge(500, 500, { etcd_server_proposals_applied_total: 9 }), 'member-stalled');
  for (const reason of ['disk-stalled', 'disk-full', 'files-lost'])
    assert.doesNotMatch(judge(500, 500, { [`quorate_member_sick{reason="${reason}"}`]: 1 }), /mtu/, reason);
});

test('a follower that waits for entries on a slow link is not told to stop', () => {
  const behind = { etcd_server_proposals_committed_total: 10, etcd_server_proposals_applied_total: 10 };
  const adviceAt = (received: number, values = {}) => {
    const follower = hearing('c', 'a', received, { ...behind, ...values }, TIMED_OUT);
    return report(hearing('a', 'c', 500), member('b'), follower)[0]?.advice ?? '';
  };
  // Go etcd counts a message only once it is complete, so a slow link can show nothing but heartbeats.
  for (const received of [500, 16_000]) {
    assert.match(adviceAt(received), /bandwidth/);
    assert.doesNotMatch(adviceAt(received), /stop it/);
  }
  assert.match(adviceAt(16_000, { etcd_server_proposals_applied_total: 9 }), /^Check its disk/);
  for (const reason of ['disk-stalled', 'apply-stalled'])
    assert.match(adviceAt(16_000, { [`quorate_member_sick{reason="${reason}"}`]: 1 }), /^Check its disk/);
});

test('a busy member is not overloaded because its reads travel far', () => {
  const judge = (ms: number, connectMs: number, peerSeconds: number) => {
    const bucket = `etcd_network_peer_round_trip_time_seconds_bucket{To="a",le="${peerSeconds}"}`;
    const facts = { earlierMetrics: member('c').metrics, intervalSeconds: 1, read: { ms }, connectMs };
    return checks(
      member('a'),
      member('b'),
      member('c', { grpc_server_started_total: 5000, [bucket]: 1 }, facts),
    );
  };
  assert.equal(judge(400, 1, 0.0016), 'overload');
  assert.equal(judge(400, 360, 0.0016), '');
  assert.equal(judge(400, 1, 0.1024), '');
  assert.equal(judge(2000, 360, 0.1024), 'overload');
});

test('without a leader, a closed client port is not blamed on a firewall first', () => {
  const closed = member('c', {}, { metrics: undefined, error: 'connection refused' });
  const advice = (...members: MemberFacts[]) =>
    report(...members, closed).find(({ check }) => check === 'member-unreachable')?.advice ?? '';
  assert.match(advice(member('a'), member('b')), /^A firewall/);
  assert.match(advice(member('b', { etcd_server_has_leader: 0 })), /^A member that has restarted/);
});

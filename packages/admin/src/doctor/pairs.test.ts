// One problem must neither hide another nor make its advice untrue.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toleranceOf } from './condition.ts';
import type { Finding, MemberFacts } from './facts.ts';
import { connection, lacks, member, QUORATE, report, TIMED_OUT } from './testing/members.ts';

const FULL = { ...QUORATE, 'quorate_member_sick{reason="disk-full"}': 1 };
const STALLED = { 'quorate_member_sick{reason="disk-stalled"}': 1 };
const CROWDED = { quorate_client_probe_connections: 1 };
const NO_LEADER = { etcd_server_has_leader: 0, etcd_server_is_leader: 0 };
const down = (name: string) => member(name, {}, { metrics: undefined });
const checks = (found: Finding[]): string[] => found.map(({ check }) => check).sort();

test('any two problems of one member are both reported', () => {
  const problems = Object.entries({
    'connection-limit': CROWDED,
    'disk-space': FULL,
    'member-stalled': STALLED,
    'peer-link': lacks('b'),
  });
  for (const [at, [first, one]] of problems.entries()) {
    for (const [second, other] of problems.slice(at + 1)) {
      const found = report(member('a'), member('b'), member('c', { ...one, ...other }));
      assert.deepEqual(checks(found), [first, second]);
    }
  }
});

test('a member with a full disk can be cut off too, and its alarms are then out of date', () => {
  const alarm = { 'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="b"}': 1 };
  const lost = member('b', { ...FULL, ...NO_LEADER, ...lacks('a'), ...alarm }, TIMED_OUT);
  const found = report(member('a', lacks('b')), lost, member('c'));
  assert.deepEqual(checks(found), ['disk-space', 'member-cut-off']);
  assert.match(found[1]!.command, /move-leader c$/);
});

test('a broken link that costs the quorum is critical, and no reason for a recovery', () => {
  for (const values of [{}, FULL]) {
    const survivor = (name: string, other: string) =>
      member(name, { ...values, ...NO_LEADER, ...lacks(other), ...lacks('c') }, TIMED_OUT);
    const found = report(survivor('a', 'b'), survivor('b', 'a'), down('c'));
    const text = found.map(({ severity, problem, advice }) => `${severity}: ${problem} ${advice}`).join('\n');
    assert.match(text, /c is down.*critical: a and b cannot connect to each other/s);
    assert.doesNotMatch(text, /works now|recover|force-new-cluster/);
  }
});

test('a member that nobody reaches does not keep leadership from moving for another', () => {
  const isolated = member('d', { ...NO_LEADER, ...lacks('a'), ...lacks('b'), ...lacks('c') });
  const lost = member('b', { ...NO_LEADER, ...lacks('a') });
  const [forLost, forIsolated] = report(member('a', lacks('b')), lost, member('c'), isolated);
  assert.match(forLost!.command, /move-leader c$/);
  assert.match(forIsolated!.command, /member list$/);
});

test('without a quorum, no command that needs one is printed or promised', () => {
  const history = { etcd_debugging_mvcc_current_revision: 20_000, etcd_debugging_mvcc_compact_revision: 0 };
  const openPorts = [{ kind: 'v3', url: 'http://a' }] as const;
  const found = report(
    member('a', { ...NO_LEADER, ...lacks('b'), ...history }, { ...TIMED_OUT, openPorts }),
    down('b'),
    { ...down('d'), url: undefined, isLearner: true },
  );
  assert.deepEqual(checks(found), ['compaction', 'member-down', 'open-v3-port', 'quorum']);
  for (const { command, advice } of found) {
    assert.match(command, / doctor$/);
    assert.doesNotMatch(advice, /this command/i);
  }
});

test('no failure is said to be survivable while two voters cannot reach each other', () => {
  const titleOf = (...members: MemberFacts[]) => toleranceOf({ members, nowMs: 0, connection }).title;
  const [a, b, c] = [member('a'), member('b', lacks('c')), member('c', lacks('b'))];
  assert.match(titleOf(a, b, c), /may not survive a member failure/);
  assert.match(titleOf(a, b, member('c')), /can survive 1/);
  assert.match(titleOf(a, b, member('c'), member('d', lacks('b'), { isLearner: true })), /can survive 1/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toleranceOf } from './condition.ts';
import type { MemberFacts } from './facts.ts';
import { connection, member, report, TIMED_OUT } from './testing/members.ts';

const LEADS = { etcd_server_is_leader: 1 };
const NO_LEADER = { etcd_server_has_leader: 0, etcd_server_is_leader: 0 };
const history = (id: string) => ({ [`quorate_history_info{history_id="${id}",kind="founded"}`]: 1 });

/** The findings, which must be the same in the reverse order. */
function checks(...members: MemberFacts[]): string[] {
  const [found, reversed] = [members, members.toReversed()].map((order) =>
    report(...order).map(({ severity, check }) => `${severity} ${check}`),
  );
  assert.deepEqual(reversed, found);
  return found ?? [];
}

test('two leaders are critical, and get no advice that changes either', () => {
  const holder = { ...LEADS, 'quorate_witness_state{state="holder"}': 1, quorate_witness_alone: 1 };
  for (const other of ['1', '2']) {
    const members = [
      member('a', { ...holder, ...history('1') }),
      member('b', { ...LEADS, ...history(other) }),
    ];
    assert.deepEqual(checks(...members), ['critical different-clusters']);
    assert.match(report(...members)[0]?.problem ?? '', /a versus b/);
    const { tone, title, detail } = toleranceOf({ members, nowMs: 0, connection });
    assert.equal(tone, 'bad');
    assert.doesNotMatch(title + detail, /survive|cannot serve/);
  }
});

test('the followers of two histories are critical, also if no leader responds', () => {
  assert.deepEqual(checks(member('b', history('1')), member('c', history('2'))), [
    'critical different-clusters',
  ]);
});

test('a change of leader, and a former leader that serves nothing, are no split', () => {
  const elected = member('b', LEADS, { earlierMetrics: member('b').metrics });
  assert.deepEqual(checks(member('a'), elected, member('c')), []);
  assert.deepEqual(checks(member('a'), member('b', LEADS, TIMED_OUT), member('c')), [
    'critical member-stalled',
  ]);
});

test('a second history without a leader is critical, and the cluster is still examined', () => {
  const cluster = ['a', 'b'].map((name) => member(name, history('1')));
  const restored = member('c', { ...NO_LEADER, ...history('2') }, TIMED_OUT);
  assert.deepEqual(checks(...cluster, restored), ['critical foreign-history', 'warning member-cut-off']);
  assert.deepEqual(checks(...cluster, member('c')), [], 'a member may not know its history yet');
});

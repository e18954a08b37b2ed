// Members that are known only from their gRPC status.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberFacts } from './facts.ts';
import { lacks, member, report, TIMED_OUT } from './testing/members.ts';

const statusOnly = (name: string, facts: Partial<MemberFacts> = {}): MemberFacts =>
  member(name, { ...lacks('a'), ...lacks('b'), ...lacks('c') }, { isStatusOnly: true, ...facts });
const checks = (...members: MemberFacts[]): string[] => report(...members).map(({ check }) => check);

test('what a status lacks is no finding, and a failed read or an alarm is one', () => {
  const scraped = member('c', { 'etcd_server_version{server_version="3.7.0"}': 1 });
  assert.deepEqual(checks(statusOnly('a'), statusOnly('b'), scraped), []);
  assert.deepEqual(checks(statusOnly('a'), statusOnly('b', TIMED_OUT), scraped), ['member-stalled']);
  assert.deepEqual(checks(statusOnly('a', { statusErrors: ['memberID:10 alarm:NOSPACE '] })), ['alarm']);
});

test('a member that refuses the observer is not down if a peer or its peer port shows that it runs', () => {
  const refusing = { id: 'c', name: 'c', isLearner: false, url: 'http://c', error: 'connection refused' };
  const [a, b] = [statusOnly('a'), statusOnly('b')];
  assert.deepEqual(checks(a, member('b'), refusing), ['member-unreachable']);
  assert.deepEqual(checks(a, b, { ...refusing, peerPort: 'responds' }), ['member-unreachable']);
  assert.deepEqual(checks(a, b, refusing), ['member-down']);
});

test('the promotion of a learner that may be on trial is not suggested', () => {
  assert.deepEqual(checks(member('a'), statusOnly('b', { isLearner: true })), []);
});

test('no recovery is advised for survivors whose software is unknown', () => {
  const down = (id: string): MemberFacts => ({ id, name: id, isLearner: false, url: `http://${id}` });
  const survivor = member('b', { etcd_server_has_leader: 0 }, { isStatusOnly: true });
  const advice = report(down('a'), survivor, down('c'))[0]?.advice ?? '';
  assert.match(advice, /HTTP or metrics URLs/);
  assert.doesNotMatch(advice, /force-new-cluster/);
});

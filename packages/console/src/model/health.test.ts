import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type MemberFacts, Metrics } from '@quorate/admin';
import { assessHealth, inferOpenPorts } from './health.ts';

const member = (id: string, ...lines: string[]): MemberFacts => ({
  id,
  name: `m${id}`,
  isLearner: false,
  url: `http://m${id}:2379`,
  metrics: lines.length > 0 ? new Metrics(lines.join('\n')) : undefined,
});
const LEADER = ['etcd_server_has_leader 1', 'etcd_server_is_leader 1'];
const healthOf = (members: MemberFacts[], neverReached: string[] = [], isStalled = false) =>
  assessHealth(
    { members, nowMs: 0, connection: { program: 'etcdctl', flags: { endpoints: 'http://m1:2379' } } },
    { neverReached, isStalled },
  );
const toneOf = (...args: Parameters<typeof healthOf>): string => healthOf(...args).tone;

test('a single member gets a calm message only while it has no finding', () => {
  assert.equal(healthOf([member('1', ...LEADER)]).tolerance.tone, 'good');
  assert.notEqual(healthOf([member('1', ...LEADER)], [], true).tolerance.tone, 'good');
  assert.notEqual(healthOf([member('1', 'etcd_server_has_leader 0')]).tolerance.tone, 'good');
});

test('a member that the page cannot reach is described in its own words, which a peer passes on', () => {
  const relayed =
    'quorate_peer_waiting{To="2",state="waiting",reason="run \\"etcdctl member update\\" {now}"} 1';
  const { findings, conditions } = healthOf([member('1', ...LEADER, relayed), member('2'), member('3')]);
  assert.deepEqual([conditions.get('2'), conditions.get('3')], ['waiting', 'down']);
  assert.match(
    String(findings[0]?.problem),
    /m2 is running, but waiting \(waiting\): run "etcdctl member update" \{now\}/,
  );
});

test('health is good only without findings', () => {
  assert.equal(toneOf([member('1', ...LEADER)]), 'good');
  assert.equal(
    toneOf([member('1', ...LEADER, 'etcd_debugging_server_alarms{alarm_type="NOSPACE"} 1')]),
    'bad',
  );
  assert.equal(toneOf([member('1', 'etcd_server_has_leader 0'), member('2')], ['m2']), 'bad');
  assert.equal(toneOf([member('1', ...LEADER)], [], true), 'bad');
  assert.equal(toneOf([member('1')], ['m1']), 'warn');
});

test('a member that stops responding is a finding, unlike one that the page could never reach', () => {
  const peers = ['2', '3'].map((id) => `etcd_network_active_peers{Remote="${id}"} 1`);
  const members = [member('1', ...LEADER, ...peers), member('2'), member('3')];
  assert.equal(toneOf(members, ['m2', 'm3']), 'good');
  assert.equal(toneOf(members, ['m2']), 'warn');
});

test('open ports are plain-text URLs that other hosts can reach', () => {
  const kinds = (origin: string, v3: boolean): string[] =>
    inferOpenPorts({ clientURLs: [`${origin}:2379`], peerURLs: [`${origin}:2380`] }, { v3, v2: false }).map(
      ({ kind }) => kind,
    );
  assert.deepEqual(kinds('http://m1', false), ['peer', 'v3', 'v2']);
  assert.deepEqual(kinds('https://m1', false), []);
  assert.deepEqual(kinds('http://localhost', false), []);
  assert.deepEqual(kinds('http://127.0.0.1', true), ['v2']);
});

test('Go etcd without a v2 API has no open v2 port', () => {
  const count = (runtime: string, version: string): number => {
    const metrics = new Metrics(
      `etcd_server_go_version{server_go_version="${runtime}"} 1\netcd_server_version{server_version="${version}"} 1`,
    );
    return inferOpenPorts({ clientURLs: ['http://m1:2379'], metrics }, { v3: true, v2: false }).length;
  };
  assert.deepEqual(
    [count('go1.25', '3.7.5'), count('go1.19', '3.4.23'), count('node22', '3.7.0')],
    [0, 1, 1],
  );
});

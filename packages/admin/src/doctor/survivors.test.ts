import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberFacts } from './facts.ts';
import { lacks, member, QUORATE, report } from './testing/members.ts';

const down = (name: string, facts: Partial<MemberFacts> = {}): MemberFacts =>
  member(name, {}, { metrics: undefined, ...facts });
const waiting = (name: string, reason: string): MemberFacts =>
  down(name, { waiting: { state: 'waiting', reason } });
const survivor = (name: string, index: number, values: Record<string, number> = QUORATE): MemberFacts =>
  member(name, {
    ...values,
    ...lacks('c'),
    etcd_server_has_leader: 0,
    etcd_server_is_leader: 0,
    etcd_server_proposals_committed_total: index,
  });
const adviceFor = (...members: MemberFacts[]): string =>
  report(...members, down('c'), down('d'), down('e')).find(({ check }) => check === 'quorum')?.advice ?? '';
const COMPARES = /recover on the one that is most up to date.*--data-dir for each/;

test('doctor names the survivor that has committed the most', () => {
  assert.match(
    adviceFor(survivor('a', 5), survivor('b', 25)),
    /recover on the data directory of b, .*25; a has 5/,
  );
  assert.match(
    adviceFor(survivor('a', 5, {}), survivor('b', 25, {})),
    /--force-new-cluster for one start of b,/,
  );
  const learner = { ...survivor('f', 30), isLearner: true };
  assert.match(adviceFor(survivor('a', 5), survivor('b', 25), learner), /data directory of f,/);
  const empty = waiting('b', 'cluster 9 at http://a:2380 has no quorum. Start its other members');
  assert.match(adviceFor(survivor('a', 5), empty), /data directory of a\./);
});

test('doctor says how to compare the survivors if it cannot', () => {
  const restarted = waiting('b', 'waiting for a quorum of 3 of the 5 voters');
  assert.match(adviceFor(survivor('a', 5), restarted), COMPARES);
  assert.match(adviceFor(survivor('a', 5), survivor('b', 5)), COMPARES);
  assert.match(adviceFor(survivor('a', 9), survivor('b', 5), down('f', { isLearner: true })), COMPARES);
  assert.match(adviceFor(survivor('a', 5, {}), restarted), /the voter with the highest commit index/);
});

test('doctor names a learner that may keep a wiped voter out, also if it cannot read why that waits', () => {
  const peers = { ...QUORATE, ...lacks('c') };
  for (const voter of [down('c'), down('c', { peerPort: 'responds' })]) {
    const adviceWith = (...more: MemberFacts[]): string =>
      report(member('a', peers), member('b', peers), voter, ...more).find(({ members }) => members[0] === 'c')
        ?.advice ?? '';
    assert.match(
      adviceWith(member('d', peers, { isLearner: true })),
      /--max-learners.* beside d\..*promote or remove/,
    );
    assert.doesNotMatch(adviceWith(), /learner/);
  }
});

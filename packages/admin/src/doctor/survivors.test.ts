import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diagnose, isProblem } from './diagnose.ts';
import type { MemberFacts } from './facts.ts';
import { connection, lacks, member, QUORATE, report } from './testing/members.ts';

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

test('doctor names the survivors that have committed equally far, and says that their logs may still differ', () => {
  assert.match(
    adviceFor(survivor('a', 5), survivor('b', 5), { ...survivor('f', 4), isLearner: true }),
    /\. a and b have each committed index 5, but a later acknowledged write.*--data-dir for each/,
  );
});

test('doctor advises the way of adding a third member that the other two use', () => {
  const adviceWith = (values: Record<string, number>): string =>
    report(member('a', values), member('b', values)).find(({ check }) => check === 'failure-tolerance')
      ?.advice ?? '';
  assert.match(adviceWith(QUORATE), /with --join/);
  assert.match(adviceWith({ ...QUORATE, 'quorate_settings_info{self_heal="on"}': 1 }), /with --self-heal/);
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

const lost = (name: string, values: Record<string, number> = {}): MemberFacts =>
  member(name, { ...QUORATE, 'quorate_member_sick{reason="files-lost"}': 1, ...values });

test('members that serve reads without their files are no quorum, and are never recovered', () => {
  const outageOf = (...members: MemberFacts[]): string => {
    const { problem, advice } = report(...members).find(({ check }) => check === 'quorum') ?? {};
    return `${problem} ${advice}`;
  };
  assert.match(
    outageOf(lost('a'), lost('b'), member('c', QUORATE)),
    /1 of 3 voting.*recover on the data directory of c\./,
  );
  const ahead = lost('b', { etcd_server_proposals_committed_total: 5001 });
  for (const [third, names] of [
    [member('c', QUORATE), 'a, b'],
    [lost('c'), 'a, b, c'],
  ] as const) {
    assert.match(
      outageOf(lost('a'), ahead, third),
      RegExp(`save a snapshot of each of ${names} with --consistency s before you stop it.*highest revision`),
    );
    assert.doesNotMatch(outageOf(lost('a'), ahead, third), /etcdutl recover/);
  }
});

test('doctor advises restarting a member without its files only if the member offers that', () => {
  assert.match(report(lost('a', { quorate_member_needs_restart: 1 }))[0]!.advice, /^Restart it/);
  assert.doesNotMatch(report(lost('a'))[0]!.advice, /restart/i);
});

test('doctor saves each member without its files to a file of its own', () => {
  const files = report(lost('a'), lost('b'))
    .filter(({ check }) => check === 'member-files')
    .map(({ command }) => /\S+\.db/.exec(command ?? '')?.[0]);
  assert.equal(new Set(files).size, 2);
});

test('doctor learns from the cluster of a former member that waits with newer writes', () => {
  const [finding] = report(
    member('a', { 'quorate_history_recovery_survivor{peer_url="https://b:2380"}': 1 }),
  );
  assert.deepEqual([finding?.check, finding?.members], ['recovery-survivor', ['https://b:2380']]);
  assert.match(`${finding?.problem} ${finding?.advice}`, /only copy\. Do not wipe it/);
});

test('doctor does not advise replacing a member that seems down while a survivor waits at its peer URL', () => {
  const waits = {
    ...QUORATE,
    ...lacks('b'),
    'quorate_history_recovery_survivor{peer_url="https://b:2380"}': 1,
  };
  const adviceAt = (...peerURLs: string[]): string => {
    const findings = report(member('a', waits), down('b', { peerURLs }), member('c', waits));
    return findings.find(({ check }) => check === 'member-down')?.advice ?? '';
  };
  for (const advice of [adviceAt('https://b:2380'), adviceAt()]) {
    assert.match(advice, /Do not wipe or replace it.*only copy/);
    assert.doesNotMatch(advice, /empty one|--self-heal|member remove/);
  }
  assert.match(adviceAt('https://elsewhere:2380'), /--self-heal.*member remove/);
});

test('the recovery of a survivor of a restore repeats no revision of the restored cluster', () => {
  const [finding] = report(member('a', { 'quorate_history_survivor{peer_url="https://b:2380"}': 1 }));
  assert.match(finding!.advice, /etcdutl recover --bump-revision 2000000000/);
});

test('doctor repeats why a process waits at an endpoint that is not a member', () => {
  const waitingEndpoints = [{ url: 'http://b', reason: 'this member was removed; restart it to join again' }];
  const [finding] = diagnose({ members: [member('a')], nowMs: 0, connection, waitingEndpoints });
  assert.deepEqual([finding?.check, finding?.members], ['endpoint-waiting', ['http://b']]);
  assert.match(finding!.problem, /restart it to join again/);
  assert.ok(isProblem(finding!), 'a client that uses this endpoint gets nothing');
});

test('doctor names such a process also if peer TLS hides its reason', () => {
  const waitingEndpoints = [{ url: 'http://b', reason: undefined }];
  const [finding] = diagnose({ members: [member('a')], nowMs: 0, connection, waitingEndpoints });
  assert.deepEqual([finding?.check, finding?.members], ['endpoint-waiting', ['http://b']]);
  assert.match(finding?.advice ?? '', /Read its log before you wipe it/);
});

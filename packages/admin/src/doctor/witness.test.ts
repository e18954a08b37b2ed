import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toleranceOf } from './condition.ts';
import { diagnose } from './diagnose.ts';
import type { MemberFacts } from './facts.ts';
import { connection, lacks, member, QUORATE, report, TIMED_OUT } from './testing/members.ts';

const SINCE = 'since 2026-01-02T03:04:05Z';
const HELD_BY_A = { 'quorate_witness_holder_since_timestamp_seconds{member="a"}': 1767323045.678 };
const ALONE = { ...HELD_BY_A, quorate_witness_alone: 1 };
const NO_LEADER = { etcd_server_has_leader: 0, etcd_server_is_leader: 0 };
const problem = (reason: string) => ({ [`quorate_witness_problem{reason="${reason}"}`]: 1 });

const inState = (name: string, state: string, values = {}, facts: Partial<MemberFacts> = {}): MemberFacts =>
  member(name, { ...QUORATE, [`quorate_witness_state{state="${state}"}`]: 1, ...values }, facts);
const down = (name: string): MemberFacts =>
  member(name, {}, { metrics: undefined, earlierMetrics: undefined, error: 'connection refused' });
const waiter = (): MemberFacts =>
  inState('b', 'peer-is-holder', { ...HELD_BY_A, ...NO_LEADER, ...lacks('a') }, TIMED_OUT);

function examine(...members: MemberFacts[]) {
  const { tone, title, detail } = toleranceOf({ members, nowMs: 0, connection });
  const findings = report(...members);
  return {
    summary: `${tone}: ${title}. ${detail}`,
    checks: findings.map(({ severity, check }) => `${severity} ${check}`),
    text: findings.map(({ problem, advice }) => `${problem} ${advice}`).join('\n'),
  };
}

test('a protected pair survives a failure, also beside a learner', () => {
  const pair = [inState('a', 'protected'), inState('b', 'protected')];
  const { summary, checks } = examine(...pair);
  assert.match(summary, /^good: The pair can survive the failure of either member/);
  assert.deepEqual(checks, []);
  assert.equal(examine(...pair, inState('c', 'not-a-pair', {}, { isLearner: true })).summary, summary);
});

test('a holder is a quorum while its peer is down or cut off', () => {
  const holder = inState('a', 'holder', { ...ALONE, ...lacks('b') });
  for (const [peer, check] of [
    [down('b'), 'member-down'],
    [waiter(), 'member-cut-off'],
  ] as const) {
    const { summary, checks, text } = examine(holder, peer);
    assert.match(
      summary,
      RegExp(`^warn: .* failure of a\\. 1 of 2 .* a has served alone ${SINCE}.* b cannot`),
    );
    assert.deepEqual(checks, [`warning ${check}`]);
    assert.doesNotMatch(text, /recover|quorum/);
  }
});

test('a pair is not protected until the holder has given the record back', () => {
  const { checks, text } = examine(inState('a', 'holder', ALONE), inState('b', 'peer-is-holder', HELD_BY_A));
  assert.deepEqual(checks, ['warning failure-tolerance']);
  assert.match(text, /a has served alone .* Do not stop or replace a/);
  assert.doesNotMatch(text, /third|three/);
});

test("a holder's peer whose client port is closed is waiting, also if its reason cannot be read", () => {
  for (const peerPort of ['responds', undefined] as const) {
    const { checks, text } = examine(inState('a', 'holder', ALONE), { ...down('b'), peerPort });
    assert.deepEqual(checks, ['warning member-waiting']);
    assert.match(text, /closed until it has caught up with a\..* Do not stop or replace a/);
    assert.doesNotMatch(text, /firewall/);
  }
  assert.match(examine(inState('a', 'protected'), { ...down('b'), peerPort: 'serving' }).text, /firewall/);
});

test('without its holder, a pair is told to start that member, and what a recovery gives up', () => {
  const { summary, checks, text } = examine(down('a'), waiter());
  assert.match(summary, RegExp(`^bad: The pair cannot serve without a\\..* record ${SINCE}`));
  assert.deepEqual(checks, ['critical quorum']);
  assert.match(
    text,
    RegExp(
      `Start a first\\..* stop b and run etcdutl recover there\\. That gives up .* a has .* alone ${SINCE}`,
    ),
  );
});

test('a waiting member without metrics gets the same advice, unless the holder serves', () => {
  const reason = "waiting; member a has held the witness's record since 2026-01-02T03:04:05.678Z, and may";
  const restarted = { ...down('b'), waiting: { state: 'starting', reason } };
  assert.match(examine(restarted).text, /Start member a first.* alone since 2026-01-02T03:04:05.678Z\.$/);
  assert.doesNotMatch(examine(inState('a', 'holder', ALONE), restarted).text, /first|recover/);
});

test('a holder that cannot write the record after a restart is no quorum', () => {
  const values = { ...HELD_BY_A, ...NO_LEADER, ...lacks('b'), ...problem('unreachable') };
  const { checks, text } = examine(inState('a', 'holder', values, TIMED_OUT), down('b'));
  assert.deepEqual(checks, ['critical quorum', 'critical witness']);
  assert.doesNotMatch(text, /Start a first|served alone/);
});

test('no advice stops or replaces the holder', () => {
  const sick = { ...ALONE, ...lacks('b'), 'quorate_member_sick{reason="disk-stalled"}': 1 };
  const stalled = examine(inState('a', 'holder', sick), down('b')).text;
  assert.match(stalled, /a is stalled.* Do not stop or replace a/);
  assert.doesNotMatch(stalled, /stop it|etcdutl recover/);
  const other = inState('b', 'peer-is-holder', HELD_BY_A, { hash: { scope: '0', value: 2 } });
  assert.match(
    examine(inState('a', 'holder', ALONE), other).text,
    /different data.* Do not stop or replace a/,
  );
});

test("a problem with the witness is reported in the member's words, or else by its name", () => {
  const { summary, checks, text } = examine(
    inState('a', 'unprotected', problem('unreachable'), { witnessReason: 'status 403' }),
    inState('b', 'unprotected', problem('not-shared')),
  );
  assert.match(summary, /^warn: The pair cannot survive a member failure now/);
  assert.deepEqual(checks, ['warning witness']);
  assert.match(text, /^a reports: status 403\. b reports a problem with the witness \(not-shared\)/);
});

test('a survivor that cannot use the witness has lost quorum, and may lack writes', () => {
  const values = { ...NO_LEADER, ...lacks('a'), ...problem('unreachable') };
  const { checks, text } = examine(down('a'), inState('b', 'unprotected', values, TIMED_OUT));
  assert.deepEqual(checks, ['critical quorum', 'critical witness']);
  assert.match(text, /has lost quorum.* gives up any writes that the other member has acknowledged alone/);
});

test('an outage that the witness would end is told to fix the witness before anything else', () => {
  const adviceFor = (state: string, reason: string, held = {}): string | undefined => {
    const values = { ...held, ...NO_LEADER, ...lacks('a'), ...problem(reason) };
    return report(down('a'), inState('b', state, values, TIMED_OUT))[0]?.advice;
  };
  for (const state of ['unprotected', 'holder'])
    assert.match(
      adviceFor(state, 'unreachable')!,
      /^First restore b's access to the witness.*etcdutl recover/,
    );
  assert.match(adviceFor('unprotected', 'unregistered')!, /^Bring these members back/);
  assert.match(adviceFor('peer-is-holder', 'unreachable', HELD_BY_A)!, /^Start a first/);
});

test('a pair of which one member lacks the flag is reported', () => {
  const { checks, text } = examine(inState('a', 'unprotected', problem('peer-without-witness')), member('b'));
  assert.deepEqual(checks, ['warning witness']);
  assert.match(text, /^a has --witness-url, but b runs without it/);
});

test('with other than two voters, the witness is not used, which is no problem', () => {
  for (const names of [['a'], ['a', 'b', 'c']]) {
    const { summary, checks } = examine(...names.map((name) => inState(name, 'not-a-pair')));
    assert.match(summary, /The witness is not used/);
    assert.deepEqual(checks, []);
  }
  assert.doesNotMatch(examine(member('a'), member('b')).summary, /witness|pair/);
});

test('a retired pair is the one finding, and critical whether or not its members still serve together', () => {
  const retired = (name: string, values = {}) =>
    inState(name, 'unprotected', { ...problem('retired'), ...values }, { witnessReason: 'delete it' });
  const apart = [
    retired('a', { ...NO_LEADER, ...lacks('b') }),
    retired('b', { ...NO_LEADER, ...lacks('a') }),
  ] as const;
  for (const [members, effect] of [
    [[retired('a'), retired('b')], /according to a and b\..*still serve together/],
    [apart, /Neither old member serves alone/],
    [[apart[0], down('b')], /according to a\. Neither old member serves alone\. b is down/],
  ] as const) {
    const { summary, checks, text } = examine(...members);
    assert.deepEqual(checks, ['critical pair-retired']);
    assert.match(text, effect);
    assert.match(text, /a reports: delete it\./);
    assert.doesNotMatch(`${summary} ${text}`, /^good|network|firewall/);
  }
});

test('one full disk is no reason to discard the history while the holder takes writes', () => {
  const store = { etcd_debugging_mvcc_current_revision: 2000, etcd_debugging_mvcc_compact_revision: 0 };
  const full = { ...store, 'quorate_member_sick{reason="disk-full"}': 1 };
  const total = { name: 'total', keys: 1, revisions: 2, liveBytes: 1e7, historyBytes: 9e7 };
  const space = { revision: 1, total, prefixes: [], quotas: [] };
  const commandOf = (...members: MemberFacts[]): string | undefined =>
    diagnose({ members, nowMs: 0, connection, space }).find(({ check }) => check === 'disk-space')?.command;
  const left = inState('b', 'peer-is-holder', { ...full, ...HELD_BY_A });
  assert.match(commandOf(inState('a', 'holder', { ...store, ...ALONE }), left) ?? '', /doctor$/);
  assert.match(
    commandOf(inState('a', 'unprotected', full), inState('b', 'unprotected', full)) ?? '',
    /compact/,
  );
});

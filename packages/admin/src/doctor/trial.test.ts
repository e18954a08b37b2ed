import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberFacts } from './facts.ts';
import { connection, lacks, member, QUORATE, report } from './testing/members.ts';
import { describeTrial, trialsOf } from './trial.ts';

type Values = Record<string, number>;

const QUOTA = 'etcd_server_quota_backend_bytes';
const COMPARED = {
  'quorate_go_comparisons_total{result="agreed"}': 1440,
  quorate_go_comparisons_start_timestamp_seconds: 86_400.5,
  quorate_go_comparisons_agreed_revision: 4321,
  quorate_go_comparisons_new_revisions: 4000,
};

function cluster(learner: Values, go: Values = {}, facts: Partial<MemberFacts> = {}): MemberFacts[] {
  const both = {
    [QUOTA]: 2 ** 33,
    'etcd_server_version{server_version="3.7.0"}': 1,
    etcd_debugging_mvcc_current_revision: 4400,
  };
  return [
    member('a', { ...both, ...go }),
    member(
      'b',
      { ...both, ...QUORATE, quorate_learner_passive: 1, ...learner },
      { isLearner: true, ...facts },
    ),
  ];
}

const verdict = (members: MemberFacts[]): string[] =>
  trialsOf({ members, nowMs: 0, connection }).flatMap(describeTrial);
const suggested = (members: MemberFacts[]): string =>
  report(...members)
    .map(({ command }) => command)
    .join();

test('the verdict has the comparisons, the lag and the memory', () => {
  const members = cluster({
    ...COMPARED,
    etcd_server_proposals_applied_total: 4990,
    process_resident_memory_bytes: 2 ** 27,
  });
  assert.deepEqual(verdict(members), [
    'Learner b: 1,440 of 1,440 comparisons with Go etcd agreed since 1970-01-02T00:00:00Z, up to revision 4321.',
    '  It is 10 writes behind the leader, and it uses 128 MiB of memory, including mapped files.',
  ]);
  assert.match(suggested(members), /member promote b/);
  assert.equal(verdict(members.slice(1))[1]?.startsWith('  Its lag is unknown'), true);
  assert.deepEqual(verdict(cluster({ ...COMPARED, quorate_learner_passive: 0 })), []);
});

test('what stands against a switch is named, adds no finding, and keeps doctor from suggesting the promotion', () => {
  const at35 = { ...COMPARED, 'etcd_cluster_version{cluster_version="3.5"}': 1 };
  const v3Auth = { ...COMPARED, 'quorate_auth_enabled{api="v3"}': 1 };
  const v2 = { 'quorate_settings_info{v2="on"}': 1 };
  for (const [members, expected] of [
    [cluster({}), /has not compared/],
    [
      cluster({ ...COMPARED, 'quorate_go_comparisons_total{result="differed"}': 2 }),
      /1,440 of 1,442 .* Do not promote/,
    ],
    [cluster({ ...COMPARED, [QUOTA]: 2 ** 31 }), /--quota-backend-bytes=8589934592 on b.* at 2 GiB/],
    [cluster(COMPARED, { [QUOTA]: -1 }), /--quota-backend-bytes=-1 /],
    [
      cluster({ ...COMPARED, quorate_go_comparisons_new_revisions: 0 }),
      /No comparison has covered a new write/,
    ],
    [
      cluster(COMPARED, {}, { lackingFlags: [{ flag: 'max-txn-ops', value: '1024' }, { flag: 'cors' }] }),
      /switch: Set --max-txn-ops=1024 on b, as on Go etcd.*switch: Set --cors on b/,
    ],
    [cluster(at35), /--cluster-version-limit=3.5 /],
    [cluster({ ...v3Auth, ...v2 }), /--enable-v2=false/],
  ] as const) {
    assert.match(verdict(members).join(), expected);
    assert.deepEqual(
      report(...members).map(({ check }) => check),
      ['learner'],
    );
    assert.doesNotMatch(suggested(members), /promote/);
  }
  for (const values of [
    { [QUOTA]: 0 },
    { 'etcd_cluster_version{cluster_version="3.7"}': 1 },
    { ...at35, 'quorate_settings_info{cluster_version_limit="3.5"}': 1 },
    v2,
    { ...v3Auth, 'quorate_settings_info{v2="off"}': 1 },
    { ...v3Auth, ...v2, 'quorate_auth_enabled{api="v2"}': 1 },
  ])
    assert.doesNotMatch(verdict(cluster(values)).join(), /Before a switch/);
});

test("a learner's full quota is no reason to compact the cluster's history", () => {
  const full = { ...COMPARED, [QUOTA]: 2 ** 31, quorate_quota_backend_used_bytes: 2 ** 32 };
  assert.match(report(...cluster(full))[0]?.problem ?? '', /^b uses 4 GiB of its 2 GiB quota\.$/);
  assert.doesNotMatch(suggested(cluster(full)), /compact|defrag/);
  assert.match(suggested(cluster({ ...full, quorate_learner_passive: 0 })), /compact/);
});

test('a Go member that stands still holds back the promotion, and doctor says if it may only be behind', () => {
  const members = cluster({ ...COMPARED, 'quorate_go_member_differs{member="c"}': 1 });
  const advice = (values: Values): string =>
    report(...members, member('c', values), member('d')).find(({ check }) => check === 'members-differ')
      ?.advice ?? '';
  assert.match(advice({ etcd_server_has_leader: 0 }), /^c is not working, so it may only be behind/);
  assert.match(advice({}), /^The learner has no vote.* remove the learner/);
  assert.match(verdict(members).join(), /Do not promote/);
  assert.doesNotMatch(suggested(members), /promote/);
});

test('a learner that has announced no URL may be loading its snapshot', () => {
  const joining = { id: 'b', name: 'b', isLearner: true, url: undefined };
  const [connected] = report(member('a'), joining);
  assert.match(
    `${connected?.problem} ${connected?.advice}`,
    /not announced a client URL.*loads the leader's data/,
  );
  assert.match(report(member('a', lacks('b')), joining)[0]?.advice ?? '', /may be loading the leader's data/);
});

test('the verdict says that a learner with --self-heal can make itself a voter', () => {
  const withSelfHeal = (value: string): string =>
    verdict(cluster({ ...COMPARED, [`quorate_settings_info{self_heal="${value}"}`]: 1 })).join();
  assert.match(withSelfHeal('on'), /--self-heal.* joins as a voter/);
  assert.doesNotMatch(withSelfHeal('off'), /--self-heal/);
});

test('a member that can resync only from Go etcd must be added again', () => {
  const waiting = { state: 'resyncing', reason: 'fetching the store' };
  const damaged = { id: 'b', name: 'b', isLearner: true, url: 'http://b:2379', waiting };
  const advice = (values: Values) =>
    report(member('a', values), damaged).find(({ check }) => check === 'member-waiting')?.advice ?? '';
  assert.match(advice({ 'etcd_server_version{server_version="3.7.0"}': 1 }), /^Its store is damaged/);
  assert.match(advice(QUORATE), /^Its log has the details/);
});

test('a difference from the only Go voter does not prove the learner wrong', () => {
  const [finding] = report(...cluster({ ...COMPARED, 'quorate_go_member_differs{member="a"}': 1 }));
  assert.match(finding?.advice ?? '', /either side may be wrong.*Keep the data of both/);
  assert.doesNotMatch(finding?.advice ?? '', /remove the learner/);
});

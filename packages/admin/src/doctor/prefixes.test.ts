import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type PrefixQuota, sum } from '../activity/activity.ts';
import { Metrics } from '../metrics.ts';
import { checkPrefixQuotas, describeDominantPrefix } from './prefixes.ts';

const MIB = 2 ** 20;
const connection = { program: 'etcdctl', flags: { endpoints: 'http://a' } };
type Row = [name: string, liveMib: number, keys?: number, historyMib?: number];

function describe(rows: Row[], quotas: PrefixQuota[] = []): string {
  const prefixes = rows.map(([name, live, keys = 100, history = 0]) => ({
    name,
    keys,
    revisions: keys,
    liveBytes: live * MIB,
    historyBytes: history * MIB,
  }));
  const total = { name: 'total', ...sum(prefixes, ['keys', 'revisions', 'liveBytes', 'historyBytes']) };
  const space = { revision: 1, total, prefixes, quotas };
  const { problem, advice } = describeDominantPrefix({ members: [], nowMs: 0, connection, space });
  return problem + advice;
}

test('the longest prefix with over half of the data is named, with a limit that stops it', () => {
  assert.match(
    describe([
      ['/registry/events/a/', 333],
      ['/registry/events/b/', 333],
      ['/registry/pods/a/', 334],
    ]),
    /prefix \/registry\/events\/ holds 66% .* add --prefix-quota \/registry\/events\/=660MiB to/,
  );
  assert.match(
    describe([
      ['job:', 60, 1_234_567],
      ['b', 40],
    ]),
    /--prefix-quota job:=1200000keys /,
  );
});

test('no prefix is named that holds half or less, or everything in Kubernetes', () => {
  assert.equal(
    describe([
      ['/a/', 5],
      ['/b/', 5],
    ]),
    '',
  );
  assert.equal(
    describe([
      ['/registry/a/', 4],
      ['/registry/b/', 4],
      ['/registry/c/', 4],
    ]),
    '',
  );
  assert.equal(
    describe([
      ['(other)', 9],
      ['/b/', 1],
    ]),
    '',
  );
});

test('the flag escapes what the shell and the setting would misread', () => {
  assert.ok(
    describe([["/it's,a=1B\\xff$x/", 20]]).includes("--prefix-quota '/it'\\''s\\x2ca\\x3d1B\\xff$x/=20MiB' "),
  );
  assert.ok(describe([[' a ', 20]]).includes("--prefix-quota '\\x20a\\x20=20MiB' "));
  assert.ok(describe([['"a/', 20]]).includes("--prefix-quota '\\x22a/=20MiB' "));
});

test('no flag is printed that would not help, or that a member would refuse', () => {
  assert.equal(
    describe([['/hot/', 1, 1, 9]]),
    ' The prefix /hot/ holds 100% of the data, mostly as history.',
  );
  const quota = {
    name: '/a/b/',
    keys: 0,
    bytes: 0,
    maxKeys: 1,
    maxBytes: 0,
    exceededWrites: 0,
    isEnforced: true,
  };
  assert.match(describe([['/a/', 9]], [quota]), /data\. The quota on \/a\/b\/ overlaps \/a\//);
  assert.match(describe([['/a/', 9]], [quota, { ...quota, name: '/a/c/' }]), /replace them all with one/);
  assert.match(describe([['/a/b/c/', 9]], [{ ...quota, isEnforced: false }]), /--prefix-quota-mode=enforce/);
});

test('a prefix that has a quota is not said to overlap it', () => {
  const quota = { name: '/a/', keys: 100, bytes: 9 * MIB, maxKeys: 0, exceededWrites: 0, isEnforced: true };
  const withLimit = (mib: number, row = '/a/'): string =>
    describe([[row, 9]], [{ ...quota, maxBytes: mib * MIB }]);
  assert.match(withLimit(9), /data\. The quota on \/a\/ is full, so the prefix no longer grows\.$/);
  for (const row of ['/a/', '/a/b/'])
    assert.match(
      withLimit(90, row),
      /data\. The quota on \/a\/ is only 10% used; lower it in --prefix-quota/,
    );
});

test('members with different quotas or modes are reported, whatever the order of the setting', () => {
  const page = (limits: Record<string, number>, mode = 'enforce'): string =>
    Object.entries(limits)
      .flatMap(([prefix, limit]) => [
        `quorate_prefix_quota_limit{prefix="${prefix}",resource="keys"} ${limit}`,
        `quorate_prefix_quota_exceeded_total{prefix="${prefix}",mode="${mode}"} 0`,
      ])
      .concat('etcd_server_go_version{server_go_version="node20"} 1')
      .join('\n');
  const problems = (...pages: string[]): string[] => {
    const members = pages.map((text, at) => ({
      id: `${at}`,
      name: `m${at + 1}`,
      isLearner: false,
      url: 'http://a',
      metrics: new Metrics(text),
    }));
    return Array.from(checkPrefixQuotas({ members, nowMs: 0, connection }), ({ problem }) => problem);
  };
  const usual = page({ '/a/': 5, '/b/': 6 });
  const goMember = 'etcd_server_go_version{server_go_version="go1.25"} 1';
  assert.deepEqual(problems(usual, page({ '/b/': 6, '/a/': 5 }), goMember), []);
  assert.deepEqual(problems(page({ '#1': 5, '#2': 6 }), page({ '#1': 6, '#2': 5 })), []);
  assert.deepEqual(problems(usual, page({}), usual), [
    'The prefix quotas differ between members: m1, m3 (2 limits, enforce); m2 (none).',
  ]);
  const others = [
    page({ '/a/': 5, '/b/': 7 }),
    page({ '/a/': 5, '/c/': 6 }),
    page({ '/a/': 5, '/b/': 6 }, 'warn'),
  ];
  for (const other of others) assert.equal(problems(usual, other).length, 1);
});

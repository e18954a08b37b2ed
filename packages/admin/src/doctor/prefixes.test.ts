import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type PrefixQuota, sum } from '../activity/activity.ts';
import { describeDominantPrefix } from './prefixes.ts';

const MIB = 2 ** 20;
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
  const connection = { program: 'etcdctl', flags: { endpoints: 'http://a' } };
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
  assert.match(describe([['/a/b/c/', 9]], [{ ...quota, isEnforced: false }]), /--prefix-quota-mode=enforce/);
});

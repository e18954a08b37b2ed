import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadCommand } from './load.ts';
import { lackingFlags } from './shared-flags.ts';

function published(
  args: readonly string[],
  env: Record<string, string> = {},
): Readonly<Record<string, string>> {
  const command = loadCommand(args, env);
  assert.ok(command.kind === 'serve');
  return command.config.sharedFlags ?? assert.fail();
}

const lacking = (go: string, own = published([])): string[] =>
  lackingFlags(
    go.split(' | ').map((line) => ['etcd', ...line.split(' ')]),
    own,
  ).map(({ flag, value }) => [flag, value].join('='));

test('the flags of a Go member are named if their values differ, whatever their spelling or source', () => {
  const go =
    '--max-txn-ops 1024 --auto-compaction-retention=1 --experimental-corrupt-check-time=1m -pre-vote=false --cors=http://a ' +
    '--unknown=1 --feature-gates=InitialCorruptCheck=true,PriorityRequest=true';
  assert.deepEqual(lacking(go), [
    'max-txn-ops=1024',
    'auto-compaction-retention=1',
    'corrupt-check-time=1m',
    'pre-vote=false',
    'cors=',
    'feature-gates=InitialCorruptCheck=true',
  ]);
  const own = published(
    ['--auto-compaction-retention=60m', '--corrupt-check-time=60s', '--pre-vote=0', '--cors=http://a'],
    { ETCD_MAX_TXN_OPS: '1024', ETCD_FEATURE_GATES: 'CompactHashCheck=true,InitialCorruptCheck=1' },
  );
  assert.deepEqual(lacking(go, own), []);
  assert.deepEqual(lacking('--enable-v2', published(['--enable-v2=false'])), ['enable-v2=true']);
});

test("a member's own flags, unsafe ones, defaults, and flags beside a config file are not named", () => {
  for (const go of [
    '--name=go --data-dir=d --wal-dir=w --listen-peer-urls=http://127.0.0.1:1 --initial-cluster-token=t --log-level=warn',
    '--force-new-cluster --unsafe-no-fsync --backend-bbolt-freelist-type=array',
    '--max-txn-ops=128 --snapshot-count=0 --auth-token=simple',
    '--max-txn-ops=1024 | --max-txn-ops=128',
    '--max-txn-ops=1024 --config-file=etcd.yaml',
  ])
    assert.deepEqual(lacking(go), []);
});

test('no path, URL or secret is published', () => {
  const own = published([
    '--cors=http://marker',
    '--auth-token=simple',
    '--client-crl-file=marker',
    '--prefix-quota=/marker=1keys',
  ]);
  assert.doesNotMatch(JSON.stringify(own), /marker/);
});

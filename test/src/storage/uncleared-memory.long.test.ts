// No uncleared memory reaches a file or a peer. With MALLOC_PERTURB_, glibc fills every block with a marker when it is freed, and
// with the marker's complement when it is allocated.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { freePort, Relay, until } from '@quorate/base/testing';
import { archived, run } from '../archive/tools.ts';
import { TestCluster } from '../harness/cluster.ts';

const MARKER = 0xa5;
process.env['MALLOC_PERTURB_'] = String(MARKER);
// Small blocks would bypass the filling.
process.env['GLIBC_TUNABLES'] = 'glibc.malloc.tcache_count=0';

/** Six bytes fit into the WAL's padding, and are too many for a checksum to match by chance. */
const isMarked = (bytes: Buffer): boolean =>
  [MARKER, MARKER ^ 0xff].some((byte) => bytes.includes(Buffer.alloc(6, byte)));
const marksMemory = isMarked(
  execFileSync(process.execPath, ['-e', 'process.stdout.write(Buffer.allocUnsafeSlow(999))']),
);

function markedFiles(root: string): string[] {
  return readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(
    (name) =>
      statSync(join(root, name)).isFile() &&
      !name.endsWith('reserve') &&
      isMarked(readFileSync(join(root, name))),
  );
}

test('no file of a member or a tool, and no message to a peer, holds uncleared memory', {
  skip: !marksMemory && 'needs glibc',
}, async (t) => {
  const cluster = new TestCluster(['--snapshot-count=20', '--snapshot-catchup-entries=1']);
  t.after(() => cluster.dispose());
  const [first, second] = [await cluster.make('ours'), await cluster.make('ours')];
  const root = dirname(first.dataDir);
  const archive = `file://${root}/archive`;
  const traffic: Buffer[] = [];
  for (const member of cluster.members) {
    member.peerListenPort = await freePort();
    const relay = await Relay.start(member.peerListenPort, {
      port: member.peerPort,
      onData: (chunk) => traffic.push(chunk),
    });
    t.after(() => relay.stop());
  }
  const churn = async (): Promise<void> => {
    for (let at = 0; at < 40; at++) {
      await first.put(`key-${at % 30}`, 'v'.repeat(at ** 3 * 5 + at), 60_000);
      await first.v2('PUT', `/key-${at}?value=${'v'.repeat(at)}`);
    }
    await first.call('kv/compaction', { revision: (await first.status()).revision, physical: true }, 60_000);
  };
  cluster.startMember(first, 'new', [first], [`--archive-url=${archive}`, `--audit-log=${root}/audit.log`]);
  await cluster.healthy();
  await churn();
  await until(() => first.log.includes('saved snapshot'), 60_000);
  await first.call('cluster/member/add', { peerURLs: [second.peerURL], isLearner: true }, 60_000);
  cluster.startMember(second, 'existing');
  await cluster.healthy();
  assert.match(second.log, /applying snapshot/);
  await churn();
  await first.call('maintenance/defragment', {}, 60_000);
  await run('etcdctl', ['--endpoints', first.clientURL, 'snapshot', 'save', `${root}/saved.db`]);
  await archived(archive, first);
  for (const member of [second, first]) await member.end('SIGTERM');
  await run('etcdutl', ['export', '--data-dir', first.dataDir, `${root}/exported.db`]);
  await run('etcdutl', ['snapshot', 'restore', `${root}/saved.db`, '--data-dir', `${root}/restored`]);

  const sent = Buffer.concat(traffic);
  assert.ok(sent.includes('quorate store format'), 'the pages of a store were sent');
  assert.deepEqual({ files: markedFiles(root), peers: isMarked(sent) }, { files: [], peers: false });
});

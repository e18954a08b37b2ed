// etcd 3.6 and later keep a snapshot's cluster version through a restore, so as leader they never propose one.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { run, scratch } from '../archive/tools.ts';
import { TestCluster } from '../harness/cluster.ts';
import { GO_ETCD, missing, NEWER_GO_ETCD } from '../harness/tools.ts';
import { goCtl } from '../snapshot/tools.ts';

test('a restored member becomes ready under a Go leader that was restored with it', {
  skip: missing(GO_ETCD, NEWER_GO_ETCD),
}, async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['newer-go', 'ours'],
    ourArgs: ['--election-timeout=50000', '--initial-election-tick-advance=false'],
  });
  t.after(() => cluster.dispose());
  const [go, member] = [cluster.members[0]!, cluster.members[1]!];
  const file = join(scratch(t), 'snapshot.db');
  await member.put('a', '1');
  await run('etcdctl', [`--endpoints=${member.clientURL}`, 'snapshot', 'save', file]);
  const peers = cluster.members.map(({ name, peerURL }) => `${name}=${peerURL}`).join();
  for (const one of cluster.members) {
    await one.end('SIGKILL');
    rmSync(one.dataDir, { recursive: true });
    const restore = ['snapshot', 'restore', file, `--name=${one.name}`, `--data-dir=${one.dataDir}`];
    restore.push(`--initial-cluster=${peers}`, `--initial-advertise-peer-urls=${one.peerURL}`);
    await (one === go ? goCtl(...restore) : run('etcdutl', [...restore, '--bump-revision=0']));
  }
  for (const one of cluster.members) cluster.startMember(one, 'new');
  await cluster.healthy();
  assert.equal(await cluster.leader(), go);
  assert.equal(await member.get('a'), '1');
  await cluster.equalHashes();
});

// etcd --self-heal on real processes. The simulator covers crashes at each step and the rules for founding.
import assert from 'node:assert/strict';
import { closeSync, openSync, readdirSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { EtcdClient } from '@quorate/client';
import { services } from '@quorate/proto';
import { passwordOf, prefix } from '../auth/session.ts';
import { eventually, sleep, type TestMember } from '../harness/cluster.ts';
import { freePort } from '../harness/process.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';

import { enableAuth, JOINED, logs, READY, setUp } from './healing-cluster.ts';

const NEEDS_GO = { skip: missing(GO_ETCD) };

type Five = [TestMember, TestMember, TestMember, TestMember, TestMember];

describe('etcd --self-heal', { concurrency: 2 }, () => {
  test('with mutual TLS and auth, one command line survives every loss and no write is lost', async (t) => {
    const { cluster, endpoints, tls, start, wipe, asRoot, roster, voters } = await setUp(
      t,
      Array(5).fill('ours'),
      { mutualTls: true },
    );
    const [a, b, c, d, e] = cluster.members as Five;
    const probes = `http://127.0.0.1:${await freePort()}`;
    start(a, `--listen-metrics-urls=${probes}`);
    start(b);
    await logs(a, `${c.peerURL} does not respond`);
    assert.deepEqual(
      [(await fetch(`${probes}/livez`)).status, (await fetch(`${probes}/readyz`)).status],
      [200, 503],
    );
    start(c);
    for (const member of [a, b, c]) await logs(member, READY);
    for (const member of [a, b, c]) assert.match(member.log, /founding a new cluster/);
    const leader = await cluster.leader();
    await enableAuth(a);

    const client = new EtcdClient({ endpoints, tls, username: 'root', password: passwordOf('root') });
    t.after(() => client.close());
    const acknowledged: string[] = [];
    let isWriting = true;
    t.after(() => {
      isWriting = false;
    });
    const writing = (async () => {
      for (let n = 0; isWriting; n++, await sleep(20)) {
        await client.put(`key/${n}`, '', { timeoutMs: 2000 }).then(
          () => acknowledged.push(`key/${n}`),
          () => {},
        );
      }
    })();

    await t.test('the leader loses its disk', async (step) => {
      const before = (await roster(a)).find(({ name }) => name === leader.name)!;
      await wipe(leader);
      const startedMs = performance.now();
      start(leader);
      await logs(leader, JOINED);
      step.diagnostic(`it voted again after ${Math.round(performance.now() - startedMs)} ms`);
      assert.ok((await roster(a)).every(({ ID }) => ID !== before.ID));
      assert.equal(await voters(a), 'm1,m2,m3');
    });

    await t.test('two members that --initial-cluster omits join at once', async () => {
      for (const member of [d, e]) start(member);
      for (const member of [d, e]) await logs(member, JOINED);
      assert.equal(await voters(a), 'm1,m2,m3,m4,m5');
    });

    await t.test('at the same time, one member is wiped and the WAL of another is damaged', async () => {
      await Promise.all([wipe(b), c.end('SIGKILL')]);
      const wal = join(c.dataDir, 'member', 'wal');
      const file = openSync(join(wal, readdirSync(wal).find((name) => name.endsWith('.wal'))!), 'r+');
      writeSync(file, 'damage', 200);
      closeSync(file);
      for (const member of [b, c]) start(member);
      for (const member of [b, c]) await logs(member, JOINED);
      assert.equal(await voters(a), 'm1,m2,m3,m4,m5');
      assert.equal(readdirSync(c.dataDir).filter((name) => name.startsWith('member.set-aside-')).length, 1);
    });

    await t.test('a removed member stays out until it is started again on its old data', async () => {
      const { ID } = (await roster(a)).find(({ name }) => name === e.name)!;
      await asRoot(a, (root) =>
        eventually('the removal', 30_000, () => root.call(services.Cluster.MemberRemove, { ID })),
      );
      await logs(e, 'restart it to join again');
      assert.equal(await voters(a), 'm1,m2,m3,m4');
      assert.ok(e.running);
      await e.end('SIGTERM');
      start(e);
      await logs(e, JOINED);
      assert.match(e.log, /set the old data aside/);
    });

    isWriting = false;
    await writing;
    assert.ok(acknowledged.length > 50);
    for (const member of cluster.members) {
      const { kvs } = await asRoot(member, (root) => root.call(services.KV.Range, prefix('key/')));
      const stored = new Set(kvs.map(({ key }) => Buffer.from(key).toString()));
      assert.deepEqual(
        acknowledged.filter((key) => !stored.has(key)),
        [],
      );
    }
  });

  test(
    'without mutual TLS the peer port changes nothing, and a member needs the root password',
    NEEDS_GO,
    async (t) => {
      const { cluster, start, wipe, voters } = await setUp(t, ['ours', 'ours', 'go']);
      const [a, b] = cluster.members as Five;
      for (const member of cluster.members) start(member);
      await cluster.healthy();
      await enableAuth(a);
      const { clusterId, members } = (await (await fetch(`${a.peerURL}/self-heal`)).json()) as {
        clusterId: string;
        members: { id: string }[];
      };
      const refused = await fetch(`${a.peerURL}/self-heal`, {
        method: 'POST',
        headers: { 'X-Etcd-Cluster-ID': clusterId },
        body: JSON.stringify({ kind: 'remove', id: members[0]!.id }),
      });
      assert.equal(refused.status, 403);
      await wipe(b);
      start(b);
      await logs(b, 'set --join-user');
      await b.end('SIGTERM');
      start(b, `--join-user=root:${passwordOf('root')}`);
      await logs(b, JOINED);
      assert.equal(await voters(b), 'm1,m2,m3');
      assert.ok(!b.log.includes(passwordOf('root')));
    },
  );

  test('under a Go leader with auth, mutual TLS replaces the password', NEEDS_GO, async (t) => {
    const { cluster, start, wipe, voters } = await setUp(t, ['ours', 'ours', 'go'], { mutualTls: true });
    const [a, b, go] = cluster.members as Five;
    for (const member of cluster.members) start(member);
    await cluster.healthy();
    await cluster.moveLeader(go);
    await enableAuth(a);
    await wipe(b);
    start(b);
    await logs(b, JOINED);
    assert.equal(await voters(b), 'm1,m2,m3');
  });

  test('an empty member does not found a cluster over an archive that holds data', async (t) => {
    const { cluster, directory, start, wipe } = await setUp(t, ['ours']);
    const [a] = cluster.members as Five;
    const archive = `--archive-url=${pathToFileURL(join(directory.path, 'archive'))}`;
    start(a, archive);
    await logs(a, 'archived a base');
    await wipe(a);
    start(a, archive);
    await a.ended();
    await logs(a, 'etcdutl archive restore');
  });
});

// Disabling auth or setting a password invalidates tokens, which stands in for their expiry.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PermissionType } from '@quorate/client';
import type { TestMember } from '../harness/cluster.ts';
import { launch } from '../harness/launch.ts';
import { command } from '../harness/process.ts';
import { Network, onEveryServer, take } from './servers.ts';

const root = { username: 'root', password: 'secret' };

onEveryServer({ size: 3, args: ['--bcrypt-cost=4', '--election-timeout=2000'] }, (server) => {
  it('logs in when auth is enabled under an open watch stream', async (t) => {
    const etcd = server.connect(t, root);
    const early = etcd.watchKey('a');
    await early.ready;
    await etcd.auth.userAdd({ name: 'root', password: root.password });
    await etcd.auth.roleAdd('root');
    await etcd.auth.userGrantRole('root', 'root');
    await etcd.auth.enable();
    const late = etcd.watchKey('a');
    await late.ready;
    await etcd.put('a', '1');
    for (const watcher of [early, late]) assert.equal((await take(watcher, 1))[0]?.value, '1');
  });

  it('replaces a stale token in every kind of request', async (t) => {
    const etcd = server.connect(t, root);
    const idle = etcd.watchKey('idle');
    await idle.ready;
    for (const request of [
      () => etcd.put('b', '1'),
      async () => etcd.kv.compact({ revision: await etcd.put('c', '1') }),
      () => etcd.maintenance.hashKv(etcd.endpoints[0] as string, 0),
      () => take(etcd.maintenance.snapshot()),
      () => etcd.watchKey('b').ready,
      () => etcd.withLock('lock', () => {}),
    ]) {
      await etcd.auth.disable();
      await etcd.auth.enable();
      await request();
    }
    assert.equal((await etcd.entry('b'))?.version, 1);
    // Had the idle watch been moved to a new stream, it would have failed on the compaction.
    await etcd.put('idle', '1');
    assert.equal((await take(idle, 1))[0]?.value, '1');
  });

  it('reports a wrong password or a revoked permission', async (t) => {
    // One member for both clients: another might not have applied the revocation yet.
    const endpoints = server.cluster.members.slice(0, 1).map(({ clientURL }) => clientURL);
    const { auth } = server.connect(t, { ...root, endpoints });
    await assert.rejects(server.connect(t, { ...root, password: 'wrong' }).watchKey('a').ready, {
      reason: 'authFailed',
    });
    await auth.userAdd({ name: 'app', password: 'app' });
    await auth.roleAdd('app');
    await auth.roleGrantPermission('app', { permType: PermissionType.READ, key: 'a', rangeEnd: 'b' });
    await auth.userGrantRole('app', 'app');
    const network = new Network();
    const map = await server
      .connect(t, { username: 'app', password: 'app', endpoints, dial: network.dial })
      .liveMap('a');
    await network.outage(() => auth.userRevokeRole('app', 'app'));
    await assert.rejects(
      map.waitFor(() => false),
      { reason: 'permissionDenied' },
    );
    assert.throws(() => map.get('a'), { reason: 'permissionDenied' });
  });

  it('resumes the watches of the client and of etcdctl after a failover with a stale token', async (t) => {
    const { members } = server.cluster;
    const admin = server.connect(t, root);
    const statuses = await Promise.all(members.map(({ clientURL }) => admin.maintenance.status(clientURL)));
    const follower = members[
      statuses.findIndex(({ leader, header }) => leader !== header?.memberId)
    ] as TestMember;
    const others = members.filter((member) => member !== follower).map(({ clientURL }) => clientURL);
    const endpoints = [follower.clientURL, ...others];
    const writer = server.connect(t, { ...root, endpoints: others });
    const startRevision = await writer.put('f', 'before');
    const watcher = server.connect(t, { ...root, endpoints }).watchKey('f', { startRevision });
    const etcdctl = launch(t, process.execPath, [
      command('etcdctl'),
      `--endpoints=${endpoints}`,
      '--user=root:secret',
      '--dial-timeout=20s',
      'watch',
      'f',
      `--rev=${startRevision}`,
    ]);
    await Promise.all([watcher.ready, etcdctl.prints('before', 30_000)]);
    await writer.auth.userChangePassword('root', root.password);
    await follower.end('SIGKILL');
    await writer.put('f', 'after');
    assert.deepEqual(
      (await take(watcher, 2)).map(({ value }) => value),
      ['before', 'after'],
    );
    await etcdctl.prints('after\n', 30_000);
    assert.equal(etcdctl.stdout, 'PUT\nf\nbefore\nPUT\nf\nafter\n');
  });
});

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { it, test } from 'node:test';
import { EtcdClient, PermissionType, V2Client } from '@quorate/client';
import { startMember } from '@quorate/server';
import { selfSignedFiles } from '@quorate/tls/issuing';
import { freePort, temporaryDirectory } from '../harness/process.ts';
import { enableAuth, Network, onEveryServer, QUICK_MEMBER, ROOT, until } from './servers.ts';

onEveryServer({ size: 1, args: [...QUICK_MEMBER.args, '--bcrypt-cost=4'] }, ({ connect }) => {
  it('keeps tasks running while a rotated password is late or unreadable', async (t) => {
    const admin = connect(t, ROOT);
    await enableAuth(admin);
    await admin.auth.userAdd({ name: 'app', password: 'old' });
    await admin.auth.userGrantRole('app', 'root');
    let read = async (): Promise<string> => 'old';
    const network = new Network();
    const app = connect(t, { username: 'app', password: () => read(), dial: network.dial });
    const errors: unknown[] = [];
    const onError = (error: unknown): unknown => errors.push(error);
    const map = await app.liveMap('done', { onError });
    await network.outage(() => admin.auth.userChangePassword('app', 'new'));
    await using _ = app.queue('jobs').consume(() => app.put('done', ''), { onError });
    await admin.queue('jobs').push('job');
    await until('the report', () => /authentication failed/.test(errors.join()));
    await assert.rejects(app.get('a'), { reason: 'authFailed' });
    read = () => Promise.reject(new Error('no file'));
    await until('the reason', async () =>
      /"password" failed: Error: no file/.test(String(await app.get('a').catch(String))),
    );
    read = async () => 'new';
    await map.waitFor(() => map.has('done'));
  });

  it('lets a user who may not read write with ttlSeconds', async (t) => {
    const admin = connect(t, ROOT);
    await admin.auth.userAdd({ name: 'writer', password: 'writer' });
    await admin.auth.roleAdd('writer');
    await admin.auth.roleGrantPermission('writer', { permType: PermissionType.WRITE, key: 'w' });
    await admin.auth.userGrantRole('writer', 'writer');
    const writer = connect(t, { username: 'writer', password: 'writer' });
    await writer.put('w', '1', { ttlSeconds: 600 });
    await writer.txn().put('w', '2', { ttlSeconds: 600 }).commit();
    assert.equal((await admin.entry('w'))?.version, 2);
  });
});

test('a client reads its TLS material again for each connection', async (t) => {
  const directory = temporaryDirectory();
  t.after(directory.dispose);
  const clientPort = await freePort();
  const endpoints = [`https://127.0.0.1:${clientPort}`];
  let files = { certFile: join(directory.path, 'absent'), keyFile: '' };
  const cert = (): Promise<Buffer> => readFile(files.certFile);
  const key = (): Promise<Buffer> => readFile(files.keyFile);
  await using whole = new EtcdClient({
    endpoints,
    tls: async () => ({ ca: await cert(), cert: await cert(), key: await key() }),
  });
  await using parts = new EtcdClient({ endpoints, tls: { ca: cert, cert, key } });
  const v2 = new V2Client({ endpoints, tls: { ca: cert, cert, key } });
  await assert.rejects(parts.maintenance.status(endpoints.join()), /"tls.ca" failed: .*ENOENT/);
  await using empty = new EtcdClient({ endpoints, tls: (() => {}) as never, timeoutMs: 100 });
  await assert.rejects(empty.get('a'), /"tls" failed: .*returned nothing/);
  for (const name of ['first', 'second']) {
    files = await selfSignedFiles(join(directory.path, name), ['127.0.0.1'], 1);
    const clientTls = { certFile: files.certFile, keyFile: files.keyFile, trustedCaFile: files.certFile };
    await using _ = await startMember({
      dataDir: join(directory.path, 'data'),
      clientPort,
      peerPort: 0,
      clientTls,
    });
    await whole.put('a', name);
    assert.equal(await parts.get('a'), name);
    assert.equal((await v2.keys.set('/a', name)).node.value, name);
  }
});

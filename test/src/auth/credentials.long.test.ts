// JWTs, client certificates at the gateway, and users in a restored snapshot.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import { services } from '@quorate/proto';
import { CertificateAuthority } from '../harness/certificates.ts';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command, freePort, temporaryDirectory } from '../harness/process.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';
import { ANONYMOUS, CHEAP_BCRYPT, DENIED, INVALID_TOKEN, passwordOf, prefix, Session } from './session.ts';

const { Auth, KV } = services;
const directory = temporaryDirectory();
after(() => directory.dispose());

function newCluster(t: TestContext): TestCluster {
  const cluster = new TestCluster(CHEAP_BCRYPT);
  t.after(() => cluster.dispose());
  return cluster;
}

async function start(
  t: TestContext,
  cluster: TestCluster,
  member: TestMember,
  args: readonly string[] = [],
): Promise<Session> {
  cluster.startMember(member, 'new', [member], args);
  await eventually(
    'the member to serve',
    60_000,
    async () => (await fetch(`${member.clientURL}/health`)).ok || undefined,
  );
  const session = Session.connect(member);
  t.after(() => session.close());
  return session;
}

test('a JWT outlives a restart, but not an auth change, a new password or a new key', async (t) => {
  const keyFile = join(directory.path, 'jwt.key');
  writeFileSync(keyFile, 'first secret');
  const args = ['--auth-token', `jwt,sign-method=HS256,priv-key=${keyFile}`];
  const cluster = newCluster(t);
  const member = await cluster.make('ours');
  const { token } = await (await start(t, cluster, member, args)).enableAuth();
  await member.end('SIGTERM');
  const root = (await start(t, cluster, member, args)).withToken(token);
  assert.equal((await root.watch(prefix('a')).next()).canceled, false);
  await root.put('a');
  await root.addTenant('ann');
  await assert.rejects(root.put('a'), /revision of auth store is old/);
  await root.call(Auth.UserChangePassword, { name: 'root', password: 'new' });
  await assert.rejects(root.call(Auth.UserList), INVALID_TOKEN);
  const ann = await root.login('ann');
  await ann.put('ann/a');
  writeFileSync(keyFile, 'second secret');
  await eventually('the new key', 30_000, () =>
    assert.rejects(ann.has('ann/a'), INVALID_TOKEN).then(() => true),
  );
  await (await root.login('ann')).put('ann/a');
});

test('the gateway ignores the common name of a certificate and accepts a token beside it', async (t) => {
  const authority = new CertificateAuthority(directory.path, 'ca');
  const { cert, key } = authority.issue('root', { commonName: 'root', alternativeNames: ['IP:127.0.0.1'] });
  const url = `https://127.0.0.1:${await freePort()}`;
  const cluster = newCluster(t);
  const member = await cluster.make('ours');
  const tls = [
    '--cert-file',
    cert,
    '--key-file',
    key,
    '--trusted-ca-file',
    authority.cert,
    '--client-cert-auth',
  ];
  await (
    await start(t, cluster, member, [...tls, '--listen-client-urls', `${member.clientURL},${url}`])
  ).enableAuth();
  const files = { ca: readFileSync(authority.cert), cert: readFileSync(cert), key: readFileSync(key) };
  const post = (path: string, body: object, headers: Record<string, string> = {}): Promise<string> =>
    new Promise((resolve, reject) =>
      request(`${url}/v3/auth/${path}`, { method: 'POST', headers, ...files }, (response) =>
        resolve(text(response)),
      )
        .on('error', reject)
        .end(JSON.stringify(body)),
    );
  assert.match(await post('user/list', {}), /^CommonName of client/);
  assert.match(await post('user/list', {}, { authorization: '' }), INVALID_TOKEN);
  const { token } = JSON.parse(
    await post('authenticate', { name: 'root', password: passwordOf('root') }),
  ) as { token: string };
  assert.match(await post('user/list', {}, { authorization: token }), /"users":\["root"\]/);
});

test('a snapshot carries users to Go etcd and back', {
  skip: missing(GO_ETCD),
}, async (t) => {
  const name = 'n'.repeat(3000);
  const cluster = newCluster(t);
  let source = await cluster.make('ours');
  const root = await (await start(t, cluster, source)).enableAuth();
  await root.addTenant('ann');
  await root.call(Auth.UserAdd, { name, password: 'long' });
  await root.call(Auth.UserGrantRole, { user: name, role: 'ann' });
  for (const [kind, restorer] of [
    ['go', '/usr/bin/etcdctl'],
    ['ours', command('etcdutl')],
  ] as const) {
    const file = join(directory.path, `${kind}.db`);
    const login = [
      '--endpoints',
      source.clientURL,
      '--user',
      `root:${passwordOf('root')}`,
      '--dial-timeout',
      '30s',
    ];
    execFileSync(command('etcdctl'), [...login, 'snapshot', 'save', file], { stdio: 'pipe' });
    const target = await cluster.make(kind);
    const place = [
      '--name',
      target.name,
      '--data-dir',
      target.dataDir,
      '--initial-advertise-peer-urls',
      target.peerURL,
    ];
    execFileSync(
      restorer,
      ['snapshot', 'restore', file, ...place, '--initial-cluster', `${target.name}=${target.peerURL}`],
      { stdio: 'pipe' },
    );
    const anonymous = await start(t, cluster, target);
    await assert.rejects(anonymous.call(KV.Range, prefix('ann/')), ANONYMOUS);
    const user = await anonymous.login(name, 'long');
    await user.put('ann/a');
    await assert.rejects(user.put('private'), DENIED);
    source = target;
  }
});

test('etcdctl --cluster lists the members with the given user', async (t) => {
  const cluster = newCluster(t);
  const member = await cluster.make('ours');
  await (await start(t, cluster, member)).enableAuth();
  const flags = [`--endpoints=${member.clientURL}`, `--user=root:${passwordOf('root')}`, '--cluster'];
  for (const line of ['endpoint health -w json', 'endpoint status', 'endpoint hashkv', 'defrag']) {
    const output = execFileSync(process.execPath, [command('etcdctl'), ...line.split(' '), ...flags]);
    assert.ok(output.includes(member.clientURL), line);
  }
});

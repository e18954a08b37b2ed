import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { errors } from '@quorate/base';
import { freePort } from '@quorate/base/testing';
import { clientTls } from '@quorate/tls';
import type { JoinCredentials } from '../../config/join-settings.ts';
import type { WaitingStanding } from '../../contracts/healing.ts';
import { lockDataDir } from '../../datadir/data-dir.ts';
import { RegistryUnavailable } from '../../peer/discovery/failures.ts';
import { V3Client } from '../../peer/discovery/v3-client.ts';
import { PeerHttpClient } from '../../peer/http/client.ts';
import type { Reception } from '../parts.ts';
import { configOf, memberOf, peerUrlsOf, standingOf, testProcess } from '../testing/fixtures.ts';
import { NotYet } from './engine.ts';
import { RealHealNetwork } from './heal-network.ts';
import { JoinClient } from './join-client.ts';
import { diagnose } from './join-diagnosis.ts';

const [PLAIN, SECURE] = ['http://127.0.0.1:1', 'https://127.0.0.1:1'];
const CREDENTIALS = { user: '', password: '', caFile: '', certFile: '', keyFile: '' } as JoinCredentials;

/** Replaces the network. Calls fail with `failures` in turn, and then list member 2 of cluster 9. */
function setUp(t: TestContext, failures: Error[] = [], probe = (): object => ({ status: 404, headers: {} })) {
  const calls: unknown[][] = [];
  t.mock.reset();
  t.mock.method(PeerHttpClient.prototype, 'fetch', async () => probe());
  t.mock.method(V3Client.prototype, 'unary', async ({ path }: { path: string }, request: object) => {
    calls.push([path.split('/').at(-1), request]);
    if (failures.length > 0) throw failures.shift();
    return { header: { clusterId: 9n }, members: [{ ID: 2n }] };
  });
  return { calls, client: new JoinClient({ ...CREDENTIALS, endpoints: [SECURE] }) };
}

test('a joining member reads the membership linearizably, and adds itself without a vote', async (t) => {
  const { client, calls } = setUp(t);
  const closes = t.mock.method(V3Client.prototype, 'close');
  assert.deepEqual(await client.list(), { clusterId: 9n, members: [{ id: 2n }] });
  await client.change({ kind: 'addLearner', peerURLs: ['url'] });
  for (const kind of ['promote', 'remove'] as const) await client.change({ kind, id: 7n });
  assert.equal(closes.mock.callCount(), calls.length);
  assert.deepEqual(calls, [
    ['MemberList', { linearizable: true }],
    ['MemberAdd', { peerURLs: ['url'], isLearner: true }],
    ['MemberPromote', { ID: 7n }],
    ['MemberRemove', { ID: 7n }],
  ]);
});

test('only a failure that may pass is repeated, and a wrong port or a missing login is named', async (t) => {
  const cases: [Error, (() => object) | undefined, RegExp, boolean][] = [
    [errors.tooManyLearners, undefined, /too many learner/, true],
    [new RegistryUnavailable('discovery: down'), undefined, /^down$/, true],
    [errors.permissionDenied, undefined, /set --join-user/, false],
    [new Error('odd'), () => ({ status: 200, headers: {} }), /^odd$/, false],
    [
      new Error('odd'),
      () => ({ status: 200, headers: { 'x-etcd-cluster-id': '9' } }),
      /is a peer URL/,
      false,
    ],
    [new Error('odd'), () => assert.fail('reset'), /cannot connect to .*: reset/, true],
  ];
  for (const [failure, probe, message, mayPass] of cases)
    await assert.rejects(
      setUp(t, [failure], probe).client.list(),
      (error: Error) => message.test(error.message) && error instanceof NotYet === mayPass,
    );
});

test('a refused promotion goes to the leader, but never from TLS to plain text', async (t) => {
  const { client, calls } = setUp(t, [errors.permissionDenied]);
  await client.promote(7n, [SECURE]);
  assert.deepEqual(calls, Array(2).fill(['MemberPromote', { ID: 7n }]));
  await assert.rejects(setUp(t, [errors.permissionDenied]).client.promote(7n, [PLAIN]), /permission denied$/);
  await assert.rejects(setUp(t, [errors.learnerNotReady]).client.promote(7n, [SECURE]), NotYet);
});

test('a failed connection comes with the advice that fits its error', async (t) => {
  const cases: [string, object, RegExp, string?][] = [
    [PLAIN, { code: 'ECONNREFUSED' }, /ECONNREFUSED; check that a member serves/],
    [PLAIN, { code: 'ENOTFOUND' }, /does not resolve/],
    [PLAIN, { code: 'EHOSTUNREACH' }, /firewalls/],
    [PLAIN, { message: 'no response' }, /firewalls/],
    [PLAIN, { code: 'ECONNRESET' }, /use https/],
    [
      SECURE,
      { message: 'x:SSL routines:y:wrong version number:z' },
      /: wrong version number; it does not seem/,
    ],
    [SECURE, { message: 'self-signed certificate' }, /--join-cacert/],
    [SECURE, { message: 'alert certificate required' }, /set --join-cert/],
    [SECURE, { code: 'ECONNRESET' }, /reject the certificate/, 'cert.pem'],
  ];
  for (const [url, fields, advice, certFile = ''] of cases) {
    setUp(t, [], () => assert.fail(Object.assign(new Error(), fields)));
    assert.match(String((await diagnose(url, clientTls({}), { ...CREDENTIALS, certFile }))?.message), advice);
  }
});

test('--self-heal changes no other cluster through a client URL, and sends no password past its CA', async (t) => {
  const { calls } = setUp(t);
  const members = [memberOf(2, { clientURLs: [PLAIN] }), memberOf(3, { clientURLs: [SECURE] })];
  const remove = (clusterId: bigint, credentials = {}, id = 2) =>
    new RealHealNetwork({
      config: { selfHeal: { credentials: { ...CREDENTIALS, ...credentials } } },
      tls: { toPeers: clientTls({}) },
    } as never).change(
      {
        role: 'founder',
        urls: peerUrlsOf(id),
        standing: standingOf(members, { clusterId, acceptsChanges: false }),
      },
      { kind: 'remove', id: 1n },
    );
  await assert.rejects(remove(8n), /belongs to another cluster, 9/);
  await assert.rejects(remove(9n, { user: 'root', caFile: 'ca.pem' }), /no client URL with TLS/);
  await remove(9n, { user: 'root' });
  await remove(9n, {}, 4);
  assert.deepEqual(
    calls.map(([name]) => name),
    ['MemberList', 'MemberList', 'MemberRemove', 'MemberList', 'MemberRemove'],
  );
});

test('a waiting process holds its directory and its peer port, tells its standing, and notes who dials it', async (t) => {
  const own = testProcess(t);
  const [url, clientUrl] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const config = configOf(
    `--data-dir=${own.paths.dataDir}`,
    `--listen-peer-urls=${url}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
  );
  const network = new RealHealNetwork({ ...own, config, tls: {}, metrics: {} } as never);
  const client = new PeerHttpClient(undefined);
  t.after(() => [client.close(), network.disconnect()]);
  const callers: unknown[] = [];
  const reception: Reception = {
    standing: () => ({ kind: 'waiting', token: 'abc', founds: 9n }),
    dialled: (...caller) => callers.push(caller),
  };
  const lock = lockDataDir(own.disk, own.paths);
  await assert.rejects(network.listen(reception), /in use/);
  lock.release();
  (await network.listen(reception))();
  t.after(await network.listen(reception));
  assert.equal(((await network.ask([url])) as WaitingStanding).token, 'abc');
  const [cluster, sender] = [{ 'x-etcd-cluster-id': '9' }, { 'x-server-from': '2', 'x-peerurls': 'url' }];
  for (const headers of [cluster, sender, { ...cluster, ...sender }])
    assert.equal(
      (await client.fetch({ method: 'GET', url, path: '/raft', headers, timeoutMs: 60_000 })).status,
      503,
    );
  assert.deepEqual(callers, [[9n, ['url']]]);
});

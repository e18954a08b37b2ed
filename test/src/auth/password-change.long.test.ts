// What was opened with a password ends with it, on every route, and a client that has the new one goes on.
import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import { utf8Bytes as bytes, GrpcCode } from '@quorate/base';
import { services, WatchCreateRequest } from '@quorate/proto';
import { take } from '../client/servers.ts';
import { FrontEnd, PROTOCOLS } from '../features/front-end.ts';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { launch } from '../harness/launch.ts';
import { GO_ETCDCTL, NEWER_GO_ETCDCTL, needs } from '../harness/tools.ts';
import { clientOf, startGrpcProxy, until } from '../proxy/fixtures.ts';
import { CHEAP_BCRYPT, INVALID_TOKEN, passwordOf, prefix, Session } from './session.ts';

const { Auth, Election, KV, Lease, Lock, Watch } = services;

let cluster: TestCluster;
let member: TestMember;
let anonymous: Session;
let root: Session;

before(async () => {
  cluster = await TestCluster.start({ kinds: ['ours'], args: CHEAP_BCRYPT });
  member = cluster.members[0] as TestMember;
  anonymous = Session.connect(member);
  root = await anonymous.enableAuth();
});
after(async () => {
  anonymous?.close();
  await cluster?.dispose();
});

const setPassword = (name: string, password: string) =>
  root.call(Auth.UserChangePassword, { name, password });
const put = (key: string, value: string) => root.call(KV.Put, { key: bytes(key), value: bytes(value) });
const urlOf = async (t: TestContext, route: string): Promise<string> =>
  route === 'proxy' ? (await startGrpcProxy(t, member.clientURL)).url : member.clientURL;

for (const route of [...PROTOCOLS, 'proxy'] as const) {
  test(`a watch, an observer and a waiting lock end with their password: ${route}`, async (t) => {
    await root.addTenant(route);
    const user = { name: route, password: passwordOf(route) };
    const client = new FrontEnd(route === 'proxy' ? 'grpc' : route, await urlOf(t, route), {
      tls: undefined,
      user,
    });
    t.after(() => client.close());
    const name = bytes(`${route}/election`);
    const { leader } = await root.call(Election.Campaign, { name });
    const received: unknown[] = [];
    const receive = (response: unknown): unknown => received.push(response);
    const createRequest = WatchCreateRequest.create({ key: bytes(`${route}/key`) });
    const watch = await client.open(Watch.Watch, { createRequest }, receive);
    const observer = await client.open(Election.Observe, { name }, receive);
    const lease = (await root.call(Lease.LeaseGrant, { TTL: 600 })).ID;
    const waiter = await client.open(Lock.Lock, { name, lease }, receive);
    const queued = async (): Promise<number> =>
      (await root.call(KV.Range, prefix(`${route}/election/`))).count;
    await until('the calls', async () => received.length === 2 && (await queued()) === 2);

    const ends = Promise.all([
      assert.rejects(watch.ended, { code: GrpcCode.Unavailable }),
      assert.rejects(observer.ended, INVALID_TOKEN),
      assert.rejects(waiter.ended, INVALID_TOKEN),
    ]);
    await setPassword(route, 'new');
    await put(`${route}/key`, 'secret');
    await root.call(Election.Proclaim, { leader, value: bytes('secret') });
    await root.call(Election.Resign, { leader });
    await until('the waiter to leave', async () => received.length > 2 || (await queued()) === 0);
    assert.equal(received.length, 2);
    await ends;
  });
}

for (const route of ['member', 'proxy']) {
  test(`the client resumes without a gap only if it has the new password: ${route}`, async (t) => {
    const username = `client-of-${route}`;
    await root.addTenant(username);
    const [url, key] = [await urlOf(t, route), `${username}/key`];
    let password = passwordOf(username);
    const outdated = clientOf(t, url, { username, password }).watchKey(key);
    const rotated = clientOf(t, url, { username, password: () => password }).watchKey(key);
    await Promise.all([outdated.ready, rotated.ready]);
    await setPassword(username, 'new');
    await put(key, '1');
    await assert.rejects(take(outdated, 1), { reason: 'authFailed' });
    password = 'new';
    await put(key, '2');
    assert.deepEqual(
      (await take(rotated, 2)).map(({ value }) => value),
      ['1', '2'],
    );
  });
}

for (const [username, etcdctl] of Object.entries({ 'go-3.4': GO_ETCDCTL, 'go-3.7': NEWER_GO_ETCDCTL })) {
  test(`Go's client resumes only if it has the new password: ${username}`, needs(etcdctl), async (t) => {
    await root.addTenant(username);
    const key = `${username}/key`;
    const { header } = await put(key, '0');
    const watch = launch(t, etcdctl, [
      `--endpoints=${member.clientURL}`,
      `--user=${username}:${passwordOf(username)}`,
      ...['watch', key, `--rev=${header?.revision}`],
    ]);
    await watch.prints(`${key}\n0\n`, 30_000);
    // A password that is set again counts as a new one.
    for (const value of ['1', '2']) {
      await setPassword(username, passwordOf(username));
      await put(key, value);
      await watch.prints(`${key}\n${value}\n`, 30_000);
    }
    await setPassword(username, 'new');
    await put(key, 'secret');
    await until('the end', () => !watch.running || watch.stdout.includes('secret'));
    assert.deepEqual(watch.stdout.match(/^(\d|secret)$/gm), ['0', '1', '2']);
  });
}

test("a watch ends with its user, also one with the root role, but not with another user's password", async () => {
  await root.addTenant('admin');
  await root.addTenant('bystander');
  await root.call(Auth.UserGrantRole, { user: 'admin', role: 'root' });
  const watch = (await anonymous.login('admin')).watch(prefix('any'));
  await watch.next();
  await setPassword('bystander', 'new');
  await root.put('any');
  assert.equal((await watch.next()).events.length, 1);
  await root.call(Auth.UserDelete, { name: 'admin' });
  await root.put('any');
  assert.equal((await watch.next()).canceled, true);
});

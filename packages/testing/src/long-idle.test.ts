// A client resumes after a suspension, during which the network has forgotten its connections.
import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { after, type TestContext, test } from 'node:test';
import { Relay } from '@quorate/base/testing';
import { EtcdClient, V2Client } from '@quorate/client';
import { startTestMember } from './test-member.ts';

const member = await startTestMember();
after(() => member.stop());

const FATES = {
  reset: (socket: Socket) => socket.prependListener('data', () => socket.resetAndDestroy()),
  silent: (socket: Socket) => socket.removeAllListeners('data'),
  intact: () => {},
};

async function network(t: TestContext) {
  const sockets: Socket[] = [];
  const relay = await Relay.start(Number(new URL(member.endpoints[0] as string).port), {
    onConnection: (socket) => sockets.push(socket),
  });
  t.after(() => relay.stop());
  const suspend = (fate: keyof typeof FATES): void => {
    const { now } = Date;
    t.mock.method(Date, 'now', () => now() + 30_000);
    sockets.forEach(FATES[fate]);
  };
  return { endpoints: [`http://${relay.endpoint}`], sockets, suspend };
}

for (const fate of ['reset', 'silent', 'intact'] as const) {
  test(`writes are applied once and in order if the idle connection is ${fate}`, async (t) => {
    const { endpoints, sockets, suspend } = await network(t);
    await using etcd = new EtcdClient({ endpoints });
    await etcd.put(fate, '1');
    suspend(fate);
    await Promise.all([etcd.get(fate), etcd.put(fate, '2'), etcd.put(fate, '3')]);
    const entry = await etcd.entry(fate);
    assert.deepEqual([entry?.value, entry?.version], ['3', 3]);
    assert.equal(sockets.length > 1, fate !== 'intact');
  });
}

test('writes keep their order when the deadline of another request cuts the check short', async (t) => {
  const { endpoints, suspend } = await network(t);
  await using etcd = new EtcdClient({ endpoints });
  await etcd.get('ordered');
  suspend('silent');
  const first = etcd.put('ordered', 'first');
  await Promise.allSettled([etcd.put('hurried', '', { timeoutMs: 600 })]);
  await Promise.all([first, etcd.put('ordered', 'second')]);
  assert.equal(await etcd.get('ordered'), 'second');
});

test('a write that ends during the check was not applied', async (t) => {
  const { endpoints, suspend } = await network(t);
  await using etcd = new EtcdClient({ endpoints });
  await etcd.get('unsent');
  suspend('silent');
  await Promise.all([
    assert.rejects(etcd.put('unsent', '', { signal: AbortSignal.timeout(20) }), { name: 'NotAppliedError' }),
    assert.rejects(etcd.put('unsent', '', { timeoutMs: 20 }), {
      name: 'NotAppliedError',
      reason: 'deadlineExceeded',
    }),
  ]);
});

test('on a slow link, a write whose deadline leaves no room for a check is sent at once', async (t) => {
  const { endpoints, sockets, suspend } = await network(t);
  await using etcd = new EtcdClient({ endpoints });
  await new Promise((onCreated) => etcd.watch({ key: 'connected' }, { onCreated, onResponse() {} }));
  const socket = (sockets[0] as Socket).pause();
  setImmediate(() => setTimeout(() => socket.resume(), 300));
  await etcd.put('slow', '1');
  suspend('reset');
  await assert.rejects(etcd.put('slow', '2', { timeoutMs: 800 }), { name: 'OutcomeUnknownError' });
});

test('a v2 write takes a new connection', async (t) => {
  const { endpoints, suspend } = await network(t);
  const { keys } = new V2Client({ endpoints });
  await keys.set('/idle', '1');
  suspend('reset');
  assert.equal((await keys.set('/idle', '2')).prevNode?.value, '1');
});

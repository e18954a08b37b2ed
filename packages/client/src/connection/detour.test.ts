import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { until } from '@quorate/base/testing';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { EtcdClient } from '../index.ts';
import { FakeMember, FakeStore } from '../testing/fake-member.ts';

const noMemory = new EtcdError(GrpcCode.ResourceExhausted, 'etcdserver: not enough memory for another watch');

/** The client is connected to `home`. */
async function start(t: TestContext) {
  const store = new FakeStore();
  const member = (): Promise<FakeMember> => new FakeMember(store).start();
  const [home, second, third] = await Promise.all([member(), member(), member()]);
  const channels: GrpcChannel[] = [];
  const etcd = new EtcdClient({
    endpoints: [home.endpoint],
    dial: (...args) => channels[channels.push(connectGrpc(...args)) - 1]!,
  });
  t.after(() => {
    etcd.close();
    for (const each of [home, second, third]) each.stop();
  });
  await etcd.get('a');
  etcd.setEndpoints([home, second, third].map(({ endpoint }) => endpoint));
  return {
    etcd,
    home,
    second,
    third,
    openChannels: () => channels.filter(({ state }) => state !== 'closed').length,
  };
}

test('a refused watch finds the member that takes it, and returns when that stops', async (t) => {
  const { etcd, home, second, third, openChannels } = await start(t);
  home.streamFailure = noMemory;
  second.streamFailure = noMemory;
  const map = await etcd.liveMap('', { onError() {} });
  await etcd.put('a', '');
  await map.waitFor(() => map.has('a'));
  assert.equal(map.stale, false);
  home.streamFailure = undefined;
  third.stop();
  await etcd.put('b', '');
  await map.waitFor(() => map.has('b'));
  assert.equal(home.calls.get('Put'), 2);
  await until(() => openChannels() === 1);
});

test('a refused rollback check leaves the other watches of the stream running', async (t) => {
  const { etcd, home, second, openChannels } = await start(t);
  const onStale = t.mock.fn();
  await etcd.watchKey('a', { onStale }).ready;
  second.streamFailure = errors.permissionDenied;
  const map = await etcd.liveMap('', {
    onChange: ({ size }) => size === 0 && home.failures.push(errors.tooManyRequests),
  });
  home.store.put(Buffer.from('a'), Buffer.alloc(0));
  await map.waitFor(() => map.has('a'));
  assert.deepEqual([home.failures, onStale.mock.callCount()], [[], 0]);
  etcd.close();
  await until(() => openChannels() === 0);
});

test('a lease whose keep-alive stream is refused is renewed at another member', async (t) => {
  const { etcd, home, second, third } = await start(t);
  home.streamFailure = noMemory;
  for (const { leases } of [second, third]) leases.set(1n, 4);
  await new Promise((onRenewed, reject) => {
    const onLost = (): void => reject(new Error('the lease is lost'));
    const keeper = etcd.lease.keepAlive(1n, { expiresMs: performance.now() + 4000, onRenewed, onLost });
    t.after(() => keeper.stop());
  });
});

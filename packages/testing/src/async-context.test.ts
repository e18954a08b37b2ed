// The client shares its sockets, streams and timers between calls, so each test first lets another tenant create them.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { after, test } from 'node:test';
import { Relay, until } from '@quorate/base/testing';
import { EtcdClient } from '@quorate/client';
import { startTestMember } from './test-member.ts';

const member = await startTestMember();
const tenant = new AsyncLocalStorage<string>();
after(() => member.stop().finally(() => tenant.disable()));

/** Callbacks that note the context in which they were made, and those in which they run. */
function recorder() {
  const expected = new Map<string, Set<unknown>>();
  const seen = new Map<string, Set<unknown>>();
  return {
    callback(name: string): () => undefined {
      const id = `${name} of ${tenant.getStore()}`;
      expected.set(id, new Set([tenant.getStore()]));
      return () => void seen.set(id, (seen.get(id) ?? new Set()).add(tenant.getStore()));
    },
    async verify(): Promise<void> {
      await until(() => seen.size === expected.size, 60_000).finally(() => assert.deepEqual(seen, expected));
    },
  };
}

test('watches, live maps and leases call back in the context that registered them', async (t) => {
  const relay = await Relay.start(Number(new URL(member.endpoints[0] as string).port));
  t.after(() => relay.stop());
  await using etcd = new EtcdClient({ endpoints: [relay.endpoint] });
  const [working, failing] = [recorder(), recorder()];
  const outage = (name: string) => ({
    onStale: failing.callback(`${name} onStale`),
    onError: failing.callback(`${name} onError`),
  });
  const waits: Promise<void>[] = [];
  for (const name of ['a', 'b']) {
    const { map, leaders, ID } = await tenant.run(name, async () => {
      etcd.watch(
        { key: 'key' },
        { onCreated: working.callback('onCreated'), onResponse: working.callback('onResponse') },
      );
      await etcd.watchKey('key', outage('watch')).ready;
      const { ID } = await etcd.lease.grant(2);
      const map = await etcd.liveMap('key', { ...outage('map'), onChange: working.callback('onChange') });
      return { map, ID, leaders: etcd.watchLeader('election', outage('leader')) };
    });
    await leaders.next();
    void leaders.next();
    await etcd.lease.revoke(ID).catch(() => {});
    await tenant.run(`${name}, later`, async () => {
      etcd.lease.keepAlive(ID, { onLost: working.callback('onLost') });
      etcd.lease.keepAlive((await etcd.lease.grant(60)).ID, {
        onRenewed: working.callback('onRenewed'),
        onLost() {},
      });
      const condition = working.callback('waitFor');
      waits.push(map.waitFor(() => condition() ?? map.has('key')));
    });
  }
  await etcd.put('key', '1');
  await Promise.all(waits);
  await working.verify();
  relay.stop();
  await failing.verify();
});

test("a job's handler and its abort listeners run in the context of their consumer", async () => {
  const [started, stopped] = [recorder(), recorder()];
  const queue = member.client.queue('jobs');
  const consumers = ['a', 'b'].map((name) =>
    tenant.run(name, () => {
      const onJob = started.callback('handler');
      const [onAbort, onRelease] = [stopped.callback('signal'), stopped.callback('claim')];
      return queue.consume((job, signal) => {
        onJob();
        job.claim.signal.addEventListener('abort', onRelease);
        return new Promise((resolve) => signal.addEventListener('abort', () => resolve(onAbort())));
      });
    }),
  );
  await Promise.all([queue.push('1'), queue.push('2')]);
  await started.verify();
  await Promise.all(consumers.map((consumer) => consumer.stop()));
  await stopped.verify();
});

test("the client's own callbacks run in the context of its constructor", async () => {
  const { callback, verify } = recorder();
  await using etcd = tenant.run('owner', () => {
    const [password, tls] = [callback('password'), callback('tls')];
    return new EtcdClient({
      endpoints: member.endpoints,
      username: 'ann',
      password: () => password() ?? 'secret',
      tls: () => tls() ?? {},
      onConnectionEvent: callback('onConnectionEvent'),
    });
  });
  await tenant.run('request', () => etcd.get('key'));
  await verify();
});

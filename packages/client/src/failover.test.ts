import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { subscribe, tracingChannel, unsubscribe } from 'node:diagnostics_channel';
import dns from 'node:dns';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { Relay, until as waitUntil } from '@quorate/base/testing';
import { connectGrpc, type ServerStream } from '@quorate/wire';
import { hasOrderedProgress } from './connection/watch-progress.ts';
import { type ClientOptions, type ConnectionEvent, EtcdClient, type RequestTrace, Session } from './index.ts';
import { waitForEvent } from './keyspace/watcher.ts';
import { FakeMember, type FakeStore } from './testing/fake-member.ts';

async function start(t: TestContext, store?: FakeStore): Promise<FakeMember> {
  const member = await new FakeMember(store).start();
  t.after(() => member.stop());
  return member;
}

function connect(t: TestContext, endpoints: string[], options: Partial<ClientOptions> = {}): EtcdClient {
  const client = new EtcdClient({ endpoints, healthCheckIntervalMs: 20, ...options });
  t.after(() => client.close());
  return client;
}

const until = (condition: () => boolean): Promise<void> => waitUntil(condition, 30_000);

const put = (store: FakeStore, key: string, value: string): void =>
  store.put(Buffer.from(key), Buffer.from(value));

describe('failover', { concurrency: true, timeout: 60_000 }, () => {
  it('sends a write that a sick member has refused to another, and later returns with its watches', async (t) => {
    const first = await start(t);
    const second = await start(t, first.store);
    const connected: string[] = [];
    const client = connect(t, [first.endpoint, second.endpoint], {
      onConnectionEvent: ({ type, endpoint }) => type === 'connected' && connected.push(endpoint),
    });
    first.failures.push(new EtcdError(GrpcCode.Unavailable, 'there is no connection available'));
    await client.put('a', '1');
    const watch = client.watch({ key: 'a' }, { onResponse() {} });
    await until(() => watch.created);
    const streams = (): ServerStream[] => [...first.store.streams.keys()];
    const [away] = streams();
    await until(() => streams().length === 1 && streams()[0] !== away);
    assert.deepEqual(connected, [first.endpoint, second.endpoint, first.endpoint]);
  });

  it('keeps a watch on a leaderless member until the others could resume it', async (t) => {
    const first = await Object.assign(new FakeMember(), { version: '3.7.0' }).start();
    t.after(() => first.stop());
    const second = await start(t);
    const client = connect(t, [first.endpoint, second.endpoint]);
    const values: string[] = [];
    client.watch(
      { key: 'a' },
      {
        onResponse: ({ events, canceled }) =>
          values.push(...(canceled ? ['canceled'] : events.map(({ kv }) => `${kv?.value}`))),
      },
    );
    await until(() => first.calls.has('Status'));
    for (const value of ['1', '2', '3']) put(second.store, 'a', value);
    second.store.compacted = 3;
    second.failures.push(...Array.from({ length: 200 }, () => errors.compacted));
    first.loseLeader();
    await until(() => second.calls.has('Range'));
    for (const value of ['1', '2']) put(first.store, 'a', value);
    await until(() => values.length > 1 || values.includes('canceled'));
    second.failures.length = 0;
    await until(() => values.length > 2 || values.includes('canceled'));
    assert.deepEqual(values, ['1', '2', '3']);
  });

  it('moves a pending read, watches and renewals from a frozen member', async (t) => {
    const first = await start(t);
    const second = await start(t, first.store);
    const relay = await Relay.start(first.port);
    t.after(() => relay.stop());
    const events: string[] = [];
    const client = connect(t, [relay.endpoint], {
      keepaliveTimeMs: 0,
      onConnectionEvent: ({ type }) => events.push(type),
    });
    await client.authenticate();
    client.setEndpoints([relay.endpoint, second.endpoint]);
    const values: string[] = [];
    const staleness: boolean[] = [];
    const watch = client.watch(
      { key: 'a' },
      {
        onResponse: ({ events }) => values.push(...events.map(({ kv }) => `${kv?.value}`)),
        onStale: (isStale) => staleness.push(isStale),
      },
    );
    await until(() => watch.created);
    await Session.open(client, 3600);
    await until(() => first.keepAliveStreams === 1);
    relay.die();
    put(first.store, 'a', '1');
    assert.equal(await client.get('a'), '1');
    await until(() => values.length > 0 && second.keepAliveStreams === 1);
    assert.deepEqual(values, ['1']);
    assert.deepEqual(staleness.slice(-2), [true, false]);
    assert.deepEqual(events.slice(-3), ['unhealthy', 'disconnected', 'connected']);
  });

  it('skips members without a leader, and does not repeat a pending write', async (t) => {
    const members = [await start(t), await start(t), await start(t)] as const;
    const client = connect(t, [members[0].endpoint]);
    await client.get('a');
    client.setEndpoints(members.map(({ endpoint }) => endpoint));
    for (const member of members.slice(0, 2)) {
      member.withoutQuorum = true;
      member.loseLeader();
    }
    const write = assert.rejects(client.put('a', '1'), { outcome: 'unknown' });
    await client.get('a');
    assert.deepEqual([members[1].calls.size, members[2].calls.get('Put')], [0, undefined]);
    client.close();
    await write;
  });

  it('leaves a learner, and reports it if there is no other endpoint', async (t) => {
    const [learner, voter] = [await start(t), await start(t)];
    learner.failures.push(...Array<EtcdError>(200).fill(errors.notSupportedForLearner));
    const client = connect(t, [learner.endpoint]);
    await assert.rejects(client.put('a', '1'), { reason: 'notSupportedForLearner' });
    assert.equal(learner.calls.get('Put'), 1);
    client.setEndpoints([learner.endpoint, voter.endpoint]);
    await client.put('a', '1');
    assert.equal(voter.calls.get('Put'), 1);
  });

  it('keeps a registration waiting until its learner is promoted', async (t) => {
    const member = await start(t);
    member.failures.push(errors.notSupportedForLearner);
    await using registration = connect(t, [member.endpoint]).keepRegistered('a', '1');
    await Promise.race([registration.done, until(() => registration.claim !== undefined)]);
  });

  it('logs in again after a restore, where Go etcd would wait for the index in the old token', async (t) => {
    const before = await start(t);
    before.tokens = new Set();
    const client = connect(t, [before.endpoint], { username: 'ann', password: 'secret' });
    await client.get('a');
    const after = new FakeMember();
    Object.assign(after, { tokens: new Set(), issued: 10, awaitsUnknownTokens: true });
    before.stop();
    await after.start(before.port);
    t.after(() => after.stop());
    await client.get('a', { timeoutMs: 20_000 });

    // Behind a proxy the connection stays open, and only a timeout shows the fault.
    after.tokens?.clear();
    await assert.rejects(client.get('a', { timeoutMs: 50 }), { reason: 'deadlineExceeded' });
    await client.get('a', { timeoutMs: 20_000 });
    assert.equal(after.issued, 12);
  });

  it('ends a wait for an event after a revision that a restore has taken back', async (t) => {
    const client = connect(t, [(await start(t)).endpoint]);
    const signal = AbortSignal.timeout(10_000);
    await waitForEvent(client, { key: Buffer.from('a') }, 1000, signal, () => true);
    assert.equal(signal.aborted, false);
  });

  it('keeps its token if it cannot log in again, as without a quorum', async (t) => {
    const member = await start(t);
    member.tokens = new Set();
    const client = connect(t, [member.endpoint], { username: 'ann', password: 'secret' });
    await client.get('a');
    member.failures.push(errors.timeout, errors.timeout);
    await client.get('a');
    await client.get('a');
    assert.deepEqual([member.issued, member.failures], [1, []]);
  });

  for (const [name, writes] of [
    ['behind it', 1],
    ['past it again', 5],
  ] as const) {
    it(`fails a watch and reloads a live map when the cluster comes back restored and ${name}`, async (t) => {
      const before = await start(t);
      const client = connect(t, [before.endpoint]);
      const watcher = client.watchKey('a');
      await watcher.ready;
      const changes = watcher[Symbol.asyncIterator]();
      for (const value of ['1', '2', '3']) {
        put(before.store, 'a', value);
        await changes.next();
      }
      const map = await client.liveMap();
      const after = new FakeMember();
      for (let i = 0; i < writes; i++) put(after.store, 'b', 'restored');
      before.stop();
      await after.start(before.port);
      t.after(() => after.stop());
      await assert.rejects(changes.next(), { reason: 'rolledBack', outcome: 'not-applied' });
      await map.waitFor(() => map.has('b') && !map.stale);
      assert.deepEqual([...map], [['b', 'restored']]);
    });
  }

  it('does not take a lagging member for a rollback', async (t) => {
    const [first, lagging] = [await start(t), await start(t)];
    put(first.store, 'a', '1');
    const client = connect(t, [first.endpoint]);
    const watcher = client.watchKey('a');
    await watcher.ready;
    const range = lagging.store.range.bind(lagging.store);
    lagging.store.range = (request) => {
      if (!request.serializable) put(lagging.store, 'a', '1');
      return range(request);
    };
    client.setEndpoints([lagging.endpoint]);
    first.stop();
    await until(() => lagging.store.revision === 2 && !watcher.stale);
    put(lagging.store, 'a', '2');
    assert.equal((await watcher[Symbol.asyncIterator]().next()).value?.value, '2');
  });

  it('repeats a release whose response is lost', async (t) => {
    const member = await start(t);
    const lock = await connect(t, [member.endpoint]).lock('job');
    member.failures.push(errors.leaderChanged);
    await lock.release();
    assert.equal(member.leases.size, 0);
  });

  it('renews all leases on one stream, except one that the member refuses', async (t) => {
    const member = await start(t);
    const client = connect(t, [member.endpoint]);
    const renewed = new Set<bigint>();
    const keep = (id: bigint): void => {
      member.leases.set(id, 3600);
      client.lease.keepAlive(id, {
        expiresMs: performance.now() + 60_000,
        onRenewed: () => renewed.add(id),
        onLost() {},
      });
    };
    for (const id of [1n, 2n, 3n]) keep(id);
    await until(() => renewed.size === 3);
    assert.equal(member.keepAliveStreams, 1);
    member.deniedLease = 4n;
    for (const id of [4n, 5n]) keep(id);
    await until(() => renewed.has(5n));
  });

  it('limits the wait for a watch to be ready', async (t) => {
    const watcher = connect(t, ['127.0.0.1:1'], { timeoutMs: 20 }).watchKey('a');
    await assert.rejects(watcher.ready, { reason: 'deadlineExceeded', outcome: 'not-applied' });
  });

  it('keeps the process alive for a watch, and not when idle', async (t) => {
    const member = await start(t);
    const script = `import { EtcdClient } from ${JSON.stringify(import.meta.resolve('./index.js'))};
      const etcd = new EtcdClient({ endpoints: ['${member.endpoint}'] });
      for await (const { value } of etcd.watchKey('a')) { console.log(value, await etcd.get('a')); break; }`;
    const child = promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], {
      signal: t.signal,
    });
    await until(() => [...member.store.streams.values()].some(({ size }) => size > 0));
    await delay(50);
    put(member.store, 'a', '1');
    assert.equal((await child).stdout, '1 1\n');
  });
});

it('treats each address of a name as an endpoint, and resolves the name again', async (t) => {
  const members = new Map([
    ['127.0.0.11', await start(t)],
    ['127.0.0.12', await start(t)],
  ]);
  let resolved = ['127.0.0.11'];
  t.mock.method(dns, 'lookup', ((
    name: string,
    options: dns.LookupOptions,
    done: (...args: unknown[]) => void,
  ) => {
    const addresses = (name === 'members.test' ? resolved : [name]).map((address) => ({
      address,
      family: 4,
    }));
    process.nextTick(() => (options.all ? done(null, addresses) : done(null, name, 4)));
  }) as never);
  const client = connect(t, ['members.test:1'], {
    dial: (target, options) => {
      assert.deepEqual(target, { host: 'members.test', port: 1 });
      const port = members.get(options.address ?? '')?.port ?? assert.fail('no address');
      return connectGrpc({ host: 'members.test', port }, { ...options, address: '127.0.0.1' });
    },
  });
  const [first, second] = [...members.values()] as [FakeMember, FakeMember];
  put(second.store, 'a', 'second');
  assert.equal(await client.get('a'), undefined);
  first.withoutQuorum = true;
  first.loseLeader();
  resolved = [...members.keys()];
  assert.equal(await client.get('a'), 'second');
});

it('publishes requests and connection events on diagnostics channels', async (t) => {
  const member = await start(t);
  const seen: unknown[] = [];
  const onEvent = (event: unknown): void => {
    const { type, endpoint } = event as ConnectionEvent;
    seen.push([type, endpoint]);
  };
  const onRequest = (trace: unknown): void => {
    const { method, attempts, endpoint } = trace as RequestTrace;
    seen.push([method, attempts, endpoint]);
  };
  const { asyncEnd } = tracingChannel('quorate.client.request');
  subscribe('quorate.client.connection', onEvent);
  asyncEnd.subscribe(onRequest);
  member.failures.push(errors.leaderChanged);
  await connect(t, [member.endpoint]).get('a');
  unsubscribe('quorate.client.connection', onEvent);
  asyncEnd.unsubscribe(onRequest);
  assert.deepEqual(seen, [
    ['connected', member.endpoint],
    ['/etcdserverpb.KV/Range', 2, member.endpoint],
  ]);
});

it('trusts progress responses only from versions that send them in order', () => {
  const versions = ['', '3.3.27', '3.4.30', '3.4.31', '3.5.12', '3.5.13', '3.6.0-rc.1', '3.7.0'];
  assert.deepEqual(versions.filter(hasOrderedProgress), ['3.4.31', '3.5.13', '3.6.0-rc.1', '3.7.0']);
});

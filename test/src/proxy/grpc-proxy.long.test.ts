import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { GrpcCode } from '@quorate/base';
import { fromKeyRange, prefixRange } from '@quorate/client';
import {
  CampaignRequest,
  CampaignResponse,
  ExactWatchRequest,
  ExactWatchResponse,
  LockRequest,
  LockResponse,
  type MessageInit,
  services,
  UnlockRequest,
} from '@quorate/proto';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { channelTo, clientOf, metric, RawWatch, startGrpcProxy, text, until } from './fixtures.ts';

const cluster = await TestCluster.start({ kinds: ['ours'] });
after(() => cluster.dispose());
const member = cluster.members[0] as TestMember;

function memberWatchers(count: number): Promise<void> {
  return until(
    `${count} watchers on the member`,
    async () => (await metric(`${member.clientURL}/metrics`, 'etcd_debugging_mvcc_watcher_total')) === count,
  );
}

test('the gRPC proxy', async (t) => {
  const proxy = await startGrpcProxy(t, member.clientURL);
  const client = clientOf(t, proxy.url);

  await t.test('forwards errors, leases and response streams', async () => {
    await assert.rejects(client.kv.put('', 'v'), /key is not provided/);
    const { ID } = await client.lease.grant(600);
    const renewals = await Promise.all([ID, ID, ID].map((id) => client.lease.keepAliveOnce(id)));
    assert.deepEqual(
      renewals.map(({ TTL }) => TTL),
      [600, 600, 600],
    );
    let bytes = 0;
    for await (const { blob } of client.maintenance.snapshot()) bytes += blob.length;
    assert.equal(bytes % 512, 32);
    assert.deepEqual(await (await fetch(`${proxy.url}/health`)).json(), { health: 'true', reason: '' });
    assert.equal(await metric(`${proxy.url}/metrics`, 'etcd_server_has_leader'), 1);
  });

  await t.test('returns 64-bit watch IDs exactly, as the member does', async (t) => {
    const ids = [2n ** 53n, 2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n)];
    for (const port of [Number(new URL(member.clientURL).port), proxy.port]) {
      const { stream } = new RawWatch(t, port);
      const received: bigint[] = [];
      stream.onMessage = (message) => received.push(ExactWatchResponse.decode(message).watchId);
      const send = (request: MessageInit<ExactWatchRequest>): unknown =>
        stream.send(ExactWatchRequest.encode(ExactWatchRequest.from(request)));
      const expectAll = async (what: string): Promise<void> => {
        await until(what, () => received.length >= ids.length);
        assert.deepEqual(new Set(received.splice(0)), new Set(ids), what);
      };
      for (const watchId of ids) send({ createRequest: { key: 'ids', watchId } });
      await expectAll('the create responses');
      await member.put('ids', 'v');
      await expectAll('the events');
      for (const watchId of ids) send({ cancelRequest: { watchId } });
      await expectAll('the cancel responses');
    }
  });

  await t.test('rejects malformed and oversized requests', async (t) => {
    const malformed = Buffer.from([0x0a, 0x7f]);
    await assert.rejects(channelTo(t, proxy.port).unary(services.KV.Range.path, malformed), {
      code: GrpcCode.Internal,
    });
    const watch = new RawWatch(t, proxy.port);
    watch.stream.send(malformed);
    await until('an error status', () => watch.status?.code === GrpcCode.Internal);
    await assert.rejects(client.kv.put('k', Buffer.alloc(1_600_000)), { code: GrpcCode.ResourceExhausted });
  });

  await t.test('caches only serializable reads, until a write or the TTL', async () => {
    const read = async (): Promise<string> =>
      text((await client.kv.range({ key: 'c', serializable: true })).kvs[0]?.value);
    await client.kv.put('c', '1');
    await until(
      'a cache hit',
      async () =>
        (await read()) === '1' &&
        (await metric(`${proxy.url}/proxy/metrics`, 'etcd_grpc_proxy_cache_hits_total')) > 0,
    );
    await client.kv.txn({ success: [{ requestPut: { key: 'c', value: '2' } }] });
    assert.equal(await read(), '2');
    assert.equal(text((await client.kv.get('c'))?.value), '2');
    await member.put('c', '3');
    assert.equal(text((await client.kv.get('c'))?.value), '3');
    await until('the entry to expire', async () => (await read()) === '3');
  });

  await t.test('serves equal watches from one watch on the member', async (t) => {
    const startRevision = (await client.kv.put('w/old', '')).header?.revision ?? 0;
    const watches = [0, 1, 2].map(() => new RawWatch(t, proxy.port));
    for (const [i, watch] of watches.entries())
      await watch.create({ ...prefixRange('w/'), startRevision: i === 2 ? startRevision : 0 });
    await client.kv.put('w/a', '');
    await memberWatchers(1);
    await client.kv.put('w/b', '');
    await until('the events', () => watches.every(({ keys }) => keys.includes('w/b')));
    assert.deepEqual(
      watches.map(({ keys }) => keys.join()),
      ['w/a,w/b', 'w/a,w/b', 'w/old,w/a,w/b'],
    );
    for (const { stream } of watches) stream.cancel();
    await memberWatchers(0);
  });

  await t.test('responds to watch requests as a member does', async (t) => {
    await client.kv.compact({ revision: (await member.status()).revision });
    const transcript = async (port: number): Promise<unknown> => {
      const watch = new RawWatch(t, port);
      for (const watchId of [1, 0, 0, 1, 7]) watch.send({ createRequest: { key: 'x', watchId } });
      watch.send({ cancelRequest: { watchId: 7 } });
      watch.send({ createRequest: { key: 'b', rangeEnd: 'a' } });
      watch.send({ progressRequest: {} });
      await until('eight responses', () => watch.responses.length === 8);
      watch.send({ createRequest: { key: 'x', startRevision: 1 } });
      await until('the compaction error', () => watch.responses.length === 10);
      return watch.responses;
    };
    assert.deepEqual(await transcript(proxy.port), await transcript(member.clientPort));
  });

  await t.test('suspends a watcher that does not read, and resumes it without a gap', async (t) => {
    const [slow, fast] = [new RawWatch(t, proxy.port), new RawWatch(t, proxy.port)];
    await slow.create({ ...prefixRange('big/'), fragment: true });
    await fast.create(prefixRange('big/'));
    slow.stream.pause();
    const keys = Array.from({ length: 16 }, (_, i) => `big/${i}`);
    for (const key of keys) await client.kv.put(key, Buffer.alloc(1_000_000));
    await until('the fast watcher', () => fast.keys.length === keys.length);
    fast.stream.cancel();
    await memberWatchers(0);
    slow.stream.resume();
    await until('the slow watcher', () => slow.keys.length >= keys.length);
    assert.deepEqual(slow.keys, keys);
    assert.ok(slow.responses.every(({ events }) => events.length <= 1));
  });
});

test('a namespace confines ranges, transactions, watches, leases, locks and elections', async (t) => {
  const proxy = await startGrpcProxy(t, member.clientURL, '--namespace=ns/');
  const [client, direct] = [clientOf(t, proxy.url), clientOf(t, member.clientURL)];
  const { ID: lease } = await client.lease.grant(600);
  const watch = new RawWatch(t, proxy.port);
  await watch.create(fromKeyRange(''));
  await direct.kv.put('outside', 'v', { lease });
  await client.kv.txn({
    success: [{ requestTxn: { success: [{ requestPut: { key: 'a', value: '1', lease } }] } }],
  });
  assert.equal(await member.get('ns/a'), '1');
  assert.deepEqual(
    (await client.kv.getPrefix('')).map(({ key }) => text(key)),
    ['a'],
  );
  assert.deepEqual((await client.lease.timeToLive(lease, true)).keys.map(text), ['a']);
  await until('the event', () => watch.keys.length > 0);
  assert.deepEqual(watch.keys, ['a']);
  const streamed: string[] = [];
  for await (const { kvs } of client.kv.rangeStream(fromKeyRange('')))
    streamed.push(...kvs.map(({ key }) => text(key)));
  assert.deepEqual(streamed, ['a']);
  await assert.rejects(client.kv.put('', 'v'), /key is not provided/);

  const channel = channelTo(t, proxy.port);
  const { key } = LockResponse.decode(
    await channel.unary(
      services.Lock.Lock.path,
      LockRequest.encode(LockRequest.from({ name: 'lock', lease })),
    ),
  );
  assert.equal(await member.count('ns/lock/'), 1);
  await channel.unary(services.Lock.Unlock.path, UnlockRequest.encode({ key }));
  const { leader } = CampaignResponse.decode(
    await channel.unary(
      services.Election.Campaign.path,
      CampaignRequest.encode(CampaignRequest.from({ name: 'vote', lease })),
    ),
  );
  assert.equal(text(leader?.key), `vote/${lease.toString(16)}`);
  assert.equal((await client.kv.deletePrefix('')).deleted, 2);
  assert.equal(await member.get('outside'), 'v');
});

test('registered proxies are listed as the members until they stop', async (t) => {
  const args = ['--resolver-prefix=proxies', '--resolver-ttl=600'];
  const first = await startGrpcProxy(t, member.clientURL, ...args);
  const second = await startGrpcProxy(t, member.clientURL, ...args);
  await member.put('proxies/other', 'not a registration');
  const client = clientOf(t, first.url);
  const listed = async (): Promise<string[]> =>
    (await client.cluster.memberList()).members.flatMap(({ clientURLs }) => clientURLs);
  await until('both registrations', () =>
    [first, second].every((proxy) => proxy.log().includes('registered')),
  );
  assert.equal((await listed()).length, 2);
  await second.stop();
  assert.deepEqual(await listed(), [`127.0.0.1:${first.port}`]);
});

test('serializable ordering refuses a member with an older revision', async (t) => {
  // Two single-member clusters stand in for a current and a lagging member.
  const ahead = await TestCluster.start({ kinds: ['ours'] });
  t.after(() => ahead.dispose());
  const current = ahead.members[0] as TestMember;
  const proxy = await startGrpcProxy(
    t,
    `${current.clientURL},${member.clientURL}`,
    '--experimental-serializable-ordering',
  );
  const client = clientOf(t, proxy.url);
  for (let left = (await member.status()).revision; left > 0; left--) await client.kv.put('k', 'v');
  await current.end('SIGKILL');
  const request = services.KV.Range.request.encode(
    services.KV.Range.request.from({ key: 'k', serializable: true }),
  );
  await assert.rejects(
    channelTo(t, proxy.port).unary(services.KV.Range.path, request),
    /has not reached revision/,
  );
});

test('invalid flags stop the start and are named', async (t) => {
  await assert.rejects(startGrpcProxy(t, 'ADDRESS'), /exit 1.*this proxy's --listen-addr/s);
  await assert.rejects(startGrpcProxy(t, member.clientURL, '--listen-addr=23790'), /expected host:port/);
  await assert.rejects(startGrpcProxy(t, member.clientURL, '--resolver-ttl=5'), /requires --resolver-prefix/);
  await assert.rejects(startGrpcProxy(t, member.clientURL, '--max-send-bytes=-1'), /must not be negative/);
});

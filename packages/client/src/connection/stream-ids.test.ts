// Connections that run out of stream IDs, and calls that no handler has seen.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { constants, createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { until } from '@quorate/base/testing';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { type ClientOptions, EtcdClient } from '../index.ts';
import { FakeMember } from '../testing/fake-member.ts';

async function start(t: TestContext, limits: object, options: Partial<ClientOptions> = {}) {
  const member = await new FakeMember().start();
  const channels: GrpcChannel[] = [];
  const client = new EtcdClient({
    endpoints: [member.endpoint],
    dial: (target, settings) => {
      channels.push(connectGrpc(target, { ...settings, limits }));
      return channels.at(-1) as GrpcChannel;
    },
    ...options,
  });
  t.after(() => {
    client.close();
    return member.stop();
  });
  return { member, client, channels };
}

test('writes beyond the last stream ID are applied once, over the next connection', async (t) => {
  const { client, channels } = await start(t, { lastStreamId: 59 });
  const revisions = await Promise.all(Array.from({ length: 100 }, (_, at) => client.put(`k${at}`, 'v')));
  assert.equal(Math.max(...revisions) - Math.min(...revisions), 99);
  assert.ok(channels.length >= 4);
});

test('a connection is replaced before its last ID, without an event, and its watches follow', async (t) => {
  const events: string[] = [];
  const { client, channels } = await start(
    t,
    { lastStreamId: 3999 },
    { healthCheckIntervalMs: 20, onConnectionEvent: ({ type }) => events.push(type) },
  );
  let seen = 0;
  const watch = client.watch({ key: 'k' }, { onResponse: (response) => (seen += response.events.length) });
  await until(() => watch.created);
  await Promise.all(Array.from({ length: 1500 }, () => client.put('k', 'v')));
  await until(() => channels[0]?.state === 'closed');
  await client.put('k', 'v');
  await until(() => seen >= 1501);
  assert.deepEqual([seen, channels.length, events], [1501, 2, ['connected']]);
});

test('a write that is too large to send is not applied', async (t) => {
  const { client } = await start(t, { maxSendMessageBytes: 100 });
  await assert.rejects(client.put('k', 'v'.repeat(200)), { name: 'NotAppliedError' });
});

const respond = (stream: ServerHttp2Stream) => {
  stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).end(Buffer.alloc(5));
};
/** What the server does with the second of two writes, and the result of that write. */
const SERVERS: [string, (stream: ServerHttp2Stream) => void, string][] = [
  // HAProxy also refuses a stream whose request a member has applied.
  ['refuses its stream', (stream) => stream.close(constants.NGHTTP2_REFUSED_STREAM), 'OutcomeUnknownError'],
  [
    'drains as a load balancer does, and then refuses its stream',
    (stream) => {
      stream.session?.goaway(0, stream.id);
      stream.session?.ping(() => stream.close(constants.NGHTTP2_REFUSED_STREAM));
    },
    'OutcomeUnknownError',
  ],
  ['excludes it in GOAWAY', (stream) => stream.session?.goaway(0, 1), 'applied'],
  ['includes it in GOAWAY', (stream) => stream.session?.destroy(), 'OutcomeUnknownError'],
  ['never responds', () => {}, 'OutcomeUnknownError'],
];

for (const [name, treat, expected] of SERVERS) {
  test(`a write whose server ${name}: ${expected}`, async (t) => {
    let writes = 0;
    const server = createServer().on('stream', (stream: ServerHttp2Stream) => {
      stream.on('error', () => {}).resume();
      (++writes === 2 ? treat : respond)(stream);
      if (writes === 2 && name === 'never responds') abort.abort();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const endpoints = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
    const client = new EtcdClient({ endpoints, healthCheckIntervalMs: 0 });
    const abort = new AbortController();
    t.after(() => {
      client.close();
      server.close();
    });
    await client.put('k', '1');
    const result = await client.kv.put('k', '2', {}, { signal: abort.signal }).then(
      () => 'applied',
      (error) => error.name,
    );
    assert.deepEqual([result, writes], [expected, expected === 'applied' ? 3 : 2]);
  });
}

test('a write that times out while it waits for a stream is not applied', async (t) => {
  const server = createServer({ settings: { maxConcurrentStreams: 0 } });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new EtcdClient({ endpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`] });
  t.after(() => {
    client.close();
    server.close();
  });
  await client.authenticate();
  await assert.rejects(client.kv.put('k', 'v', {}, { timeoutMs: 20 }), { name: 'NotAppliedError' });
});

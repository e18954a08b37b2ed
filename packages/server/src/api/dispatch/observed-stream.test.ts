import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { GrpcCode, systemClock } from '@quorate/base';
import { until } from '@quorate/base/testing';
import { LeaderRequest, services, WatchResponse } from '@quorate/proto';
import { connectGrpc, createServer, GrpcRouter, type ServerStream } from '@quorate/wire';
import { WebSocket } from 'ws';
import { createGateway } from '../gateway/gateway.ts';
import { createWebSockets } from '../gateway/websocket.ts';
import { registerV3 } from '../v3/register.ts';
import { call, FakeStream } from '../v3/testing/fake-calls.ts';
import { createMemoryMember, testWorld } from '../v3/testing/memory-member.ts';
import type { ObservedRequest, Outcome } from './completion.ts';
import { holdStream } from './observed-stream.ts';

const { Election, KV, Lease, Watch } = services;

/** Each record of a stream waits until the test writes it. */
async function auditedMember(t: TestContext) {
  const member = await createMemoryMember();
  t.after(() => member.stop());
  const records: { code: number; write(): void }[] = [];
  const complete = ({ code }: Outcome) => new Promise<void>((write) => records.push({ code, write }));
  const begin = ({ category }: ObservedRequest) => (category === 'read' ? complete : undefined);
  const carried: ServerStream[] = [];
  const carrier = () => (stream: ServerStream) => carried.push(stream);
  const serve = () => {
    const router = new GrpcRouter();
    return {
      router,
      v3: registerV3(router, member.api, { ...testWorld, requestObserver: { begin }, carrier }),
    };
  };
  return { records, carried, serve };
}

test('a stream stays one object over many snapshots, and its held output stays in order', async (t) => {
  const { records, carried, serve } = await auditedMember(t);
  const name = Buffer.from('election');
  let { router, v3 } = serve();
  const stream = new FakeStream(router, Election.Observe);
  for (let version = 1; version <= 5; version++) {
    const { header } = await call(router, KV.Put, { key: Buffer.from('election/1') });
    stream.writeRaw(LeaderRequest.encode({ name }));
    await until(() => stream.state === header?.revision);
    v3.close();
    assert.ok(carried.pop() === stream);
    ({ router, v3 } = serve());
    router.find(stream.path)?.stream?.(stream);
  }
  assert.deepEqual([records.length, stream.received.length], [5, 0]);
  for (const { write } of records.reverse()) write();
  assert.deepEqual(
    (await stream.take(5)).map(({ kv }) => kv?.version),
    [1, 2, 3, 4, 5],
  );
});

test('renewals continue on a stream that always has an unwritten record', async (t) => {
  const { records, serve } = await auditedMember(t);
  const stream = new FakeStream(serve().router, Lease.LeaseKeepAlive);
  for (let sent = 0; sent < 10; sent++) {
    stream.write({ ID: 1n });
    await nextTurn();
    records[sent - 1]?.write();
    await nextTurn();
    assert.ok(stream.received.length <= sent, 'a response overtook its record');
  }
  assert.ok(stream.received.length >= 8, `${stream.received.length} responses`);
});

test('a stream that is cancelled before its first response is recorded once', async (t) => {
  const { records, serve } = await auditedMember(t);
  const stream = new FakeStream(serve().router, KV.RangeStream);
  stream.write({ key: Buffer.from('k') });
  stream.cancel();
  await nextTurn();
  assert.deepEqual(
    records.map(({ code }) => code),
    [GrpcCode.Canceled],
  );
});

const numbered = (compactRevision: number) => WatchResponse.encode(WatchResponse.create({ compactRevision }));
const numbersIn = (json: string) =>
  Array.from(json.matchAll(/"compact_revision":"(\d)"/g), ([, digit]) => Number(digit));

const READERS: Record<string, (port: number) => Promise<number[]>> = {
  gRPC: (port) =>
    new Promise((resolve) => {
      const numbers: number[] = [];
      const stream = connectGrpc({ host: '127.0.0.1', port }).stream(Watch.Watch.path);
      stream.onMessage = (bytes) => numbers.push(WatchResponse.decode(bytes).compactRevision);
      stream.onEnd = () => resolve(numbers);
    }),
  'the gateway': async (port) =>
    numbersIn(await (await fetch(`http://127.0.0.1:${port}/v3/watch`, { method: 'POST' })).text()),
  WebSocket: (port) =>
    new Promise((resolve) => {
      const frames: unknown[] = [];
      new WebSocket(`ws://127.0.0.1:${port}/v3/watch`)
        .on('message', (frame) => frames.push(frame))
        .on('close', () => resolve(numbersIn(frames.join())));
    }),
};

for (const [frontEnd, read] of Object.entries(READERS)) {
  test(`held messages, packed or not, and the status keep their order over ${frontEnd}`, async (t) => {
    const { answers } = (await auditedMember(t)).serve().v3;
    const grpc = new GrpcRouter().stream(Watch.Watch.path, (stream) => {
      const packed = Buffer.concat(
        [2, 3].map(numbered).flatMap((one) => [Buffer.of(0, 0, 0, 0, one.length), one]),
      );
      holdStream(stream, nextTurn());
      stream.send(numbered(1));
      stream.sendPacked(packed, 2);
      packed.fill(0);
      stream.send(numbered(4));
      stream.end();
    });
    const http = createGateway(grpc, systemClock, answers, {
      maxRequestBytes: 1024,
      maxConcurrentStreams: 9,
    });
    const server = createServer({ grpc, http, upgrade: createWebSockets(http, 1024) });
    t.after(() => server.destroy());
    assert.deepEqual(await read((await server.listen({ host: '127.0.0.1', port: 0 })).port), [1, 2, 3, 4]);
  });
}

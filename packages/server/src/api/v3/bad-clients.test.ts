// Misbehaving clients request a lot and read little, cancel, disconnect or stop mid-request, next to a well-behaved
// one. That client must be served, and the server must end up holding nothing for any of them.
import assert from 'node:assert/strict';
import { type ClientHttp2Session, type ClientHttp2Stream, connect as connectHttp2 } from 'node:http2';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { seededRandom, systemClock } from '@quorate/base';
import {
  DeleteRangeRequest,
  LockRequest,
  PutRequest,
  RangeRequest,
  RangeResponse,
  RequestOp,
  services,
  TxnRequest,
  WatchCreateRequest,
  WatchRequest,
} from '@quorate/proto';
import { connectGrpc, createServer, GrpcRouter } from '@quorate/wire';
import { createGateway } from '../gateway/gateway.ts';
import { registerV3 } from './register.ts';
import { createMemoryMember, testWorld } from './testing/memory-member.ts';

const SESSIONS = 40;
const KEYS = 600;
const { KV, Lock, Watch } = services;
const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

const all = RangeRequest.create({ key: bytes('much/'), rangeEnd: bytes('much0') });
const range = (request: Partial<RangeRequest>): Uint8Array => RangeRequest.encode({ ...all, ...request });
const createRequest = WatchCreateRequest.create({ key: bytes('m'), rangeEnd: bytes('n'), startRevision: 1 });
const put = PutRequest.create({ key: bytes('m'), value: Buffer.alloc(100_000) });
const success = [RequestOp.create({ requestPut: put }), RequestOp.create({ requestRange: all })];
/** Their requests. The last one is sent only in part. */
const requests: readonly (readonly [path: string, message: Uint8Array])[] = [
  [KV.Range.path, range({})],
  [KV.Range.path, range({ sortTarget: 4, sortOrder: 2 })],
  [KV.RangeStream.path, range({})],
  [KV.Txn.path, TxnRequest.encode(TxnRequest.create({ success }))],
  [
    KV.DeleteRange.path,
    DeleteRangeRequest.encode(DeleteRangeRequest.create({ key: bytes('m'), prevKv: true })),
  ],
  [Watch.Watch.path, WatchRequest.encode(WatchRequest.create({ createRequest }))],
  [Lock.Lock.path, LockRequest.encode(LockRequest.create({ name: bytes('lock') }))],
  [KV.Put.path, PutRequest.encode(put)],
];

test('misbehaving clients do not block others and leak nothing', async () => {
  const member = await createMemoryMember();
  const write = member.api.kv.beginWrite();
  for (let i = 0; i < KEYS; i++) write.put(bytes(`much/${i}`), Buffer.alloc(5_000, i), 0n, false);
  write.end();
  const router = new GrpcRouter();
  const { answers, close } = registerV3(router, member.api, { ...testWorld, maxAnswersBytes: 15_000_000 });
  const gateway = createGateway(router, systemClock, answers, {
    maxRequestBytes: 1_000_000,
    maxConcurrentStreams: 1_000,
  });
  const server = createServer({
    grpc: router,
    http: gateway,
    limits: { maxUntakenAnswerBytes: 5_000_000, maxAllUntakenAnswerBytes: 8_000_000 },
  });
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const random = seededRandom(7);
  const draw = (count: number): number => random.nextUint32() % count;

  const ask = (session: ClientHttp2Session): ClientHttp2Stream => {
    const isJson = draw(5) === 0;
    const [path, message] = requests[draw(requests.length)] as (typeof requests)[number];
    const stream = session.request({
      ':method': 'POST',
      ':path': isJson ? '/v3/kv/range' : path,
      'content-type': isJson ? 'application/json' : 'application/grpc',
      ...(draw(3) === 0 ? { 'grpc-timeout': `${1 + draw(100)}m` } : {}),
    });
    stream.on('error', () => undefined);
    if (draw(2) === 0) stream.resume();
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    const key = Buffer.from('much/').toString('base64');
    if (isJson) stream.end(JSON.stringify({ key, range_end: Buffer.from('much0').toString('base64') }));
    else if (path === KV.Put.path) stream.write(Buffer.concat([prefix, message.subarray(0, 50_000)]));
    else stream.end(Buffer.concat([prefix, message]));
    return stream;
  };
  const misbehave = async (): Promise<void> => {
    const settings = { initialWindowSize: [0, 1_000, 65_535, 10_000_000][draw(4)] as number };
    const session = connectHttp2(`http://127.0.0.1:${port}`, { settings });
    session.on('error', () => undefined);
    const streams = Array.from({ length: 1 + draw(6) }, () => ask(session));
    await sleep(draw(200));
    for (const stream of streams) if (draw(2) === 0) stream.close(8);
    await sleep(draw(50));
    session.destroy();
  };
  let isOver = false;
  const channel = connectGrpc({ host: '127.0.0.1', port });
  const behave = async (): Promise<number> => {
    let served = 0;
    for (; !isOver || served === 0; served++) {
      const answer = await channel.unary(KV.Range.path, range({}), { timeoutMs: 20_000 });
      assert.equal(RangeResponse.decode(answer).kvs.length, KEYS);
    }
    return served;
  };
  const good = behave();
  for (let begun = 0; begun < SESSIONS; begun += 5) await Promise.all(Array.from({ length: 5 }, misbehave));
  isOver = true;
  assert.ok((await good) > 0);
  channel.close();
  const held = (): unknown => ({
    answers: answers.heldBytes,
    watchers: member.api.kv.watchHub.stats.watchers,
    connections: server.stats().connections,
    locks: member.api.kv.count(bytes('lock/'), bytes('lock0')) > 1,
  });
  const nothing = { answers: 0, watchers: 0, connections: 0, locks: false };
  for (let i = 0; i < 500 && JSON.stringify(held()) !== JSON.stringify(nothing); i++) await sleep(10);
  assert.deepEqual(held(), nothing);
  close();
  server.destroy();
  await member.stop();
});

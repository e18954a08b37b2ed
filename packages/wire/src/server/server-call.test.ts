// What hand-written clients rely on, because grpc-go does it. test/src/frames compares whole responses with Go etcd's.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { seededRandom } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { GrpcRouter } from '../grpc/router.ts';
import { Flag, FrameType, MIN_MAX_FRAME_BYTES } from '../h2/frame.ts';
import { HpackDecoder } from '../hpack/decoder.ts';
import type { HeaderField } from '../hpack/header-field.ts';
import { HALF_CLOSE_GRACE_MS } from '../limits.ts';
import { createServer } from '../server.ts';
import { frame, grpcHeaders, headerBlock, message, RawPeer, uint32 } from '../testing/raw-peer.ts';

const { data: DATA, headers: HEADERS, windowUpdate: WINDOW } = FrameType;
const random = seededRandom(1);
const contents = Array.from({ length: 300 }, (_, at) =>
  Buffer.alloc(random.nextBelow(at % 20 === 19 ? 200_000 : 3000), at),
);
const messages = contents.map((content) => message(content));

const router = new GrpcRouter()
  .unary('/t.T/Echo', (call, request) => call.reply(request))
  .stream('/t.T/Many', (stream) => {
    for (const content of contents.slice(0, 100)) stream.send(content);
    stream.sendPacked(Buffer.concat(messages.slice(100, 200)), 100);
    for (const content of contents.slice(200))
      stream.send([content.subarray(0, 1), content.subarray(1), Buffer.of()]);
    stream.end();
  });

async function connect(t: TestContext, clock = new FakeClock()): Promise<RawPeer> {
  const server = createServer({ grpc: router, clock });
  t.after(() => server.destroy());
  const peer = new RawPeer((await server.listen({ host: '127.0.0.1', port: 0 })).port).hello();
  peer.socket.setNoDelay().setTimeout(30_000, () => peer.destroy());
  return peer;
}

const open = (id: number, path: string, ...headers: [string, string][]): Buffer =>
  frame(HEADERS, Flag.endHeaders, id, grpcHeaders(path, headers));

async function payloadsOf(peer: RawPeer, stream: number): Promise<Buffer[]> {
  assert.ok(await peer.find(({ id, flags }) => id === stream && (flags & Flag.endStream) !== 0));
  return peer.frames.filter(({ id, type }) => id === stream && type === DATA).map(({ payload }) => payload);
}

function endsOf(parts: readonly Buffer[]): number[] {
  let end = 0;
  return parts.map(({ length }) => (end += length));
}

const largeWindows = [
  frame(FrameType.settings, 0, 0, Buffer.concat([Buffer.of(0, 4), uint32(1 << 30)])),
  frame(WINDOW, 0, 0, uint32(1 << 30)),
];

test('each message starts a frame and is split only at 16 KiB, and queued streams take turns', async (t) => {
  const peer = await connect(t);
  const ids = [1, 3, 5, 7];
  peer.send(...largeWindows, ...ids.map((id) => open(id, '/t.T/Many', ['user-agent', 'grpc-erlang/1'])));
  const expected = messages.flatMap((one) =>
    Array.from({ length: Math.ceil(one.length / MIN_MAX_FRAME_BYTES) }, (_, at) =>
      one.subarray(at * MIN_MAX_FRAME_BYTES, (at + 1) * MIN_MAX_FRAME_BYTES),
    ),
  );
  for (const id of ids) assert.deepEqual(endsOf(await payloadsOf(peer, id)), endsOf(expected));
  const middle = peer.frames.slice(peer.frames.length / 2).slice(0, 100);
  assert.deepEqual(new Set(middle.map(({ id }) => id)), new Set(ids));
});

test('each message starts a frame when flow control splits them', async (t) => {
  const peer = await connect(t);
  const credit = (id: number): Buffer => frame(WINDOW, 0, id, uint32(1 + random.nextBelow(40_000)));
  peer.socket.on('data', () => peer.send(credit(0), credit(1)));
  peer.send(open(1, '/t.T/Many'));
  const payloads = await payloadsOf(peer, 1);
  assert.ok(Buffer.concat(payloads).equals(Buffer.concat(messages)));
  const frameEnds = new Set(endsOf(payloads));
  assert.deepEqual(
    endsOf(messages).filter((end) => !frameEnds.has(end)),
    [],
  );
});

test('messages share frames only on the streams of a known library', async (t) => {
  const peer = await connect(t);
  peer.send(
    ...largeWindows,
    open(1, '/t.T/Many', ['user-agent', 'app grpc-go/1.83.2']),
    open(3, '/t.T/Many'),
  );
  assert.ok((await payloadsOf(peer, 1)).length < messages.length);
  assert.ok((await payloadsOf(peer, 3)).length > messages.length);
});

test('a unary request is served without END_STREAM, and is reset only if that does not follow', async (t) => {
  const clock = new FakeClock();
  const peer = await connect(t, clock);
  const request = message(Buffer.from('abc'));
  peer.send(open(1, '/t.T/Echo'), frame(DATA, 0, 1, request));
  peer.send(
    open(3, '/t.T/Echo'),
    frame(DATA, 0, 3, request.subarray(0, 6)),
    frame(DATA, 0, 3, request.subarray(6)),
  );
  peer.send(open(5, '/t.T/Echo', ['grpc-encoding', 'gzip']), frame(DATA, 0, 5, message(gzipSync('abc'), 1)));
  for (const id of [1, 3, 5]) assert.deepEqual(await payloadsOf(peer, id), [request]);
  peer.send(frame(DATA, Flag.endStream, 1), frame(FrameType.ping, 0, 0, Buffer.alloc(8)));
  await peer.find(({ type }) => type === FrameType.ping);
  clock.advance(HALF_CLOSE_GRACE_MS);
  assert.equal(await peer.resetCode(5), 0);
  assert.deepEqual(
    peer.frames.filter(({ type }) => type === FrameType.rstStream).map(({ id }) => id),
    [3, 5],
  );
});

test('cached headers repeat the content type of each request, and cached trailers have a message', async (t) => {
  const peer = await connect(t);
  const decoder = new HpackDecoder({ allowedBytes: 4096, maxListBytes: 65_536 });
  for (let call = 0; call < 9; call++) {
    const [id, type] = [2 * call + 1, call % 6 < 3 ? 'application/grpc' : 'application/grpc+proto'];
    const headers = { ':method': 'POST', ':scheme': 'http', ':path': '/t.T/Echo', 'content-type': type };
    peer.send(
      frame(HEADERS, Flag.endHeaders, id, headerBlock(Object.entries(headers))),
      frame(DATA, Flag.endStream, id, message(Buffer.of())),
    );
    await payloadsOf(peer, id);
    const fields: HeaderField[] = [];
    for (const { payload } of peer.frames.filter((one) => one.id === id && one.type === HEADERS))
      decoder.decode(payload, 0, payload.length, fields);
    assert.deepEqual(
      fields.map(({ name, value }) => `${name}=${value}`),
      [':status=200', `content-type=${type}`, 'grpc-status=0', 'grpc-message='],
    );
  }
});

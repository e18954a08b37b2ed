// One server connection whose socket the test can look into, and clients that read slowly, late or not at all.

import assert from 'node:assert/strict';
import { type AddressInfo, createServer as createNetServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { FakeClock, until } from '@quorate/base/testing';
import { GrpcRouter } from '../grpc/router.ts';
import { SharedBudget } from '../h2/shared-budget.ts';
import { DEFAULT_LIMITS, HEAD_WEIGHT, LINGER_TIMEOUT_MS, type WireLimits } from '../limits.ts';
import { frame, grpcHeaders, headerBlock, message, RawPeer, uint32 } from '../testing/raw-peer.ts';
import type { HttpHandler, HttpRequest, UnaryCall } from '../types.ts';
import { createContext } from './context.ts';
import { ServerConnection } from './server-connection.ts';

const DATA = 0;
const HEADERS = 1;
const RST_STREAM = 3;
const SETTINGS = 4;
const PING = 6;
const GOAWAY = 7;
const WINDOW = 8;
const END_STREAM = 1;
const END_HEADERS = 4;
const CANCEL = 8;
const ENHANCE_YOUR_CALM = 11;

/** Small enough to go to the socket at once instead of waiting in its stream. */
const ANSWER = Buffer.alloc(60_000, 7);

interface Pair {
  readonly connection: ServerConnection;
  /** The server's end. */
  readonly socket: Socket;
  readonly peer: RawPeer;
  readonly clock: FakeClock;
  /** Calls nobody answered yet, oldest first. */
  readonly calls: UnaryCall[];
}

async function connect(
  t: TestContext,
  overrides: Partial<WireLimits> = {},
  http: HttpHandler = () => undefined,
  budget = new SharedBudget(overrides.maxBufferedBytes ?? DEFAULT_LIMITS.maxBufferedBytes),
  answerBudget = new SharedBudget(DEFAULT_LIMITS.maxAllUntakenAnswerBytes),
): Promise<Pair> {
  const clock = new FakeClock();
  const calls: UnaryCall[] = [];
  const grpc = new GrpcRouter()
    .unary('/t.T/Ask', (call) => calls.push(call))
    .unary('/t.T/Get', (call) => call.reply(ANSWER))
    .stream('/t.T/Parts', (stream) => stream.send([ANSWER, ANSWER]))
    .stream('/t.T/Watch', (stream) => {
      while (stream.send(ANSWER));
    });
  const context = {
    ...createContext({ grpc, http, limits: overrides, clock }),
    budget,
    answerBudget,
  };
  const listener = createNetServer();
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const accepted = new Promise<Socket>((resolve) => listener.once('connection', resolve));
  const peer = new RawPeer((listener.address() as AddressInfo).port);
  const socket = await accepted;
  listener.close();
  const connection = new ServerConnection(socket, { context, onConnectionClosed: () => undefined }, 'all');
  socket.on('data', (chunk: Buffer) => connection.receive(chunk));
  socket.on('error', () => undefined);
  socket.on('close', () => connection.socketClosed(new Error('closed')));
  t.after(() => {
    peer.destroy();
    socket.destroy();
  });
  peer.hello();
  return { connection, socket, peer, clock, calls };
}

const windows = (bytes: number): Buffer =>
  Buffer.concat([
    frame(SETTINGS, 0, 0, Buffer.concat([Buffer.from([0, 4]), uint32(bytes)])),
    frame(WINDOW, 0, 0, uint32(bytes - 65_535)),
  ]);

const ask = (id: number, path = '/t.T/Ask'): Buffer =>
  Buffer.concat([
    frame(HEADERS, END_HEADERS, id, grpcHeaders(path)),
    frame(DATA, END_STREAM, id, message(Buffer.alloc(1))),
  ]);

/** Answers calls of a client that does not read until the server's socket holds so many bytes; how many there were. */
async function fillSocket({ socket, peer, calls }: Pair, bytes: number): Promise<number> {
  peer.send(windows(0x7000_0000));
  peer.socket.pause();
  let count = 0;
  while (socket.writableLength < bytes) {
    peer.send(ask(1 + 2 * count++));
    await until(() => calls.length > 0);
    calls.shift()?.reply(ANSWER);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return count;
}

/** Streams whose answer is complete, in that order. */
const answered = (peer: RawPeer): number[] =>
  peer.frames.filter((f) => f.type <= HEADERS && (f.flags & END_STREAM) !== 0).map((f) => f.id);

test('a deadline between two parts of a message resets the stream, and sends no trailers', async (t) => {
  const { peer, clock } = await connect(t);
  // The window has room for the message's prefix only.
  peer.send(frame(SETTINGS, 0, 0, Buffer.concat([Buffer.from([0, 4]), uint32(5)])));
  peer.send(frame(HEADERS, END_HEADERS, 1, grpcHeaders('/t.T/Parts', [['grpc-timeout', '1S']])));
  await peer.find(({ type }) => type === DATA);
  clock.advance(2000);
  assert.deepEqual([await peer.resetCode(1), answered(peer)], [CANCEL, []]);
});

test('a connection that ends delivers what it has written, however long the client takes', async (t) => {
  const pair = await connect(t);
  const { connection, peer, clock } = pair;
  const asked = await fillSocket(pair, 300_000);
  peer.send(frame(GOAWAY, 0, 0, Buffer.alloc(8)));
  await until(() => connection.closed);
  clock.advance(10 * LINGER_TIMEOUT_MS);
  peer.socket.resume();
  await peer.untilClosed();
  assert.equal(answered(peer).length, asked);
  assert.equal(peer.frames.at(-1)?.type, GOAWAY);
});

test('a connection that ends waits no longer for a client that takes nothing than any other', async (t) => {
  const pair = await connect(t);
  const { connection, socket, peer, clock } = pair;
  await fillSocket(pair, 300_000);
  peer.send(frame(GOAWAY, 0, 0, Buffer.alloc(8)));
  await until(() => connection.closed);
  clock.advance(DEFAULT_LIMITS.writeStallTimeoutMs + 1);
  assert.equal(socket.destroyed, true);
});

test('a client that is slow to read is not taken for silent while the server does not listen', async (t) => {
  const never = Number.MAX_SAFE_INTEGER;
  const pair = await connect(t, { keepaliveIntervalMs: 50_000, writeStallTimeoutMs: never });
  const { connection, socket, peer, clock, calls } = pair;
  const seconds = (count: number): void => {
    for (let i = 0; i < count; i++) {
      clock.advance(1_000);
      connection.sweep(clock.nowMs());
    }
  };
  const asked = await fillSocket(pair, 900_000);
  // The answers to these stop the reading in the middle of a frame.
  const more = Buffer.concat(Array.from({ length: 5 }, (_, i) => ask(2 * (asked + i) + 1)));
  peer.send(more.subarray(0, -3));
  await until(() => calls.length === 4);
  for (const call of calls.splice(0)) call.reply(ANSWER);
  await until(() => socket.isPaused());
  peer.send(more.subarray(-3));
  seconds(300);
  assert.equal(connection.closed || socket.destroyed, false);

  peer.socket.resume();
  await until(() => calls.length === 1);
  calls.shift()?.reply(ANSWER);
  await until(() => answered(peer).length === asked + 5);
  seconds(300);
  assert.equal(socket.destroyed, true, 'silence counts again');
});

test('requests that are whole but deferred count as held, too', async (t) => {
  const { connection, peer, calls } = await connect(t, {
    maxBufferedBytes: 100_000,
    maxUntakenAnswerBytes: 1000,
  });
  peer.send(ask(1, '/t.T/Get'), ask(3, '/t.T/Get'));
  const request = message(Buffer.alloc(10_000));
  const open = (id: number): void => {
    peer.send(frame(HEADERS, END_HEADERS, id, grpcHeaders('/t.T/Ask')), frame(DATA, 0, id, request));
  };
  for (const id of [5, 7, 9, 11, 13, 15]) open(id);
  const refused = await peer.find((f) => f.type === HEADERS && f.id > 3);
  assert.equal(refused?.id, 15);
  assert.equal(connection.bufferedBytes, 50_000);
  for (const id of [5, 7]) peer.send(frame(RST_STREAM, 0, id, uint32(8)));
  await until(() => connection.bufferedBytes === 30_000);
  // What follows a whole request neither fails nor repeats it.
  peer.send(frame(DATA, END_STREAM, 9), frame(DATA, END_STREAM, 11, request), windows(1_000_000));
  await until(() => connection.bufferedBytes === 0);
  assert.deepEqual(
    calls.map(({ cancelled }) => cancelled),
    [false, false, false],
  );
});

test('long heads of open requests count as held, too', async (t) => {
  const { connection, peer, calls } = await connect(t, { maxBufferedBytes: HEAD_WEIGHT * 1_000_000 });
  const fields = Array.from({ length: 1_000 }, () => ['x', ''] as const);
  const block = grpcHeaders('/t.T/Ask', fields);
  const count = 50;
  for (let i = 0; i < count; i++) {
    const id = 1 + 2 * i;
    peer.send(frame(HEADERS, END_HEADERS, id, block), frame(DATA, END_STREAM, id, message(Buffer.alloc(1))));
  }
  assert.equal(await peer.resetCode(2 * count - 1), ENHANCE_YOUR_CALM);
  assert.ok(calls.length >= 4 && calls.length <= 8, `${calls.length} requests are open`);
  for (const call of calls) call.reply(Buffer.alloc(1));
  await until(() => connection.bufferedBytes === 0);
});

test('one client may hold half of the memory for requests, and many together not all of it', async (t) => {
  const budget = new SharedBudget(800_000);
  const beginning = message(Buffer.alloc(20_000)).subarray(0, 10_000);
  const greedy: Pair[] = [];
  for (const mostBytes of [400_000, 200_000, 100_000]) {
    const pair = await connect(t, {}, undefined, budget);
    greedy.push(pair);
    for (let id = 1; id < 100; id += 2) {
      pair.peer.send(frame(HEADERS, END_HEADERS, id, grpcHeaders('/t.T/Ask')), frame(DATA, 0, id, beginning));
    }
    pair.peer.send(frame(PING, 0, 0, Buffer.alloc(8)));
    await pair.peer.find((f) => f.type === PING);
    const { bufferedBytes } = pair.connection;
    assert.ok(bufferedBytes <= mostBytes && bufferedBytes > mostBytes - 20_000, `${bufferedBytes} bytes`);
  }
  for (const { peer } of greedy) peer.destroy();
  await until(() => budget.shareBytes === 800_000);
});

test('a connection that was kept short because of others goes on when they have let go', async (t) => {
  const budget = new SharedBudget(100_000);
  const { connection, peer, clock, calls } = await connect(
    t,
    { connectionWindowBytes: 65_535 },
    undefined,
    budget,
  );
  const beginning = message(Buffer.alloc(30_000)).subarray(0, 15_000);
  peer.send(frame(HEADERS, END_HEADERS, 1, grpcHeaders('/t.T/Ask')), frame(DATA, 0, 1, beginning));
  await until(() => connection.bufferedBytes > 0);
  budget.hold(80_000);
  for (const id of [3, 5]) {
    const whole = frame(DATA, END_STREAM, id, message(Buffer.alloc(10_000)));
    peer.send(frame(HEADERS, END_HEADERS, id, grpcHeaders('/t.T/Ask')), whole);
  }
  await until(() => calls.length === 2);
  budget.release(80_000);
  assert.equal(
    peer.frames.some(({ type, id }) => type === WINDOW && id === 0),
    false,
  );
  connection.sweep(clock.nowMs());
  await until(() => peer.frames.some(({ type, id }) => type === WINDOW && id === 0));
});

test('a body that its handler never read is let go with the answer', async (t) => {
  const { connection, peer } = await connect(t, {}, (_request, response) =>
    setImmediate(() => response.end()),
  );
  const post = headerBlock([
    [':method', 'POST'],
    [':scheme', 'http'],
    [':path', '/'],
  ]);
  const body = Array.from({ length: 20 }, (_, i) =>
    frame(DATA, i === 19 ? END_STREAM : 0, 1, Buffer.alloc(16_000)),
  );
  await until(() => connection.bytesReceived > 0);
  // In one piece: the request is complete before its answer is.
  connection.receive(Buffer.concat([frame(HEADERS, END_HEADERS, 1, post), ...body]));
  assert.ok(connection.bufferedBytes > 0);
  await peer.find((f) => f.id === 1 && (f.flags & END_STREAM) !== 0);
  assert.equal(connection.bufferedBytes, 0);
});

test('a body that comes byte by byte takes no more memory than one that does not', async (t) => {
  let request: HttpRequest | undefined;
  const { connection, peer } = await connect(t, {}, (asked) => {
    request = asked;
  });
  const post = headerBlock([
    [':method', 'POST'],
    [':scheme', 'http'],
    [':path', '/'],
  ]);
  await until(() => connection.bytesReceived > 0);
  connection.receive(frame(HEADERS, END_HEADERS, 1, post));
  const bytes = Array.from({ length: 5_000 }, (_, i) => frame(DATA, 0, 1, Buffer.alloc(1, i)));
  for (let i = 0; i < 4; i++) {
    connection.receive(Buffer.concat(bytes));
    await new Promise((resolve) => setImmediate(resolve));
  }
  const chunks: Buffer[] = [];
  request?.on('data', (chunk) => chunks.push(chunk));
  let ended = false;
  request?.on('end', () => {
    ended = true;
  });
  peer.send(frame(DATA, END_STREAM, 1));
  await until(() => ended);
  const expected = Buffer.from(Array.from({ length: 20_000 }, (_, i) => (i % 5_000) % 256));
  assert.equal(Buffer.compare(Buffer.concat(chunks), expected), 0);
  assert.ok(chunks.length < 100, `${chunks.length} buffers`);
  assert.equal(connection.bufferedBytes, 0);
});

/** A client with closed windows, which asks 50 times for what it cannot take. */
async function askWithoutTaking(pair: Pair, request: (id: number) => Buffer): Promise<number[]> {
  const { connection, peer } = pair;
  const ids = Array.from({ length: 50 }, (_, i) => 2 * i + 1);
  peer.send(frame(SETTINGS, 0, 0, Buffer.concat([Buffer.from([0, 4]), uint32(0)])));
  peer.send(...ids.map(request));
  await until(() => connection.streams.size === ids.length);
  return ids;
}

const requests = {
  gRPC: (id: number) => ask(id, '/t.T/Get'),
  HTTP: (id: number) =>
    frame(
      HEADERS,
      END_HEADERS | END_STREAM,
      id,
      headerBlock([
        [':method', 'GET'],
        [':scheme', 'http'],
        [':path', '/'],
      ]),
    ),
};

for (const [kind, request] of Object.entries(requests)) {
  test(`${kind}: who takes no answers waits with further requests, and gets all answers in the end`, async (t) => {
    const limits = { maxUntakenAnswerBytes: 300_000 };
    const pair = await connect(t, limits, (_request, response) => response.end(ANSWER));
    const { connection, peer } = pair;
    const ids = await askWithoutTaking(pair, request);
    await sleep(20);
    assert.ok(connection.sender.answerBytes < 400_000, `${connection.sender.answerBytes} bytes`);
    // One that is given up while it waits is not served any more.
    const last = ids.pop() as number;
    peer.send(frame(RST_STREAM, 0, last, uint32(8)));
    await until(() => !connection.streams.has(last));
    peer.send(windows(0x7000_0000));
    await until(() => answered(peer).length === ids.length);
    assert.deepEqual(
      answered(peer).sort((a, b) => a - b),
      ids,
    );
    assert.equal(connection.sender.answerBytes, 0);
    assert.equal(connection.bufferedBytes, 0);
  });
}

test('a client with too many unread responses is disconnected, unless it is reading slowly', async (t) => {
  const pair = await connect(t, { maxUntakenAnswerBytes: 300_000 });
  const { connection, peer, clock } = pair;
  await askWithoutTaking(pair, requests.gRPC);
  const almostMs = DEFAULT_LIMITS.writeStallTimeoutMs - 1;
  for (let i = 0; i < 5; i++) {
    connection.sweep(clock.nowMs());
    const taken = connection.sender.answerBytesTaken;
    peer.send(frame(WINDOW, 0, 1, uint32(1)));
    await until(() => connection.sender.answerBytesTaken > taken);
    clock.advance(almostMs);
  }
  connection.sweep(clock.nowMs());
  assert.equal(connection.closed, false);
  clock.advance(almostMs + 2);
  connection.sweep(clock.nowMs());
  assert.equal(await peer.goAwayCode(), ENHANCE_YOUR_CALM);
  assert.equal(connection.sender.answerBytes, 0);
});

test('HTTP: who takes nothing of one long answer is cut, too, since its writer holds the rest', async (t) => {
  let closed = 0;
  const { connection, peer, clock } = await connect(t, {}, (_request, response) => {
    response.on('close', () => closed++);
    response.on('drain', () => response.end());
    while (response.write(ANSWER));
  });
  peer.send(frame(SETTINGS, 0, 0, Buffer.concat([Buffer.from([0, 4]), uint32(0)])));
  for (const taken of [true, false]) {
    peer.send(requests.HTTP(taken ? 1 : 3));
    await until(() => connection.streams.size === 1 && connection.sender.answerBytes > 0);
    connection.sweep(clock.nowMs());
    if (taken) {
      peer.send(windows(1_000_000));
      await until(() => closed === 1);
      peer.send(frame(SETTINGS, 0, 0, Buffer.concat([Buffer.from([0, 4]), uint32(0)])));
    }
    clock.advance(DEFAULT_LIMITS.writeStallTimeoutMs + 1);
    connection.sweep(clock.nowMs());
    assert.equal(connection.closed, !taken);
  }
  await until(() => closed === 2);
});

test('many clients that take no answers leave room for those of others, and are cut', async (t) => {
  const budget = new SharedBudget(4_000_000);
  const idle: Pair[] = [];
  for (const mostBytes of [2_000_000, 1_000_000, 500_000]) {
    const pair = await connect(t, {}, undefined, undefined, budget);
    idle.push(pair);
    await askWithoutTaking(pair, requests.gRPC);
    await sleep(20);
    const { answerBytes } = pair.connection.sender;
    assert.ok(answerBytes > mostBytes - 100_000 && answerBytes < mostBytes + 100_000, `${answerBytes} bytes`);
  }
  // Whoever has little before it is served nevertheless.
  budget.hold(1_000_000);
  const { connection, peer } = await connect(t, {}, undefined, undefined, budget);
  peer.send(ask(1, '/t.T/Get'), ask(3, '/t.T/Get'));
  await until(() => connection.streams.size === 1 && connection.sender.answerBytes > 0);
  budget.release(1_000_000);
  for (const { connection: other, clock } of idle) {
    other.sweep(clock.nowMs());
    clock.advance(DEFAULT_LIMITS.writeStallTimeoutMs + 1);
    other.sweep(clock.nowMs());
  }
  assert.equal(idle[0]?.connection.closed, true);
  assert.ok(budget.shareBytes > 2_000_000, 'there is room again');
});

test('requests that wait because of what others have left go on when those have taken it', async (t) => {
  const budget = new SharedBudget(2_000_000);
  const { connection, peer, clock, calls } = await connect(t, {}, undefined, undefined, budget);
  peer.send(frame(SETTINGS, 0, 0, Buffer.concat([Buffer.from([0, 4]), uint32(0)])));
  peer.send(...[1, 3, 5, 7, 9].map((id) => ask(id, '/t.T/Get')));
  await until(() => connection.sender.answerBytes >= 300_000);
  budget.hold(1_500_000);
  peer.send(ask(11));
  await until(() => connection.bufferedBytes > 0);
  budget.release(1_500_000);
  connection.sweep(clock.nowMs());
  await until(() => calls.length === 1);
});

test('streams that nobody reads hold up no other requests', async (t) => {
  const { connection, peer, calls } = await connect(t, { maxUntakenAnswerBytes: 300_000 });
  for (const id of [1, 3, 5, 7]) peer.send(frame(HEADERS, END_HEADERS, id, grpcHeaders('/t.T/Watch')));
  peer.send(ask(9));
  await until(() => calls.length === 1);
  assert.equal(connection.streams.size, 5);
});

test('a SETTINGS frame may name the window thousands of times: streams do not hear of each', async (t) => {
  const { connection, peer, calls } = await connect(t);
  peer.send(ask(1), ask(3));
  await until(() => calls.length === 2);
  const visits = t.mock.method(connection.streams, 'values');
  const values = Array.from({ length: 2_001 }, (_, i) =>
    Buffer.concat([Buffer.from([0, 4]), uint32(i % 2 === 0 ? 20 : 10)]),
  );
  connection.receive(frame(SETTINGS, 0, 0, Buffer.concat(values)));
  assert.ok(visits.mock.callCount() <= 2, `${visits.mock.callCount()} visits`);
  for (const call of calls) call.reply(ANSWER);
  const sent = (): number[] =>
    peer.frames.filter(({ type }) => type === DATA).map(({ payload }) => payload.length);
  await until(() => sent().length === 2);
  assert.deepEqual(sent(), [20, 20]);
});

test('with many streams, the window may change less often, but as often as a client needs that measures the bandwidth', async (t) => {
  const { connection, peer, calls } = await connect(t, { controlBurst: 70, controlsPerSecond: 1 });
  const change = (bytes: number): Buffer =>
    frame(SETTINGS, 0, 0, Buffer.concat([Buffer.from([0, 4]), uint32(bytes)]));
  peer.send(...Array.from({ length: 640 }, (_, i) => ask(1 + 2 * i)));
  await until(() => calls.length === 640);
  // From 64 KiB to 16 MiB, as grpc-go does it at the slowest.
  for (let bytes = 65_535; bytes < 16 * 1024 * 1024; bytes = Math.ceil(bytes * 1.33))
    connection.receive(change(bytes));
  assert.equal(connection.closed, false);
  for (let i = 0; i < 20; i++) connection.receive(change(i % 2));
  assert.equal(await peer.goAwayCode(), ENHANCE_YOUR_CALM);
});

test('a connection with a quiet stream is pinged, and stays open if its client does not respond', async (t) => {
  const { connection, socket, peer, clock, calls } = await connect(t);
  peer.send(ask(1));
  await until(() => calls.length === 1);
  for (let second = 0; second < 130; second++) {
    clock.advance(1_000);
    connection.sweep(clock.nowMs());
    await new Promise((resolve) => setImmediate(resolve));
  }
  await until(() => peer.frames.filter(({ type }) => type === PING).length >= 5);
  assert.equal(connection.closed || socket.destroyed, false);
});

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { FakeClock, until } from '@quorate/base/testing';
import { deliveredBytes, writeProgress } from '@quorate/host';
import { dialHttp1, fetchHttp1, Http1Pool, setStallTimeout } from '@quorate/wire';

/** A server that reads nothing by itself. */
async function listen(t: TestContext) {
  const sockets: Socket[] = [];
  const server = createServer({ pauseOnConnect: true }, (socket) => sockets.push(socket));
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { sockets, target: { host: '127.0.0.1', port: (server.address() as AddressInfo).port } };
}

test('bytes in the send buffer count once the peer has them', async (t) => {
  const { sockets, target } = await listen(t);
  const bytes = Buffer.alloc(32 * 1024 * 1024);
  const socket = connect(target);
  socket.write(bytes);
  await until(
    () =>
      sockets.length > 0 && (process.platform !== 'linux' || deliveredBytes(socket) < writeProgress(socket)),
  );
  sockets[0]?.resume();
  await until(() => deliveredBytes(socket) === bytes.length);
  socket.destroy();
});

test('the timeout of a request is extended while a large body makes progress', async (t) => {
  const { target } = await listen(t);
  const pool = new Http1Pool({
    authority: 'h',
    dial: (onread) => dialHttp1(target, undefined, onread),
    maxIdle: 0,
    idleTimeoutMs: 1,
  });
  for (const [bytes, expectedPolls] of [
    [100, 0],
    [100_000, 4],
  ] as const) {
    let polls = 0;
    const options = {
      timeoutMs: 1,
      timeoutMessage: 'stalled',
      maxBytes: 0,
      progress: () => Math.min(++polls, 3),
    };
    await assert.rejects(
      fetchHttp1(pool, { method: 'POST', path: '/', body: Buffer.alloc(bytes) }, options),
      /stalled/,
    );
    assert.equal(polls, expectedPolls);
  }
});

test('a stall timeout runs from the last progress', () => {
  const clock = new FakeClock();
  const endMs = clock.nowMs() + 500;
  const stalls: number[] = [];
  setStallTimeout(
    clock,
    100,
    () => Math.min(clock.nowMs(), endMs),
    () => stalls.push(clock.nowMs()),
  );
  clock.advance(1000);
  assert.deepEqual(stalls, [endMs + 100]);
});

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FakeClock, until } from '@quorate/base/testing';
import { connectGrpc } from './client.ts';
import { Flag, FrameType } from './h2/frame.ts';
import { setPausableTimeout } from './pausable-timeout.ts';
import { frame } from './testing/raw-peer.ts';

/** @param pauseMs how long the process stands still during each step */
function expiryOf(timeoutMs: number, pauseMs: (step: number) => number): number {
  const clock = new FakeClock({ startMs: 0 });
  let expiredMs: number | undefined;
  setPausableTimeout(clock, timeoutMs, () => {
    expiredMs = clock.nowMs();
  });
  for (let step = 1; expiredMs === undefined; step++) {
    clock.skip(pauseMs(step));
    assert.ok(clock.step(Number.POSITIVE_INFINITY) && step < 1000);
  }
  return expiredMs;
}

test('without a pause, a timeout expires on time', () => {
  for (const timeoutMs of [0, 1, 100, 1500, 20_000])
    assert.equal(
      expiryOf(timeoutMs, () => 0),
      timeoutMs,
    );
});

test('a pause uses up one step of a timeout', () => {
  assert.equal(
    expiryOf(5000, (step) => (step === 1 ? 60_000 : 0)),
    64_750,
  );
});

test('a pause in the last step leaves time to read the response', () => {
  assert.equal(
    expiryOf(5000, (step) => (step === 20 ? 60_000 : 0)),
    65_000,
  );
});

test('a timeout expires although every step is paused', () => {
  assert.equal(
    expiryOf(5000, () => 1000),
    21_000,
  );
});

test('the response to a keepalive ping counts although the client was paused before it read it', async (t) => {
  const clock = new FakeClock();
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const limits = { keepaliveIntervalMs: 10_000, keepaliveTimeoutMs: 6000 };
  const channel = connectGrpc({ host: '127.0.0.1', port }, { clock, limits });
  const [socket] = (await once(server, 'connection')) as [Socket];
  t.after(() => [socket.destroy(), server.close(), channel.close({ force: true })]);
  let received = '';
  socket
    .setNoDelay()
    .setEncoding('hex')
    .on('data', (text) => (received += text));
  socket.write(frame(FrameType.settings, 0, 0));
  await channel.ready();
  channel.stream('/test/Open');
  await clock.advanceTo(clock.nowMs() + 13_000, nextTurn);
  await until(() => received.includes('000008060000000000'));
  await nextTurn();
  socket.write(frame(FrameType.ping, Flag.ack, 0, Buffer.alloc(8)));
  clock.skip(60_000);
  clock.advance(0);
  await nextTurn();
  assert.equal(channel.state, 'ready');
});

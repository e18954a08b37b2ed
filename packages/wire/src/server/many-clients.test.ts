// Clients that come all at once.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer as createTcpServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { promisify } from 'node:util';
import { schedulerOf, systemClock, TURN_BUDGET_MS, TurnBudget } from '@quorate/base';
import { until } from '@quorate/base/testing';
import { MAX_EARLY_HANDSHAKES } from '../limits.ts';
import { createServer } from '../server.ts';
import { TEST_CERTIFICATE, TEST_KEY } from '../testing/test-certificate.ts';
import { PacedWork } from './paced-work.ts';

test('TLS clients that come together and leave again, in order or not, before their handshakes have begun are forgotten', async () => {
  const decoy = createTcpServer();
  decoy.listen(0, '127.0.0.1');
  await once(decoy, 'listening');
  const { port: decoyPort } = decoy.address() as AddressInfo;
  const client = connectTls({ port: decoyPort, host: '127.0.0.1' });
  client.on('error', () => undefined);
  const [taken] = (await once(decoy, 'connection')) as [Socket];
  const [hello] = (await once(taken, 'data')) as [Buffer];
  client.destroy();
  decoy.close();

  const secure = createServer({ tls: { cert: TEST_CERTIFICATE, key: TEST_KEY } });
  const { port: securePort } = await secure.listen({ host: '127.0.0.1', port: 0 });
  const peers = Array.from({ length: 60 }, () => connect({ port: securePort, host: '127.0.0.1' }));
  await Promise.all(peers.map((peer) => once(peer, 'connect')));
  for (const [i, peer] of peers.entries()) {
    peer.on('error', () => undefined);
    peer.write(hello);
    if (i % 3 === 0) peer.end();
    else if (i % 3 === 1) peer.resetAndDestroy();
  }
  while (secure.stats().connections > 20) await new Promise((resolve) => setImmediate(resolve));
  // Those that are left have their handshakes.
  await Promise.all(peers.filter((_, i) => i % 3 === 2).map((peer) => once(peer, 'data')));
  secure.destroy();
});

test('thousands of connections may wait to be accepted, as in Go: the kernel drops others, which try again a second later', async (t) => {
  const server = createServer({});
  t.after(() => server.destroy());
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  let sockets: string;
  try {
    sockets = (await promisify(execFile)('ss', ['-ltnH', `sport = :${port}`])).stdout;
  } catch {
    t.skip('no ss here');
    return;
  }
  const [, , backlog] = sockets.trim().split(/\s+/);
  const allowed = Number(readFileSync('/proc/sys/net/core/somaxconn', 'latin1'));
  assert.equal(Number(backlog), Math.min(allowed, 4096));
});

test('a backlog of connections is accepted between slices of other work, not one for each slice', async (t) => {
  const server = createServer({});
  t.after(() => server.destroy());
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  // Only the sliced work takes time. A minute refills the credit that earlier tests have spent.
  let nowMs = systemClock.nowMs() + 60_000;
  t.mock.method(systemClock, 'nowMs', () => nowMs);
  let slices = 0;
  let isDone = false;
  // The loop must end with the test, or it would keep the process alive.
  t.after(() => {
    isDone = true;
  });
  const next = () => {
    slices++;
    nowMs += TURN_BUDGET_MS;
    isDone ||= server.stats().connections === 100;
    return { done: isDone, value: undefined };
  };
  for (let n = 0; n < 100; n++) connect({ port, host: '127.0.0.1' }).on('error', () => undefined);
  new TurnBudget(systemClock).run({ next });
  await until(() => isDone);
  assert.ok(slices < 20, `${slices} slices`);
});

test('other work does not pause for connections whose handshakes would only wait', async (t) => {
  const server = createServer({ tls: { cert: TEST_CERTIFICATE, key: TEST_KEY } });
  t.after(() => server.destroy());
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const accepted = t.mock.method(schedulerOf(systemClock).pacer, 'accepted');
  const queued = t.mock.method(PacedWork.prototype, 'add');
  t.mock.method(TurnBudget.prototype, 'admits', () => false);
  for (const total of [MAX_EARLY_HANDSHAKES, MAX_EARLY_HANDSHAKES + 5]) {
    for (let n = queued.mock.callCount(); n < total; n++)
      connect({ port, host: '127.0.0.1' })
        .on('error', () => undefined)
        .write('hello');
    await until(() => queued.mock.callCount() === total);
    assert.equal(accepted.mock.callCount(), MAX_EARLY_HANDSHAKES);
  }
});

test('a handshake that the server cuts by stopping is not blamed on the client', async () => {
  for (const stop of ['close', 'destroy'] as const) {
    const errors: string[] = [];
    const tls = { cert: TEST_CERTIFICATE, key: TEST_KEY };
    const server = createServer({ tls, onConnectionError: (error) => errors.push(error.message) });
    const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
    // The relay withholds the server's reply, so the handshake stays open.
    const upstream = connect(port, '127.0.0.1').on('error', () => undefined);
    const relay = createTcpServer((socket) => socket.on('error', () => undefined).pipe(upstream));
    await once(relay.listen(0, '127.0.0.1'), 'listening');
    const client = connectTls({ port: (relay.address() as AddressInfo).port, host: '127.0.0.1' });
    await once(upstream, 'data');
    const cut = new Promise((resolve) => upstream.once('close', resolve));
    await Promise.all([stop === 'close' ? server.closeGracefully(0) : server.destroy(), cut]);
    client.destroy();
    await new Promise((resolve) => relay.close(resolve));
    assert.deepEqual(errors, []);
  }
});

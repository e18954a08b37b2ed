import assert from 'node:assert/strict';
import { Server, Socket } from 'node:net';
import { test } from 'node:test';
import { until } from '@quorate/base/testing';
import type { AcceptedSockets } from './accepted-sockets.ts';
import type { Connections } from './connections.ts';
import { ProtocolDetector } from './protocol-detector.ts';

test("a peer's TLS handshake does not wait for the handshakes of the clients", async () => {
  const sockets = { accept: () => true, awaitPeer() {}, peerKnown() {} } as unknown as AcceptedSockets;
  const order: string[] = [];
  for (const [name, count] of Object.entries({ client: 10, peer: 1 })) {
    const detector = new ProtocolDetector(sockets, {} as Connections);
    const secure = new Server(() => {
      order.push(name);
      // Longer than the budget of a turn.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    });
    for (let dialed = 0; dialed < count; dialed++) {
      const socket = new Socket();
      detector.acceptSecure(socket, 'all', secure, false);
      socket.emit('data', Buffer.of(22));
    }
  }
  await until(() => order.length === 11, 60_000);
  assert.ok(order.indexOf('peer') < 5, order.join());
});

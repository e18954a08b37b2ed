import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { MessageType, newMessage } from '@quorate/raft';
import { silentLogger } from '../../contracts/logger.ts';
import type { PeerReceiver } from '../../contracts/transport.ts';
import { PeerHttpClient } from '../http/client.ts';
import { SNAPSHOT_ANSWER_TIMEOUT_MS, SNAPSHOT_STORED_PER_MS } from '../limits.ts';
import { Peer } from '../peer.ts';
import { SnapshotSender } from './sender.ts';

const shared = {
  identity: { id: 1n, clusterId: 3n, serverVersion: '3.7.0', peerURLs: [] },
  client: new PeerHttpClient(),
  clock: systemClock,
  logger: silentLogger,
};

function peerAt(url: string): Peer {
  const hooks = {} as ConstructorParameters<typeof Peer>[0]['hooks'];
  return new Peer({ ...shared, id: 2n, peerURLs: [url], hooks });
}

test('the response timeout grows with the snapshot size', async (t) => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const posts: ServerResponse[] = [];
  server.on('request', async (request: IncomingMessage, response: ServerResponse) => {
    for await (const _ of request);
    if (request.method !== 'POST') response.writeHead(405).end();
    else if (posts.push(response) > 0) server.emit('stored');
  });
  t.mock.timers.enable({ apis: ['setTimeout'] });

  const outcomes: boolean[] = [];
  const peer = peerAt(url);
  const sizeBytes = 2 ** 30;
  const confState = {
    voters: [1n, 2n],
    learners: [],
    votersOutgoing: [],
    learnersNext: [],
    autoLeave: false,
  };
  const sender = new SnapshotSender({
    ...shared,
    receiver: {
      reportUnreachable() {},
      reportSnapshot: (_id: bigint, succeeded: boolean) => {
        outcomes.push(succeeded);
        server.emit('told');
      },
    } as unknown as PeerReceiver,
    openState: async () => ({
      snapshot: { data: new Uint8Array(), metadata: { confState, index: 9, term: 3 } },
      isPages: false,
      store: { sizeBytes, read: async () => new Uint8Array(), close() {} },
    }),
  });
  const enoughMs = SNAPSHOT_ANSWER_TIMEOUT_MS + sizeBytes / SNAPSHOT_STORED_PER_MS;
  for (const answers of [true, false]) {
    const stored = once(server, 'stored');
    const told = once(server, 'told');
    sender.send(peer, newMessage(MessageType.MsgSnap, 2n));
    await stored;
    t.mock.timers.tick(enoughMs - 1);
    if (answers) posts.pop()?.writeHead(204).end();
    else t.mock.timers.tick(1);
    await told;
  }
  assert.deepEqual(outcomes, [true, false]);
});

test('a snapshot that was being opened when the member stopped is not sent', async (t) => {
  const server = createServer((_request, response) => response.writeHead(405).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const peer = peerAt(url);
  let isRead = false;
  const read = async (): Promise<Uint8Array> => {
    isRead = true;
    return new Uint8Array();
  };
  await new Promise<void>((close) => {
    const confState = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
    const sender = new SnapshotSender({
      ...shared,
      receiver: {} as PeerReceiver,
      openState: async () => {
        sender.stop();
        return {
          snapshot: { data: new Uint8Array(), metadata: { confState, index: 9, term: 3 } },
          isPages: false,
          store: { sizeBytes: 0, read, close },
        };
      },
    });
    sender.send(peer, newMessage(MessageType.MsgSnap, 2n));
  });
  assert.ok(!isRead);
});

test('a transfer that keeps failing is retried after growing pauses', async () => {
  const pausesMs: number[] = [];
  let reported = (): void => {};
  const sender = new SnapshotSender({
    ...shared,
    clock: {
      ...systemClock,
      setTimer: (delayMs: number, fire: () => void) => {
        pausesMs.push(delayMs);
        setImmediate(fire);
        return { cancel() {} };
      },
    },
    client: { fetch: () => Promise.resolve({ status: 405 }) } as unknown as PeerHttpClient,
    receiver: { reportUnreachable() {}, reportSnapshot: () => reported() } as unknown as PeerReceiver,
    openState: () => Promise.reject(new Error('no space left on device')),
  });
  const peer = peerAt('http://127.0.0.1:31999');
  for (let attempt = 0; attempt < 11; attempt++) {
    await new Promise<void>((resolve) => {
      reported = resolve;
      sender.send(peer, newMessage(MessageType.MsgSnap, 2n));
    });
  }
  assert.deepEqual(pausesMs, [500, 1000, 2000, 4000, 8000, 16_000, 30_000, 30_000]);
});

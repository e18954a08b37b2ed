import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { type Clock, systemClock } from '@quorate/base';
import { RaftMessage } from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import { silentLogger } from '../contracts/logger.ts';
import { PeerHttpClient } from './http/client.ts';
import { STREAM_TIMEOUT_MS } from './limits.ts';
import { Peer, type PeerHooks } from './peer.ts';
import type { Outgoing } from './raft/stream-writer.ts';

test('an idle stream uses the configured timeout, because peers with a longer one send fewer heartbeats', async (t) => {
  const server = createServer((_request, response) => response.flushHeaders());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new PeerHttpClient();
  t.after(() => {
    client.close();
    server.close().closeAllConnections();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  let nowMs = 0;
  const clock: Clock = { ...systemClock, nowMs: () => nowMs };
  const logger = { ...silentLogger };
  const identity = { id: 1n, clusterId: 3n, serverVersion: '3.7.0', peerURLs: [] };
  const timeouts = { readMs: 3 * STREAM_TIMEOUT_MS, writeMs: 0 };
  let streams = 0;
  const established = new Promise<void>((resolve) => {
    logger.info = (message) => {
      if (message.startsWith('established') && ++streams === 2) resolve();
    };
  });
  const shared = { identity, client, clock, logger, hooks: {} as PeerHooks, timeouts };
  const peer = new Peer({ ...shared, id: 2n, peerURLs: [url] });
  t.after(() => peer.stop());
  peer.start();
  await established;
  for (const [afterMs, failures] of [
    [timeouts.readMs - 1, 0],
    [1, 2],
  ] as const) {
    nowMs += afterMs;
    peer.sweep(nowMs);
    await new Promise<void>((resolve) => clock.defer(resolve));
    assert.equal(peer.counters.receiveFailures, failures);
  }
});

test('a late POST failure does not deactivate a peer whose streams are up', async (t) => {
  let asked: () => void = () => {};
  const isAsked = new Promise<void>((resolve) => {
    asked = resolve;
  });
  const answers: ServerResponse[] = [];
  const server = createServer((request, response) => {
    if (request.method !== 'POST') return;
    answers.push(response);
    asked();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new PeerHttpClient();
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  let failed: () => void = () => {};
  const hasFailed = new Promise<void>((resolve) => {
    failed = resolve;
  });
  const hooks = { unreachable: () => failed(), reachable: () => {} } as unknown as PeerHooks;
  const identity = { id: 1n, clusterId: 3n, serverVersion: '3.7.0', peerURLs: [] };
  const peer = new Peer({
    ...{ id: 2n, peerURLs: [url], identity, client, clock: systemClock, logger: silentLogger, hooks },
  });
  t.after(() => {
    peer.stop();
    client.close();
    server.close().closeAllConnections();
  });
  peer.send(RaftMessage.create({ type: MessageType.MsgHeartbeat, from: 1n, to: 2n }));
  await isAsked;
  peer.attach('message', { response: new EventEmitter(), destroy: () => {} } as unknown as Outgoing);
  for (const answer of answers) answer.destroy();
  await hasFailed;
  assert.notEqual(peer.status.activeSinceMs, undefined);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GrpcCode } from '@quorate/base';
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '@quorate/proto';
import { MAX_PENDING_KEEPALIVES } from '../limits.ts';
import { type FakeStream, fakeStream } from '../testing/fake-stream.ts';
import { LeaseHub } from './lease-hub.ts';

/** A hub with one client for each ID, which has asked to renew that lease. */
function setUp(ids: readonly bigint[]): { hub: LeaseHub; sent: bigint[]; clients: FakeStream[] } {
  const sent: bigint[] = [];
  const hub = new LeaseHub({
    send: (message) => sent.push(LeaseKeepAliveRequest.decode(message).ID),
    close: () => {},
  });
  const clients = ids.map((ID) => {
    const client = fakeStream();
    hub.accept(client);
    client.onMessage?.(LeaseKeepAliveRequest.encode({ ID }));
    return client;
  });
  return { hub, sent, clients };
}

const RENEWED = LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ ID: 1n, TTL: 5 }));

test('requests that arrive during a renewal share the next one', () => {
  const { hub, sent, clients } = setUp([1n, 1n, 1n, 1n]);
  hub.onMessage(RENEWED);
  assert.deepEqual(
    clients.map((client) => client.sent.length),
    [1, 0, 0, 0],
  );
  hub.onMessage(RENEWED);
  assert.deepEqual(
    clients.map((client) => client.sent.length),
    [1, 1, 1, 1],
  );
  assert.deepEqual(sent, [1n, 1n]);
});

test('a denied renewal ends only the streams that asked for it', () => {
  const { hub, sent, clients } = setUp([2n, 1n]);
  hub.onError(GrpcCode.PermissionDenied, 'denied');
  hub.onOpen();
  assert.deepEqual(
    clients.map(({ endCode }) => endCode),
    [GrpcCode.PermissionDenied, undefined],
  );
  assert.deepEqual(sent, [2n, 1n, 1n]);
});

test('a client with too many pending requests is paused', () => {
  const { hub, clients } = setUp([1n]);
  for (let i = 1; i < MAX_PENDING_KEEPALIVES; i++)
    clients[0]?.onMessage?.(LeaseKeepAliveRequest.encode({ ID: 1n }));
  assert.equal(clients[0]?.paused, true);
  hub.onMessage(RENEWED);
  assert.equal(clients[0]?.paused, false);
});

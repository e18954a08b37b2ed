// A 403 concerns the removed member that sent a message, not a member that forwards one.
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { hex64, systemClock } from '@quorate/base';
import { RaftMessage } from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import { silentLogger } from '../../contracts/logger.ts';
import type { PeerHttpClient } from '../http/client.ts';
import { type Identity, requestHeaders } from '../http/headers.ts';
import { UrlPicker } from '../http/url-picker.ts';
import { PeerPort, type PeerPortParts } from '../peer-port.ts';
import { Pipeline } from './pipeline.ts';

const [LEADER, FOLLOWER, REMOVED] = [1n, 2n, 3n];
const identity = (id: bigint): Identity => ({ id, clusterId: 9n, serverVersion: '3.7.0', peerURLs: [] });
const proposal = (from: bigint) => RaftMessage.create({ type: MessageType.MsgProp, from, to: LEADER });

/** The leader's status code for a message that `sender` posts, and whether Raft received the message. */
function post(sender: bigint, message: RaftMessage): { status: number; received: boolean } {
  const seen = { status: 0, received: false };
  const port = new PeerPort();
  port.open({
    member: { memberId: LEADER, clusterId: 9n },
    transport: {
      identity: identity(LEADER),
      peers: new Map(),
      noteHeaders() {},
      isRemoved: (id: bigint) => id === REMOVED,
      receive: () => {
        seen.received = true;
      },
    },
    logger: silentLogger,
  } as unknown as PeerPortParts);
  const headers = Object.entries(requestHeaders(identity(sender)));
  const request = Object.assign(new EventEmitter(), {
    method: 'POST',
    url: '/raft',
    headers: Object.fromEntries(headers.map(([name, value]) => [name.toLowerCase(), value])),
    resume() {},
  });
  const response = { statusCode: 0, setHeader() {}, end() {} };
  port.handler(request as unknown as HttpRequest, response as unknown as HttpResponse);
  request.emit('data', RaftMessage.encode(message));
  request.emit('end');
  seen.status = response.statusCode;
  return seen;
}

test('a removed member gets 403, but a member that forwards its message does not', () => {
  assert.deepEqual(post(REMOVED, proposal(REMOVED)), { status: 403, received: false });
  assert.deepEqual(post(FOLLOWER, proposal(REMOVED)), { status: 204, received: true });
  assert.deepEqual(post(FOLLOWER, proposal(FOLLOWER)), { status: 204, received: true });
});

test('a 403 for a forwarded message does not stop the member that forwarded it', () => {
  const refusing = {
    ask: (_request: unknown, done: (error: undefined, answer: unknown) => void) => {
      queueMicrotask(() => done(undefined, { status: 403, headers: {}, body: Buffer.alloc(0) }));
      return { cancel() {} };
    },
  };
  const told = (message: RaftMessage): Promise<boolean> =>
    new Promise((resolve) => {
      let removed = false;
      const pipeline = new Pipeline({
        identity: identity(FOLLOWER),
        client: refusing as unknown as PeerHttpClient,
        picker: new UrlPicker([`http://${hex64(LEADER)}:1`]),
        clock: systemClock,
        succeeded: () => assert.fail('refused'),
        failed: () => queueMicrotask(() => resolve(removed)),
        removed: () => {
          removed = true;
        },
      });
      pipeline.send(message);
    });
  return Promise.all([told(proposal(REMOVED)), told(proposal(FOLLOWER))]).then((answers) =>
    assert.deepEqual(answers, [false, true]),
  );
});

// The pipeline over real sockets that fail.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { RaftMessage } from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import { PeerHttpClient } from '../http/client.ts';
import { RAFT_PATH } from '../http/paths.ts';
import { UrlPicker } from '../http/url-picker.ts';
import { Pipeline } from './pipeline.ts';

test('a message is posted at most once, even if the connection closes before the response', async (t) => {
  const heard: string[] = [];
  const server = createServer((request, response) => {
    const isFirst = heard.length === 0;
    heard.push(`${request.method} ${request.url}`);
    request.resume();
    request.on('end', () => {
      if (isFirst) response.writeHead(204).end();
      else request.socket.destroy();
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  const url = `http://127.0.0.1:${port}`;
  const client = new PeerHttpClient();
  let told: (outcome: string) => void = () => {};
  const pipeline = new Pipeline({
    identity: { id: 1n, clusterId: 7n, serverVersion: '3.7.0', peerURLs: [] },
    client,
    picker: new UrlPicker([url]),
    clock: systemClock,
    succeeded: () => told('succeeded'),
    failed: (_message, reason) => told(reason),
    removed: () => told('removed'),
  });
  t.after(() => {
    pipeline.stop();
    client.close();
    server.close();
  });
  const post = (): Promise<string> =>
    new Promise((resolve) => {
      told = resolve;
      pipeline.send(RaftMessage.create({ type: MessageType.MsgProp, from: 1n, to: 2n }));
    });
  assert.equal(await post(), 'succeeded');
  assert.equal(await post(), 'socket hang up', 'on the same connection');
  assert.deepEqual(heard, [`POST ${RAFT_PATH}`, `POST ${RAFT_PATH}`]);
});

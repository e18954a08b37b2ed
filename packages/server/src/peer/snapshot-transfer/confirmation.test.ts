import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { freePort } from '@quorate/base/testing';
import { PeerHttpClient } from '../http/client.ts';
import { confirmsDownload, DownloadTickets } from './confirmation.ts';

test('a ticket is confirmed once, while its download runs, at any of the URLs', async (t) => {
  const tickets = new DownloadTickets();
  const [port, closedPort] = [await freePort(), await freePort()];
  const server = createServer((request, response) => {
    if (!tickets.serve(request, response)) response.end('lifecycle: resyncing: fetching the store from a');
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const client = new PeerHttpClient();
  t.after(() => {
    client.close();
    server.close();
  });
  const urls = [closedPort, port].map((one) => `http://127.0.0.1:${one}`);
  const confirms = (ticket: string) => confirmsDownload(client, urls, ticket);
  await tickets.during(async (ticket) => {
    for (const other of ['', 'guessed']) assert.equal(await confirms(other), false);
    assert.deepEqual([await confirms(ticket), await confirms(ticket)], [true, false]);
  });
  assert.equal(await confirms(await tickets.during(async (ticket) => ticket)), false);
});

test('a member of 0.10 confirms a download only while it fetches the store', async (t) => {
  const port = await freePort();
  let state = '';
  const server = createServer((_, response) => response.writeHead(503).end(`lifecycle: ${state}`));
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const client = new PeerHttpClient();
  t.after(() => {
    client.close();
    server.close();
  });
  for (state of ['starting', 'resyncing: fetching the store from a'])
    assert.equal(await confirmsDownload(client, [`http://127.0.0.1:${port}`], ''), state !== 'starting');
});

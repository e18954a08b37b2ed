import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { httpGet } from './http-get.ts';

test('a page is returned whatever its status; a hung server and another scheme are errors', async (t) => {
  const server = createServer((request, response) => {
    if (request.url !== '/hang')
      response.writeHead(503).end(`${request.url} ${request.headers.authorization}`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const get = async (endpoint: string, path: string, timeoutMs = 0): Promise<string> =>
    (await httpGet(endpoint, path, { tls: {}, timeoutMs })).text;
  assert.equal(await get(`http://${host}`, '/health'), '/health undefined');
  assert.equal(await get(`http://a:b%40@${host}`, '/metrics'), `/metrics Basic ${btoa('a:b@')}`);
  await assert.rejects(get(`http://a:b@${host}`, '/hang', 20), {
    message: `Get "http://${host}/hang": i/o timeout`,
  });
  await assert.rejects(get(`ftp://${host}`, '/health'), /unknown scheme/);
});

import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { createServer } from '../index.ts';

test('writes of one turn stay separate chunks, in order with one that is written in parts', async (t) => {
  const server = createServer({
    http: (_request, response) => {
      for (const part of ['a', '', 'é']) response.write(part);
      response.beginChunk?.(3);
      response.write('c');
      setImmediate(() => {
        response.write('de');
        response.write('f');
        response.end('g');
      });
    },
  });
  t.after(() => server.destroy());
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const socket = connect(port, '127.0.0.1');
  // A chunked request is served by node:http.
  socket.write(
    'POST / HTTP/1.1\r\nHost: h\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
  );
  const [, body] = (await text(socket)).split('\r\n\r\n');
  assert.equal(body?.replaceAll('\r\n', ' '), '1 a 2 é 3 cde 1 f 1 g 0');
});

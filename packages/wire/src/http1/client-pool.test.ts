import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { type Http1Call, type Http1ClientRequest, Http1Pool } from './client-pool.ts';

const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';
const GET = { method: 'GET', path: '/' };

/** A server that sends the responses in order, and closes the connection at `<close>`. */
async function serve(t: TestContext, responses: string[], idleTimeoutMs = 60_000) {
  const requests: string[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      requests.push(bytes.toString());
      const [text = '', close] = (responses.shift() ?? OK).split('<close>');
      if (close === undefined) socket.write(text);
      else socket.end(text);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const pool = new Http1Pool({
    authority: 'member',
    dial: (onread) => connect({ host: '127.0.0.1', port, onread }),
    maxIdle: 4,
    idleTimeoutMs,
  });
  t.after(() => {
    pool.close();
    server.close();
  });
  const send = (request: Http1ClientRequest = GET, onData?: (call: Http1Call) => void) =>
    new Promise<{ body: string; call: Http1Call }>((resolve, failed) => {
      let body = '';
      const call = pool.send(request, {
        answered: () => {},
        received: (bytes) => {
          body += bytes;
          onData?.(call);
        },
        ended: () => resolve({ body, call }),
        failed,
      });
    });
  return { send, requests };
}

test('a connection is reused, also after its last call paused it or was canceled late', async (t) => {
  const { send } = await serve(t, []);
  const first = await send(GET, ({ socket }) => socket.pause());
  first.call.cancel();
  const pending = send();
  first.call.cancel();
  const second = await pending;
  assert.deepEqual([first.call.reused, second.call.reused, second.body], [false, true, 'ok']);
});

test('a connection is not reused when its response leaves any doubt', async (t) => {
  for (const response of [
    `${OK}HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nstray`,
    'HTTP/1.1 200 OK\r\nConnection: Close\r\nContent-Length: 2\r\n\r\nok',
    'HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok',
    'HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n',
    'HTTP/1.1 200 OK\r\n\r\nok<close>',
  ]) {
    const { send } = await serve(t, [response]);
    assert.equal((await send()).body, 'ok');
    const { body, call } = await send();
    assert.deepEqual([body, call.reused], ['ok', false], response);
  }
});

test('the response to HEAD has no body', async (t) => {
  const { send } = await serve(t, ['HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n']);
  assert.equal((await send({ method: 'HEAD', path: '/' })).body, '');
  assert.equal((await send()).call.reused, true);
});

test('a truncated or malformed response fails the call', async (t) => {
  const { send } = await serve(t, [`${OK.slice(0, -1)}<close>`, 'HTTP/1.1 200 OK\r\nA: \0\r\n\r\n']);
  await assert.rejects(send(), { code: 'ECONNRESET' });
  await assert.rejects(send(), /malformed header/);
});

test('no part of a request can start another request', async (t) => {
  const { send, requests } = await serve(t, []);
  for (const part of [
    { method: 'GET /x' },
    { path: '/ HTTP/1.1\r\n' },
    { path: '/\u010a' },
    { headers: { a: 'b\r\nc: d' } },
    { headers: { a: ['b\u010a'] } },
    { headers: { 'a: b\r\nc': 'd' } },
  ]) {
    await assert.rejects(send({ ...GET, ...part }), TypeError);
  }
  await send({ ...GET, body: 'é' });
  assert.deepEqual(requests, ['GET / HTTP/1.1\r\nHost: member\r\nContent-Length: 2\r\n\r\né']);
});

test('an idle connection is closed', async (t) => {
  const { send } = await serve(t, [], 20);
  await once((await send()).call.socket, 'close');
  assert.equal((await send()).call.reused, false);
});

test('a connection is reused if its write is reported in the turn of the response, but not later', async (t) => {
  for (const isReported of [true, false]) {
    const { send } = await serve(t, []);
    let unwritten = 1;
    await send(GET, ({ socket }) =>
      Object.defineProperty(socket, 'writableLength', { get: () => unwritten }),
    );
    if (isReported) unwritten = 0;
    await new Promise(setImmediate);
    assert.equal((await send()).call.reused, isReported);
  }
});

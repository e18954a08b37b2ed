import { once } from 'node:events';
import {
  type AddressInfo,
  createServer,
  getDefaultAutoSelectFamilyAttemptTimeout,
  type LookupFunction,
  setDefaultAutoSelectFamilyAttemptTimeout,
} from 'node:net';
import { test } from 'node:test';
import { dialHttp1 } from './client-fetch.ts';
import { exchange, openRequest } from './node-client.ts';

/** The second address does not work. Blocking the event loop makes the handshake with the first take 30 ms. */
const lookup: LookupFunction = (_host, _options, done) =>
  setImmediate(() => {
    done(null, [
      { address: '127.0.0.1', family: 4 },
      { address: '::1', family: 6 },
    ]);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
  });

test("a handshake may take longer than Node.js's default for one address", async (t) => {
  const defaultMs = getDefaultAutoSelectFamilyAttemptTimeout();
  t.after(() => setDefaultAutoSelectFamilyAttemptTimeout(defaultMs));
  setDefaultAutoSelectFamilyAttemptTimeout(10);
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .end('HTTP/1.1 200 OK\r\n\r\n'),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const target = { host: 'distant.test', port: (server.address() as AddressInfo).port, lookup };

  await exchange(openRequest(target), {});
  const socket = dialHttp1(target, undefined, { buffer: Buffer.alloc(64), callback: () => true });
  await once(socket, 'connect').finally(() => socket.destroy());
});

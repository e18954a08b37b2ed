// Requests to peers over real sockets, and how their failures are reported.
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { GrpcCode } from '@quorate/base';
import { LeaseInternalResponse, LeaseTimeToLiveResponse } from '@quorate/proto';
import { keysIn } from '../../state/lease/key-fields.ts';
import { DIAL_TIMEOUT_MS, MAX_ANSWER_BYTES } from '../limits.ts';
import { leaseTimeToLive } from '../requests/leader-requests.ts';
import { PeerHttpClient } from './client.ts';
import { UrlPicker } from './url-picker.ts';

/** The dash is invalid in a header, so no request to this URL can be created. */
const UNSENDABLE = 'http://etcd–3:2380';

test('an invalid request of any kind fails in a later turn', async () => {
  const client = new PeerHttpClient();
  const request = { url: UNSENDABLE, path: '/', headers: {}, timeoutMs: 60_000 };
  let isLater = false;
  const told = (tell: (failed: (error: Error | undefined) => void) => void): Promise<string> =>
    new Promise((resolve) =>
      tell((error) => resolve(isLater ? (error?.message ?? 'no error') : 'not in a later turn')),
    );
  const unexpected = (): void => assert.fail('an answer');
  const outcomes = [
    told((failed) => client.ask({ ...request, method: 'POST', body: new Uint8Array(3) }, failed)),
    told((failed) => {
      const call = client.open({ ...request, method: 'POST' }, { answered: unexpected, failed });
      call.write('abc');
      call.end();
    }),
    told((failed) =>
      client.stream(request, { answered: unexpected, received: unexpected, ended: unexpected, failed }),
    ),
    told((failed) => {
      const headers = { 'X-PeerURLs': UNSENDABLE };
      const url = 'http://127.0.0.1:1';
      client.stream(
        { ...request, url, headers },
        { answered: unexpected, received: unexpected, ended: unexpected, failed },
      );
    }),
  ];
  isLater = true;
  for (const outcome of await Promise.all(outcomes)) assert.match(outcome, /Invalid character in header/);
  client.close();
});

/** Starts a server with one fixed response. @returns its URL */
async function serve(t: TestContext, body: Uint8Array): Promise<string> {
  const server = createServer((_request, response) => response.end(body));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  return `http://127.0.0.1:${(server.address() as { port: number }).port}`;
}

test('an oversized response is a permanent failure', async (t) => {
  const url = await serve(t, new Uint8Array(101));
  const client = new PeerHttpClient();
  t.after(() => client.close());
  const question = { method: 'GET', url, path: '/', timeoutMs: 60_000 } as const;
  assert.equal((await client.fetch({ ...question, maxAnswerBytes: 101 })).body.length, 101);
  await assert.rejects(client.fetch({ ...question, maxAnswerBytes: 100 }), {
    code: GrpcCode.ResourceExhausted,
  });
});

test('the key list of a lease may exceed the default response limit', async (t) => {
  const keys = Array.from({ length: 5 }, () => new Uint8Array(MAX_ANSWER_BYTES / 4));
  const leaseTimeToLiveResponse = LeaseTimeToLiveResponse.create({ ID: 7n, TTL: 5, grantedTTL: 9, keys });
  const body = LeaseInternalResponse.encode(LeaseInternalResponse.create({ leaseTimeToLiveResponse }));
  const url = await serve(t, body);
  const client = new PeerHttpClient();
  t.after(() => client.close());
  const response = await leaseTimeToLive(client, new UrlPicker([url]), 7n, true);
  assert.equal(response && [...keysIn(response.keyFields)].length, 5);
});

test('a request is retried if the peer has just closed the pooled connection', async (t) => {
  let asked = 0;
  const server = createServer((request, response) => {
    if (++asked === 2) request.socket.destroy();
    else response.end('yes');
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  const client = new PeerHttpClient();
  t.after(() => {
    client.close();
    server.close();
  });
  const question = { method: 'GET', url: `http://127.0.0.1:${port}`, path: '/', timeoutMs: 60_000 } as const;
  assert.equal((await client.fetch(question)).body.toString(), 'yes');
  assert.equal((await client.fetch(question)).body.toString(), 'yes');
  assert.equal(asked, 3);
});

test('connections aborted during a hung DNS lookup leave no further lookups queued', async (t) => {
  const url = (await serve(t, Buffer.from('yes'))).replace('127.0.0.1', 'peer.test');
  type Done = (error: Error | null, found: dns.LookupAddress[]) => void;
  const questions: Done[] = [];
  const lookup = (_host: string, _options: dns.LookupOptions, done: Done): void => {
    questions.push(done);
  };
  t.mock.method(dns, 'lookup', lookup as typeof dns.lookup);
  for (const query of ['resolve4', 'resolve6'] as const)
    t.mock.method(dns.promises.Resolver.prototype, query, () => new Promise(() => {}));
  const client = new PeerHttpClient();
  t.after(() => client.close());
  const question = { method: 'GET', url, path: '/', timeoutMs: 20 } as const;
  const events = { answered() {}, received() {}, ended() {} };
  for (let tries = 0; tries < 3; tries++) {
    await Promise.all([
      assert.rejects(client.fetch(question), /no response within/),
      new Promise((failed) => client.stream({ ...question, headers: {} }, { ...events, failed })),
    ]);
  }
  assert.equal(questions.length, 1);
  const asked = client.fetch({ ...question, timeoutMs: 60_000 });
  await new Promise((resolve) => setImmediate(resolve));
  questions.pop()?.(null, [{ address: '127.0.0.1', family: 4 }]);
  assert.equal((await asked).body.toString(), 'yes');
});

test('requests and streams originate from the local address', {
  skip: process.platform !== 'linux' && 'needs 127.0.0.2',
}, async (t) => {
  const sources: (string | undefined)[] = [];
  const server = createServer(({ socket }, response) => {
    sources.push(socket.remoteAddress);
    response.end();
  });
  const client = new PeerHttpClient(undefined, undefined, '127.0.0.2');
  t.after(() => {
    client.close();
    server.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as { port: number };
  const request = { url: `http://localhost:${port}`, path: '/', headers: {}, timeoutMs: 60_000 };
  await client.fetch({ ...request, method: 'GET' });
  await new Promise<void>((ended, failed) =>
    client.stream(request, { answered: () => {}, received: () => {}, ended, failed }),
  );
  assert.deepEqual(sources, ['127.0.0.2', '127.0.0.2']);
});

test('an unanswered TLS handshake fails after the dial timeout, and an open connection outlasts it', async (t) => {
  const server = createTcpServer((socket) => socket.once('data', () => server.emit('heard')).resume());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  t.mock.timers.enable({ apis: ['setTimeout'] });
  for (const scheme of ['https', 'http']) {
    const url = `${scheme}://127.0.0.1:${(server.address() as { port: number }).port}`;
    const call = new PeerHttpClient().open(
      { method: 'POST', url, path: '/' },
      { answered() {}, failed() {} },
    );
    t.after(() => call.destroy());
    call.write('snapshot');
    await once(server, 'heard');
    t.mock.timers.tick(DIAL_TIMEOUT_MS);
    assert.equal(call.destroyed, scheme === 'https');
  }
});

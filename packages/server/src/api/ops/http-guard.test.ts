// Which hosts, origins and clients the guard lets through.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { request as requestHttp } from 'node:http';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { request as requestHttps } from 'node:https';
import { after, before, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { createServer, type HttpRequest, type HttpResponse, type WireServer } from '@quorate/wire';
import { testKeyPair } from '../../lifecycle/tls/testing/key-pair.ts';
import { isBrowser } from './browsers.ts';
import { createGuard, createUpgradeGuard, type GuardOptions, guardPeerPort } from './http-guard.ts';

let server: WireServer;
let plainPort = 0;
let tlsPort = 0;

before(async () => {
  const guard = createGuard({ cors: [], hostWhitelist: ['allowed.example', '::1'] });
  server = createServer({
    http: (request, response) => {
      if (!guard(request, response)) response.end('in');
    },
  });
  const directory = testDirectory();
  const tls = await testKeyPair(directory, ['localhost']);
  rmSync(directory, { recursive: true });
  plainPort = (await server.listen({ host: '127.0.0.1', port: 0 })).port;
  tlsPort = (await server.listen({ host: '127.0.0.1', port: 0, tls })).port;
});
after(() => server.destroy());

function http1(secure: boolean, host: string): Promise<number> {
  const send = secure ? requestHttps : requestHttp;
  const options = {
    host: '127.0.0.1',
    port: secure ? tlsPort : plainPort,
    headers: { host },
    agent: false as const,
  };
  return new Promise((resolve, reject) => {
    const call = send({ ...options, rejectUnauthorized: false }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    });
    call.on('error', reject);
    call.end();
  });
}

function http2(secure: boolean, host: string): Promise<number> {
  const url = secure ? `https://127.0.0.1:${tlsPort}` : `http://127.0.0.1:${plainPort}`;
  const session: ClientHttp2Session = connectHttp2(url, { rejectUnauthorized: false });
  return new Promise<number>((resolve, reject) => {
    const call = session.request({ ':authority': host });
    call.on('response', (headers) => resolve(headers[':status'] ?? 0));
    call.on('error', reject);
    call.resume();
  }).finally(() => session.close());
}

for (const [name, ask] of [
  ['HTTP/1.1', http1],
  ['HTTP/2', http2],
] as const) {
  test(`${name}: without TLS only hosts of the whitelist are served, with TLS all are`, async () => {
    assert.equal(await ask(false, 'allowed.example:2379'), 200);
    assert.equal(await ask(false, 'allowed.example'), 200);
    assert.equal(await ask(false, '[::1]:2379'), 200);
    assert.equal(await ask(false, '[::1]'), 200);
    assert.equal(await ask(false, 'other.example'), 421);
    assert.equal(await ask(true, 'other.example'), 200);
  });
}

test('websockets are kept from hosts and origins that are not allowed', () => {
  const mayUpgrade = createUpgradeGuard({ cors: ['https://ui.example'], hostWhitelist: ['allowed.example'] });
  const ask = (host: string, origin?: string): boolean =>
    mayUpgrade({ headers: { host, origin }, socket: {} } as unknown as HttpRequest);
  assert.equal(ask('allowed.example:2379'), true);
  assert.equal(ask('allowed.example', 'https://ui.example'), true);
  assert.equal(ask('allowed.example', 'http://allowed.example'), true);
  assert.equal(ask('allowed.example', 'http://other.example'), false);
  assert.equal(ask('other.example'), false);
});

/** The status and the allowed origin that the guard gives a request; 200 if it lets the request through. */
function decide(options: GuardOptions, method: string, headers: Record<string, string>): string {
  let allowed = '';
  const response = {
    statusCode: 200,
    setHeader(name: string, value: string) {
      if (name === 'Access-Control-Allow-Origin') allowed = ` ${value}`;
    },
    writeHead(status: number) {
      this.statusCode = status;
    },
    end() {},
  };
  const request = { method, headers: { host: '127.0.0.1:2379', ...headers }, socket: {} };
  const guard = createGuard(options, () => ['http://m2.example:2379', 'unix://m3', 'http://127.0.0.1:42379']);
  guard(request as unknown as HttpRequest, response as unknown as HttpResponse);
  return `${response.statusCode}${allowed}`;
}

const DEFAULTS: GuardOptions = {
  cors: [],
  hostWhitelist: ['*'],
  advertiseClientUrls: ['http://m1.example:2379'],
};
const WEBSOCKET = { 'sec-websocket-key': 'k' };
const CHROMIUM = {
  'user-agent': 'Mozilla/5.0 (X11; Linux x86_64) Chrome/140.0.0.0',
  'accept-language': 'en',
};

test('a foreign origin is refused on every method, unless --cors lists it', () => {
  const listed = { ...DEFAULTS, cors: ['http://app.example'] };
  for (const origin of ['http://other.example', 'null', 'http://app.example:81', 'http://127.0.0.1:80']) {
    for (const options of [DEFAULTS, listed]) {
      for (const method of ['GET', 'HEAD', 'OPTIONS', 'POST', 'PUT', 'DELETE'])
        assert.equal(decide(options, method, { origin }), '403');
      assert.equal(decide(options, 'GET', { origin, ...WEBSOCKET }), '403');
    }
  }
  for (const origin of ['http://app.example', 'http://127.0.0.1:2379'])
    assert.equal(decide(listed, 'POST', { origin }), `200 ${origin}`);
  assert.equal(decide(listed, 'POST', {}), '200');
});

test("--cors '*' admits every page, and says so in every response", () => {
  const open = { ...DEFAULTS, cors: ['*'] };
  for (const headers of [{}, { origin: 'http://other.example' }, { ...CHROMIUM, host: 'rebound.example' }])
    assert.equal(decide(open, 'POST', headers), '200 *');
});

test("the consoles of the other members are admitted, under any of loopback's names", () => {
  for (const origin of ['http://m2.example:2379', 'http://localhost:42379', 'http://[::1]:42379'])
    assert.equal(decide(DEFAULTS, 'POST', { origin }), `200 ${origin}`);
  for (const origin of ['http://m2.example', 'https://m2.example:2379', 'http://localhost:3000'])
    assert.equal(decide(DEFAULTS, 'POST', { origin }), '403');
});

test('a browser may name an address, localhost, or a host of the settings', () => {
  const options = { ...DEFAULTS, cors: ['https://front.example'], hostWhitelist: ['*', 'listed'] };
  const own = [
    'M1.example:1',
    'localhost:1',
    'a.localhost',
    '10.0.0.1',
    '[fd00::1]:1',
    'front.example',
    'listed',
  ];
  for (const host of own) assert.equal(decide(options, 'GET', { ...CHROMIUM, host }), '200', host);
  for (const host of ['rebound.example:2379', 'localhost.example', 'notlocalhost', '127.0.0.1.example', '*'])
    assert.equal(decide(options, 'GET', { ...CHROMIUM, host }), '421', host);
});

test('only browsers are refused under another name', () => {
  const host = 'etcd:2379';
  const origin = `http://${host}`;
  const powerShell = { 'user-agent': 'Mozilla/5.0 (Windows NT 10.0; en-US) WindowsPowerShell/5.1.19041' };
  const clients = {
    curl: { 'user-agent': 'curl/8.5.0' },
    python: { 'user-agent': 'python-requests/2.32.3', 'accept-encoding': 'gzip, deflate' },
    node: { 'user-agent': 'node', 'accept-language': '*', 'sec-fetch-mode': 'cors' },
    deno: { 'user-agent': 'Deno/2.9.6', 'accept-language': '*', 'accept-encoding': 'gzip,br' },
    powerShell,
    webSocketLibrary: { origin, ...WEBSOCKET },
  };
  for (const [name, headers] of Object.entries(clients))
    assert.match(decide(DEFAULTS, 'GET', { ...headers, host }), /^200/, name);
  const browsers = {
    withoutLanguages: { 'user-agent': CHROMIUM['user-agent'] },
    asPowerShell: { ...powerShell, 'accept-language': '' },
    asDeno: { ...clients.deno, 'accept-encoding': 'gzip, deflate, br' },
    writing: { origin },
    webSocket: { ...CHROMIUM, ...clients.webSocketLibrary },
  };
  for (const [name, headers] of Object.entries(browsers))
    assert.equal(decide(DEFAULTS, 'GET', { ...headers, host }), '421', name);
  assert.ok(isBrowser({ headers: { ...clients.node, 'sec-fetch-site': 'same-origin' } }));
});

test("Node.js's fetch is no browser, although it sends no Sec-Fetch-Mode outside loopback", async (t) => {
  const peer = createServer({ http: guardPeerPort((_request, response) => void response.end('in')) });
  t.after(() => peer.destroy());
  const { port } = await peer.listen({ host: '127.0.0.1', port: 0 });
  // fetch does not take this spelling for a loopback address.
  const url = `http://[::ffff:127.0.0.1]:${port}/`;
  const streamed = { method: 'POST', body: new Blob(['x']).stream(), duplex: 'half' } as RequestInit;
  for (const init of [{}, { headers: { 'user-agent': 'app' } }, { method: 'PUT', body: 'x' }, streamed, {}])
    assert.equal(await (await fetch(url, init)).text(), 'in');

  // A page can send the same values, but not under the same spelling of the names that it may not set.
  const headers = { 'User-Agent': 'node', 'Accept-Language': '*', 'Accept-Encoding': 'gzip, deflate' };
  const [response] = await once(requestHttp({ host: '127.0.0.1', port, headers }).end(), 'response');
  assert.equal(response.resume().statusCode, 403);
  // A proxy changes the spelling, but a browser's write would have an Origin.
  const proxied = { host: 'etcd:2379', 'user-agent': 'node', 'accept-language': '*' };
  assert.deepEqual([decide(DEFAULTS, 'POST', proxied), decide(DEFAULTS, 'GET', proxied)], ['200', '421']);
});

test('the console works behind a reverse proxy that ends TLS or is on localhost, whichever Host that sends', () => {
  const origin = 'https://front.example';
  for (const host of ['front.example', 'upstream', '127.0.0.1:2379']) {
    const from = (site: string) => ({ ...CHROMIUM, host, 'sec-fetch-site': site });
    for (const site of ['none', 'cross-site', 'same-origin'])
      assert.equal(decide(DEFAULTS, 'GET', from(site)), '200', host);
    assert.equal(decide(DEFAULTS, 'POST', { ...from('same-origin'), origin }), `200 ${origin}`, host);
    for (const site of ['same-site', 'cross-site', 'none'])
      assert.equal(decide(DEFAULTS, 'POST', { ...from(site), origin: 'https://other.example' }), '403', host);
  }
});

test("a whitelist beside same-origin need not list the member's own hosts", () => {
  const options = { ...DEFAULTS, cors: ['same-origin'], hostWhitelist: ['service'] };
  for (const host of ['10.0.0.1:2379', 'localhost:2379', 'm1.example', 'service:2379'])
    assert.equal(decide(options, 'GET', { host }), '200');
  assert.equal(decide(options, 'GET', { host: 'rebound.example' }), '421');
});

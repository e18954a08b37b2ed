// What a web page can do in Chromium to servers with default settings, from another origin and under a host name of its own.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { Relay } from '@quorate/base/testing';
import type { Browser, Page } from 'playwright-core';
import { launchBrowser, withoutBrowser } from '../harness/chromium.ts';
import { freePort, startMember, temporaryDirectory } from '../harness/process.ts';
import { startEtcd, startV2Proxy } from '../proxy/fixtures.ts';
import { ConsolePage } from './browser.ts';

const KEY = btoa('key');
const SECRET = btoa('secret');
const ALL_KEYS = '{"key":"AA==","range_end":"AA=="}';

/** Reads, watches and deletes every key, and returns all that the page got to see. */
function useKeys(page: Page, url: string): Promise<string> {
  return page.evaluate(
    async ({ url, body }) => {
      const send = (path: string, init: RequestInit): Promise<string> =>
        fetch(url + path, init).then((response) => response.text(), String);
      const watched = await new Promise((resolve) => {
        const socket = new WebSocket(`${url.replace('http', 'ws')}/v3/kv/range`);
        socket.onopen = () => socket.send(body);
        socket.onmessage = ({ data }) => resolve(data);
        socket.onclose = () => resolve('closed');
      });
      const read = await send('/v3/kv/range', { method: 'POST', body });
      await send('/v3/kv/deleterange', { method: 'POST', mode: 'no-cors', body });
      return `WebSocket: ${watched}\nfetch: ${read}`;
    },
    { url, body: ALL_KEYS },
  );
}

/** The statuses of a page's requests to its own origin, with every header that it may try to pass for another client. */
async function statusesUnder(page: Page, url: string): Promise<number[]> {
  await page.goto(url);
  return page.evaluate((url) => {
    const disguises: Record<string, string>[] = [
      {},
      { 'accept-language': '' },
      { 'accept-language': '*', 'sec-fetch-mode': 'cors', 'accept-encoding': 'gzip,br', range: 'bytes=0-' },
    ];
    const init = { referrerPolicy: 'no-referrer', cache: 'no-store' } as const;
    return Promise.all(disguises.map(async (headers) => (await fetch(url, { ...init, headers })).status));
  }, url);
}

async function showsKey(browser: Browser, url: string): Promise<void> {
  const ui = new ConsolePage(await browser.newPage({ ignoreHTTPSErrors: true }));
  await ui.page.goto(`${url}/ui/#/keys`);
  await ui.item('key').waitFor();
  await ui.page.close();
}

test('web pages', { skip: withoutBrowser }, async (t) => {
  const directory = temporaryDirectory();
  t.after(directory.dispose);
  const site = createServer((_, response) => response.end('another site'));
  t.after(() => site.close());
  await once(site.listen(0, '127.0.0.1'), 'listening');
  const sitePort = (site.address() as AddressInfo).port;
  const metricsUrl = `http://127.0.0.1:${await freePort()}`;
  const member = await startMember({
    dataDir: join(directory.path, 'member'),
    args: ['--enable-v2', `--listen-metrics-urls=${metricsUrl}`],
  });
  t.after(() => member.dispose());
  const v2Proxy = await startV2Proxy(t, `--initial-cluster=m=${member.peerURL}`);
  const backed = ['--listen-addr=ADDRESS', `--endpoints=${member.clientURL}`];
  const grpcProxy = await startEtcd(t, 'started gRPC proxy', ['grpc-proxy', 'start', ...backed]);
  const discovery = await startEtcd(t, 'started discovery service', ['discovery-service', ...backed]);
  const browser = await launchBrowser();
  t.after(() => browser.close());
  const page = await browser.newPage();
  const call = async (method: string, body: string): Promise<string> =>
    (await fetch(`${member.clientURL}/v3/kv/${method}`, { method: 'POST', body })).text();
  const rebound = (url: string): string => url.replace('127.0.0.1', 'rebound.test');
  await call('put', JSON.stringify({ key: KEY, value: SECRET }));

  await t.test('a page of another origin neither reads nor deletes keys', async () => {
    await page.goto(`http://127.0.0.1:${sitePort}`);
    for (const url of [member.clientURL, v2Proxy.url])
      assert.doesNotMatch(await useKeys(page, url), /header/);
    assert.ok((await call('range', ALL_KEYS)).includes(SECRET));
  });

  await t.test('nor does a page whose host name resolves to the member', async () => {
    for (const url of [member.clientURL, v2Proxy.url].map(rebound)) {
      await page.goto(url);
      assert.match(await useKeys(page, url), /closed\nfetch: a browser may not use .* to --cors/);
    }
    assert.ok((await call('range', ALL_KEYS)).includes(SECRET));
  });

  await t.test('every port refuses such a name, also if the page chooses its User-Agent', async () => {
    // Firefox lets a page do that.
    const disguised = await browser.newPage({ userAgent: 'node' });
    const urls = [
      `${member.clientURL}/v2/keys`,
      `${metricsUrl}/health`,
      `${v2Proxy.url}/v2/keys`,
      `${grpcProxy.url}/health`,
      `${discovery.url}/new`,
    ];
    for (const url of urls) {
      assert.deepEqual(await statusesUnder(disguised, rebound(url)), [421, 421, 421], url);
      assert.equal((await page.goto(url))?.status(), 200, url);
      assert.equal((await fetch(url, { headers: { origin: 'http://other.test' } })).status, 403, url);
    }
  });

  await t.test('the peer port refuses browsers under any name', async () => {
    const url = `${member.peerURL}/members`;
    for (const each of [url, rebound(url)])
      assert.deepEqual(await statusesUnder(page, each), [403, 403, 403]);
    assert.equal((await fetch(url)).status, 200);
  });

  await t.test('the console works under localhost, and through a port forward', async (t) => {
    const relay = await Relay.start(member.clientPort);
    t.after(() => relay.stop());
    for (const host of [`localhost:${member.clientPort}`, relay.endpoint])
      await showsKey(browser, `http://${host}`);
  });

  await t.test('TLS and --cors admit other names', async () => {
    await member.end('SIGTERM');
    const tlsUrl = `https://127.0.0.1:${await freePort()}`;
    member.start([
      `--listen-client-urls=${member.clientURL},${tlsUrl}`,
      '--auto-tls',
      `--cors=http://app.test:${sitePort}`,
    ]);
    await member.healthy();
    await showsKey(browser, rebound(tlsUrl));
    await showsKey(browser, `http://app.test:${member.clientPort}`);
    await page.goto(`http://app.test:${sitePort}`);
    assert.match(await useKeys(page, rebound(member.clientURL)), /WebSocket: .*kvs.*\nfetch: .*kvs/);
    assert.doesNotMatch(await call('range', ALL_KEYS), /kvs/);
  });
});

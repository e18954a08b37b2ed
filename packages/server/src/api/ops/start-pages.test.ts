import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { createServer, type WireServer } from '@quorate/wire';
import { startServer } from '../../embed/server.ts';
import { testConfig } from '../../embed/testing/fixtures.ts';
import { silentLogger } from '../../logging/logger.ts';
import { createMetrics, type Metrics } from './metrics.ts';
import { createOpsHandler, respond } from './ops-http.ts';
import { StartPages } from './start-pages.ts';

let server: WireServer;
let url = '';
let pages: StartPages;
let metrics: Metrics;

beforeEach(async () => {
  metrics = createMetrics();
  pages = new StartPages(metrics);
  server = createServer({ http: pages.handler });
  url = `http://127.0.0.1:${(await server.listen({ host: '127.0.0.1', port: 0 })).port}`;
});
afterEach(() => server.destroy());

async function get(path: string): Promise<string> {
  const response = await fetch(url + path);
  return `${response.status} ${await response.text()}`;
}

test('a member that restores its store is alive but not ready', async () => {
  assert.equal(await get('/livez'), '200 ok\n');
  assert.equal(await get('/readyz?verbose'), '503 [-]restore failed: 0 revisions read\n');
  metrics.memberObserver.restoring(20_000);
  assert.equal(await get('/readyz'), '503 [-]restore failed: 20000 revisions read\n');
  assert.equal(await get('/health'), '503 {"health":"false","reason":"STARTING:20000 revisions read"}');
  assert.match(await get('/metrics'), /^200 [\s\S]*\nprocess_start_time_seconds \d/);
  assert.equal(await get('/v2/keys'), '404 404 page not found\n');
});

test('the pages of the member take over', async () => {
  pages.memberIsThere((request, response) => {
    if (request.url !== '/readyz') return false;
    respond(response, 200, 'text/plain', 'ok\n');
    return true;
  });
  assert.equal(await get('/readyz'), '200 ok\n');
  assert.equal(await get('/livez'), '404 404 page not found\n');
});

test('between one member and the next the metrics page lacks what was read off the first', async (t) => {
  const { config } = await testConfig(t);
  const running = await startServer(config, silentLogger, (error) => {
    throw error;
  });
  metrics.bindMember(running.member, []);
  assert.match(await get('/metrics'), /^200 [\s\S]*\netcd_debugging_auth_revision 1\n/);
  await running.stop();
  const page = await get('/metrics');
  assert.match(page, /^200 [\s\S]*\nprocess_start_time_seconds \d/);
  assert.doesNotMatch(page, /etcd_server_id/);
});

test('a member is not ready before its client port is open', async (t) => {
  const running = await startServer((await testConfig(t)).config, silentLogger, assert.ifError);
  try {
    let isOpen = false;
    const options = { logger: silentLogger, metrics: metrics.render, counters: metrics.health };
    pages.memberIsThere(createOpsHandler(running.member, { ...options, servesClients: () => isOpen }));
    assert.match(await get('/readyz'), /^503 .*client_listener failed/s);
    assert.match(await get('/health'), /^503 .*STARTING/);
    for (const path of ['/livez', '/health?serializable=true']) assert.match(await get(path), /^200/);
    isOpen = true;
    for (const path of ['/readyz', '/health']) assert.match(await get(path), /^200/);
  } finally {
    await running.stop();
  }
});

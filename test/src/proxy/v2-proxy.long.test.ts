// The v2 proxy and the discovery service.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { TestCluster } from '../harness/cluster.ts';
import { freePort, READY_MESSAGE, temporaryDirectory } from '../harness/process.ts';
import { hasGoEtcd } from '../harness/tools.ts';
import { metric, putV2, startEtcd, startV2Proxy } from './fixtures.ts';

const directory = temporaryDirectory();
after(() => directory.dispose());

test('a cluster formed through the discovery service', async (t) => {
  const serviceArgs = ['discovery-service', '--listen-addr=ADDRESS', `--data-dir=${directory.path}/tokens`];
  const service = await startEtcd(t, 'started discovery service', serviceArgs);
  const token = await (await fetch(`${service.url}/new?size=2`)).text();
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  await cluster.make(hasGoEtcd ? 'go' : 'ours');
  for (const each of cluster.members) each.start([`--discovery=${token}`]);
  const readOnly = await startV2Proxy(
    t,
    `--discovery=${token}`,
    '--proxy=readonly',
    '--cors=http://app.test',
  );
  await cluster.healthy();

  await t.test('a read-only proxy forwards only GET, under its own CORS policy', async () => {
    await putV2(member.clientURL, 'k', 'ü');
    assert.equal((await putV2(readOnly.url, 'k', 'changed')).status, 501);
    const read = (origin: string): Promise<Response> =>
      fetch(`${readOnly.url}/v2/keys/k?quorum=true`, { headers: { origin } });
    assert.equal((await read('http://other.test')).status, 403);
    const response = await read('http://app.test');
    assert.match(await response.text(), /"value":"ü"/);
    assert.ok(Number(response.headers.get('x-etcd-index')) > 0);
    assert.equal(response.headers.get('access-control-allow-origin'), 'http://app.test');
    assert.equal(
      await metric(`${readOnly.url}/metrics`, 'etcd_proxy_handled_total{method="GET",code="200"}'),
      1,
    );
  });

  await t.test('a surplus member falls back to a proxy and stays one after a restart', async (t) => {
    const dataDir = join(directory.path, 'surplus');
    const peer = `http://127.0.0.1:${await freePort()}`;
    const args = [
      '--proxy=off',
      `--data-dir=${dataDir}`,
      '--advertise-client-urls=http://ADDRESS',
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
    ];
    await assert.rejects(startV2Proxy(t, ...args, `--discovery=${token}`), /cluster is full/);
    const first = await startV2Proxy(t, ...args, `--discovery=${token}`, '--discovery-fallback=proxy');
    assert.equal((await putV2(first.url, 'a', 'v')).status, 201);
    await first.stop();
    const second = await startV2Proxy(t, ...args);
    assert.equal((await putV2(second.url, 'a', 'v')).status, 200);
    await second.stop();
    writeFileSync(join(dataDir, 'proxy', 'cluster'), '{"PeerURLs":7}');
    await assert.rejects(startV2Proxy(t, ...args), /cannot read .*cluster: expected a list of URLs/);
  });

  await t.test('the service rejects bad sizes, unknown tokens and changes to a token', async () => {
    const cases = [
      ['GET', `${service.url}/new?size=0`, 400],
      ['GET', `${service.url}/new?size=three`, 400],
      ['GET', `${service.url}/v2/keys/`, 404],
      ['GET', `${token}/..%2f`, 404],
      ['PUT', `${service.url}/${'0'.repeat(32)}/abc?value=v`, 404],
      ['PUT', `${token}/_config/size?value=9`, 405],
      ['DELETE', `${token}?recursive=true`, 405],
    ] as const;
    for (const [method, url, status] of cases)
      assert.equal((await fetch(url, { method })).status, status, url);
  });

  await t.test('tokens survive a restart of the service', async (t) => {
    await service.stop();
    const { url } = await startEtcd(t, 'started discovery service', serviceArgs);
    assert.ok((await (await fetch(url + new URL(token).pathname)).text()).includes(member.peerURL));
  });

  await t.test('the service can store its tokens in another cluster', async (t) => {
    const { url } = await startEtcd(t, 'started discovery service', [
      ...serviceArgs,
      `--endpoints=${member.clientURL}`,
    ]);
    const { pathname } = new URL(await (await fetch(`${url}/new`)).text());
    assert.match(
      await (await fetch(`${member.clientURL}/v2/keys/_etcd/registry${pathname}/_config/size`)).text(),
      /"value":"3"/,
    );
  });

  await t.test("--proxy does not take over a member's data directory", async (t) => {
    await member.end('SIGKILL');
    const { log } = await startEtcd(t, READY_MESSAGE, [
      '--proxy=on',
      `--data-dir=${member.dataDir}`,
      '--listen-client-urls=http://ADDRESS',
      `--listen-peer-urls=${member.peerURL}`,
    ]);
    assert.match(log(), /ignored --proxy/);
  });
});

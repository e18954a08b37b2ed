// Writes through load balancers and proxies while members are killed. Each put has its own key, whose version says how
// often the put was applied.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type EtcdClient, prefixRange, RequestError } from '@quorate/client';
import { eventually, sleep, TestCluster, type TestMember } from '../harness/cluster.ts';
import { launch } from '../harness/launch.ts';
import { freePort, temporaryDirectory } from '../harness/process.ts';
import { needs } from '../harness/tools.ts';
import { clientOf, startGrpcProxy, TIMEOUT_MS, text, until } from './fixtures.ts';

const PUTS_IN_FLIGHT = 8;
const MAX_KILLS = 12;

type Outcome = 'acknowledged' | RequestError['outcome'];
const ALLOWED_VERSIONS: Record<Outcome, readonly number[]> = {
  acknowledged: [1],
  'not-applied': [0],
  unknown: [0, 1],
};

/** Runs a load balancer with this configuration until the test ends. */
function startBalancer(t: TestContext, program: string, flags: readonly string[], config: string): void {
  const directory = temporaryDirectory();
  const file = join(directory.path, 'config');
  writeFileSync(file, config.replaceAll('DIRECTORY', directory.path));
  launch(t, program, [...flags, file]);
  t.after(directory.dispose);
}

async function startHaproxy(t: TestContext, mode: 'tcp' | 'http', hosts: readonly string[]): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`;
  const protocol = mode === 'http' ? 'proto h2' : '';
  const config = `
    global
      maxconn 100
    listen etcd
      mode ${mode}
      bind ${address} ${protocol}
      timeout connect 10s
      timeout client 1h
      timeout server 1h
      option redispatch 1
      ${hosts.map((host, at) => `server m${at} ${host} ${protocol}`).join('\n')}\n`;
  startBalancer(t, 'haproxy', ['-db', '-f'], config);
  return `http://${address}`;
}

/** It sends a GOAWAY after every 50 requests, so that the last stream of a GOAWAY is tested too. */
async function startNginx(t: TestContext, hosts: readonly string[]): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`;
  const config = `
    daemon off;
    master_process off;
    pid DIRECTORY/pid;
    events {}
    http {
      access_log off;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path DIRECTORY;`).join('\n')}
      keepalive_requests 50;
      upstream etcd {
        ${hosts.map((host) => `server ${host} max_fails=0;`).join('\n')}
        keepalive 16;
      }
      server {
        listen ${address} http2;
        location / { grpc_pass grpc://etcd; }
      }
    }`;
  startBalancer(t, 'nginx', ['-e', 'stderr', '-c'], config);
  return `http://${address}`;
}

/** Keeps puts in flight through one route, and records what the client reports for each. */
class Route {
  readonly name: string;
  readonly outcomes = new Map<string, Outcome>();
  readonly counts: Record<Outcome, number> = { acknowledged: 0, 'not-applied': 0, unknown: 0 };
  readonly #writers: Promise<void>[];
  #nextKey = 0;
  #isStopped = false;

  constructor(name: string, client: EtcdClient) {
    this.name = name;
    this.#writers = Array.from({ length: PUTS_IN_FLIGHT }, () => this.#write(client));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
  }

  async #write(client: EtcdClient): Promise<void> {
    while (!this.#isStopped) {
      const key = `${this.name}/${this.#nextKey++}`;
      const outcome = await client.put(key, 'v', { timeoutMs: 1000 }).then(
        (): Outcome => 'acknowledged',
        (error: unknown) => (error instanceof RequestError ? error.outcome : Promise.reject(error)),
      );
      this.outcomes.set(key, outcome);
      this.counts[outcome]++;
      if (outcome !== 'acknowledged') await sleep(20);
    }
  }
}

test('a put is applied at most once, and as reported', needs('haproxy', 'nginx'), async (t) => {
  const args = ['--heartbeat-interval=50', '--election-timeout=500'];
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args });
  t.after(() => cluster.dispose());
  const hosts = cluster.members.map(({ clientURL }) => new URL(clientURL).host);
  const httpMode = await startHaproxy(t, 'http', hosts);
  const urls = {
    'HAProxy in mode http': httpMode,
    'HAProxy in mode tcp': await startHaproxy(t, 'tcp', hosts),
    nginx: await startNginx(t, hosts),
    'the gRPC proxy': (await startGrpcProxy(t, hosts.join())).url,
    'the gRPC proxy and HAProxy': (await startGrpcProxy(t, httpMode)).url,
  };
  const routes = Object.entries(urls).map(([name, url]) => new Route(name, clientOf(t, url)));
  const stopWriting = (): Promise<unknown> => Promise.all(routes.map((route) => route.stop()));
  t.after(stopWriting);
  const everyRouteWrites = async (): Promise<void> => {
    for (const { name, counts } of routes) {
      const target = counts.acknowledged + 2 * PUTS_IN_FLIGHT;
      await until(`writes through ${name}`, () => counts.acknowledged >= target);
    }
  };

  await everyRouteWrites();
  for (let kills = 0; kills < hosts.length || routes.some(({ counts }) => counts.unknown === 0); kills++) {
    assert.ok(kills < MAX_KILLS, 'the kills interrupt a put on every route');
    const member = cluster.members[kills % hosts.length] as TestMember;
    await member.end('SIGKILL');
    cluster.startMember(member, 'existing');
    await cluster.healthy();
    await everyRouteWrites();
  }
  await stopWriting();

  const direct = clientOf(t, cluster.members[0]?.clientURL as string);
  for (const { name, outcomes, counts } of routes) {
    await t.test(`through ${name}`, async (t) => {
      const { kvs } = await eventually('the keys', TIMEOUT_MS, () =>
        direct.kv.range(prefixRange(`${name}/`)),
      );
      const versions = new Map(kvs.map(({ key, version }) => [text(key), version]));
      const wrong = [...outcomes]
        .map(([key, outcome]) => ({ key, outcome, version: versions.get(key) ?? 0 }))
        .filter(({ outcome, version }) => !ALLOWED_VERSIONS[outcome].includes(version));
      t.diagnostic(JSON.stringify(counts));
      assert.deepEqual(wrong, []);
    });
  }
});

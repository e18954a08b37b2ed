// Patroni on three members: one pair of PostgreSQL servers coordinates through the v2 API, another through the v3 API.
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { TestCluster } from '../../harness/cluster.ts';
import { freePort } from '../../harness/process.ts';
import { check, retry, run, type Scenario, start, stop, whenOk, writeDocuments } from './scenario.ts';

/** Debian keeps the server's programs out of PATH. */
const DEBIAN_ROOT = '/usr/lib/postgresql';
const debianVersion = existsSync(DEBIAN_ROOT) ? readdirSync(DEBIAN_ROOT).at(-1) : undefined;
const BIN_DIR = debianVersion === undefined ? '' : join(DEBIAN_ROOT, debianVersion, 'bin');
/** PostgreSQL refuses to run as root. */
const AS_NOBODY = ['unshare', '--map-user=65534', '--map-group=65534'];

type Api = 'v2' | 'v3';

interface Server {
  readonly name: string;
  readonly restUrl: string;
  readonly port: number;
  readonly patroni: ChildProcess;
}

interface Pair {
  readonly api: Api;
  readonly first: Server;
  readonly second: Server;
}

export async function startPatroni(
  clientPorts: readonly number[],
  api: Api,
  role: 'primary' | 'replica',
  dcs: object = { ttl: 20, loop_wait: 1, retry_timeout: 9 },
): Promise<Server> {
  const [port, restPort] = [await freePort(), await freePort()];
  const name = `${api}_${port}`;
  const addresses = (at: number): object => ({
    listen: `127.0.0.1:${at}`,
    connect_address: `127.0.0.1:${at}`,
  });
  const config = writeDocuments(`${name}.yaml`, {
    name,
    scope: api,
    [api === 'v2' ? 'etcd' : 'etcd3']: {
      hosts: clientPorts.map((clientPort) => `127.0.0.1:${clientPort}`),
    },
    restapi: addresses(restPort),
    watchdog: { mode: 'off' },
    bootstrap: {
      dcs,
      initdb: ['no-sync', 'no-locale', { auth: 'trust' }],
    },
    postgresql: {
      ...addresses(port),
      bin_dir: BIN_DIR,
      data_dir: resolve(name),
      pgpass: resolve(`${name}.pgpass`),
      authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
      basebackup: ['no-sync', { checkpoint: 'fast' }],
      // With mmap, a killed server leaves nothing in /dev/shm.
      parameters: { unix_socket_directories: '.', fsync: 'off', dynamic_shared_memory_type: 'mmap' },
    },
  });
  const patroni = start(name, [...AS_NOBODY, '--ipc', 'patroni', config]);
  const restUrl = `http://127.0.0.1:${restPort}`;
  await whenOk(`${restUrl}/${role}`);
  return { name, restUrl, port, patroni };
}

function sql({ port }: Server, statement: string): Promise<string> {
  return run(join(BIN_DIR, 'psql'), ['-XAtc', statement, `postgresql://postgres@127.0.0.1:${port}/postgres`]);
}

async function assertReplicates(from: Server, to: Server, table: string): Promise<void> {
  await retry(() => sql(from, `create table if not exists ${table} as select 42`));
  assert.equal(await retry(() => sql(to, `table ${table}`)), '42');
}

async function assertHoldsLeaderKey(cluster: TestCluster, api: Api, server: Server): Promise<void> {
  const member = await cluster.leader();
  const key = `/service/${api}/leader`;
  const holder: unknown =
    api === 'v3' ? await member.get(key) : JSON.parse(await member.v2('GET', key)).node?.value;
  assert.equal(holder, server.name);
}

export const patroni: Scenario = {
  title: 'Patroni (v2 and v3)',
  programs: ['patroni', 'patronictl', join(BIN_DIR, 'postgres')],
  async run() {
    check('each pair elects a primary, which replicates');
    const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
    const ports = cluster.members.map(({ clientPort }) => clientPort);
    const pairs = await Promise.all(
      (['v2', 'v3'] as const).map(async (api): Promise<Pair> => {
        const first = await startPatroni(ports, api, 'primary');
        const second = await startPatroni(ports, api, 'replica');
        await assertReplicates(first, second, 'bootstrapped');
        await assertHoldsLeaderKey(cluster, api, first);
        return { api, first, second };
      }),
    );
    const onBoth = (step: (pair: Pair) => Promise<void>): Promise<unknown> => Promise.all(pairs.map(step));

    check('patronictl switches over');
    await onBoth(async ({ api, first, second }) => {
      // Patroni refuses a candidate until it has published its state.
      await retry(async () => {
        const { members }: { members: { lag?: unknown }[] } = JSON.parse(
          await whenOk(`${first.restUrl}/cluster`),
        );
        assert.ok(members.some(({ lag }) => lag === 0));
      });
      await run('patronictl', [
        '-c',
        `${first.name}.yaml`,
        'switchover',
        '--candidate',
        second.name,
        '--force',
      ]);
      await assertReplicates(second, first, 'switched');
      // Patroni never applies a change of the configuration that arrives while it takes the server to be starting.
      await whenOk(`${first.restUrl}/replica`);
      await assertHoldsLeaderKey(cluster, api, second);
    });

    check('after SIGKILL of the Raft leader, the primary stays and configuration changes arrive');
    await (await cluster.leader()).end('SIGKILL');
    await cluster.leader();
    await onBoth(async ({ api, first, second }) => {
      const body = JSON.stringify({ postgresql: { parameters: { work_mem: '7MB' } } });
      await retry(async () =>
        assert.ok((await fetch(`${second.restUrl}/config`, { method: 'PATCH', body })).ok),
      );
      for (const server of [first, second]) {
        await retry(async () => assert.match(await whenOk(`${server.restUrl}/config`), /7MB/));
        await retry(async () => assert.equal(await sql(server, 'show work_mem'), '7MB'));
      }
      await assertHoldsLeaderKey(cluster, api, second);
    });

    check('the replica takes over when the leader key of a crashed primary expires');
    await onBoth(async ({ api, first, second }) => {
      await stop(second.patroni, 'SIGKILL');
      process.kill(Number.parseInt(readFileSync(join(second.name, 'postmaster.pid'), 'utf8'), 10), 'SIGQUIT');
      await whenOk(`${first.restUrl}/primary`);
      await assertHoldsLeaderKey(cluster, api, first);
      assert.equal(await retry(() => sql(first, 'delete from switched')), 'DELETE 1');
    });
  },
};

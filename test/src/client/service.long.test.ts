// Runs examples/service.ts as three processes, and takes down the one that runs the schedule in every way.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { transform } from 'esbuild';
import { Child } from '../harness/child.ts';
import { freePort, projectRoot, temporaryDirectory } from '../harness/process.ts';
import { until } from './servers.ts';

const NAMES = ['a', 'b', 'c'];
const TTL_SECONDS = 3;

interface Line {
  readonly name: string;
  readonly event: string;
  readonly period: string;
  readonly atMs: number;
}

test('the example service runs no tick twice and loses no job under kills, freezes and wipes', async (t) => {
  const directory = temporaryDirectory();
  const source = readFileSync(join(projectRoot, 'examples', 'service.ts'), 'utf8');
  writeFileSync(
    join(directory.path, 'service.mjs'),
    (await transform(source, { loader: 'ts', target: 'node26' })).code,
  );
  mkdirSync(join(directory.path, 'node_modules'));
  symlinkSync(projectRoot, join(directory.path, 'node_modules', 'quorate'));

  const peers: string[] = [];
  const clientPorts = new Map<string, number>();
  for (const name of NAMES) {
    peers.push(`${name}=http://127.0.0.1:${await freePort()}`);
    clientPorts.set(name, await freePort());
  }
  const etcd = new EtcdClient({ endpoints: [...clientPorts.values()].map((port) => `127.0.0.1:${port}`) });
  const replicas = new Map<string, Child>();
  t.after(async () => {
    etcd.close();
    await Promise.all([...replicas.values()].map((replica) => replica.kill()));
    directory.dispose();
  });

  const lines: Line[] = [];
  const linesOf = (event: string): Line[] => lines.filter((line) => line.event === event);
  const start = (name: string): Promise<void> => {
    const env = {
      PEERS: peers.join(),
      CLIENT_PORT: String(clientPorts.get(name)),
      TTL_SECONDS: String(TTL_SECONDS),
    };
    const onOutput = (text: string): void => {
      for (const [, event = '', period = ''] of text.matchAll(/^(tick|ordered|started|ended) (\S+)$/gm))
        lines.push({ name, event, period, atMs: performance.now() });
    };
    const replica = new Child([process.execPath, 'service.mjs', name], {
      cwd: directory.path,
      env,
      onOutput,
    });
    replicas.set(name, replica);
    return replica.prints('is ready');
  };
  /** Waits for a new order from a replica other than `except`, and returns that replica. */
  const nextOrder = async (except?: string): Promise<[string, Child]> => {
    const seen = linesOf('ordered').length;
    const find = (): Line | undefined =>
      linesOf('ordered')
        .slice(seen)
        .find(({ name }) => name !== except);
    await until('an order', () => find() !== undefined);
    const name = find()?.name ?? '';
    return [name, replicas.get(name) as Child];
  };

  await Promise.all(NAMES.map(start));
  for (const fault of ['kill', 'freeze', 'wipe']) {
    const [name, replica] = await nextOrder();
    // A freeze between a claim's last check and the handler's first line would print that line late, which looks like a second run.
    const isStarted = ({ period }: Line): boolean => period === linesOf('ordered').at(-1)?.period;
    if (fault === 'freeze') await until('the start of the order', () => linesOf('started').some(isStarted));
    replica.signal(fault === 'freeze' ? 'SIGSTOP' : 'SIGKILL');
    await nextOrder(name);
    if (fault === 'wipe') rmSync(join(directory.path, `${name}.service.etcd`), { recursive: true });
    if (fault === 'freeze') replica.signal('SIGCONT');
    else await start(name);
    await until('three registrations', async () => (await etcd.count('replicas/')) === 3);
  }

  // SIGTERM in the middle of a job lets the job finish there.
  const seen = linesOf('started').length;
  await until('a running job', () => linesOf('started').length > seen);
  const running = linesOf('started').at(-1) as Line;
  assert.equal(await replicas.get(running.name)?.end('SIGTERM'), 0, replicas.get(running.name)?.output);
  assert.equal(await etcd.get(`invoices/${running.period}`), running.name);
  assert.equal(await etcd.get(`replicas/${running.name}`), undefined);

  const ordered = linesOf('ordered').map(({ period }) => `invoices/${period}`);
  await until('an invoice for every order', async () => {
    const invoices = await etcd.getAll('invoices/');
    return ordered.every((key) => invoices.has(key));
  });
  for await (const { key, version } of etcd.list('invoices/')) assert.equal(version, 1, key);
  const ticks = linesOf('tick').map(({ period }) => period);
  assert.deepEqual(ticks, [...new Set(ticks)]);
  // A job may start again while it is running only after the lease of the first run has had time to expire.
  const open = new Map<string, Line>();
  for (const line of lines) {
    const earlier = open.get(line.period);
    if (line.event === 'ended' && earlier?.name === line.name) open.delete(line.period);
    if (line.event !== 'started') continue;
    assert.ok(
      earlier === undefined || line.atMs - earlier.atMs > (TTL_SECONDS * 1000) / 2,
      `${line.period} ran twice at once`,
    );
    open.set(line.period, line);
  }
  t.diagnostic(`${ticks.length} ticks, ${ordered.length} orders, ${linesOf('started').length} deliveries`);
});

// etcdctl top on one cluster: what it counts, who may see it, and members that cannot respond.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '@quorate/client';
import { services, WatchCreateRequest, WatchRequest } from '@quorate/proto';
import { connectGrpc } from '@quorate/wire';
import { runCommand } from '../conformance/run-command.ts';
import { Child } from '../harness/child.ts';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';
import { noTerminal, onTerminal } from '../harness/terminal.ts';
import { hasGoEtcd } from '../harness/tools.ts';
import { startGrpcProxy } from '../proxy/fixtures.ts';

const cluster = await TestCluster.start({
  kinds: ['ours', 'ours', hasGoEtcd ? 'go' : 'ours'],
  args: ['--unsafe-no-fsync', '--bcrypt-cost=4'],
  ourArgs: ['--warning-unary-request-duration=1us'],
});
const [m1, m2, m3] = cluster.members as [TestMember, TestMember, TestMember];
const client = new EtcdClient({ endpoints: [m1.clientURL] });
after(() => {
  client.close();
  return cluster.dispose();
});

const etcdctl = (...args: string[]) =>
  runCommand(process.execPath, [command('etcdctl'), `--endpoints=${m1.clientURL}`, ...args]);

async function top(...args: string[]) {
  const { stdout, stderr } = await etcdctl('top', '--once', '-w', 'json', ...args);
  assert.notEqual(stdout, '', stderr);
  return JSON.parse(stdout);
}

type Row = Record<string, string | number>;

/** Asserts that a row has all these fields, and returns it. */
function find(rows: Row[], fields: Row): Row {
  const row = rows.find((one) => Object.entries(fields).every(([name, value]) => one[name] === value));
  assert.ok(row, `${JSON.stringify(fields)} in ${JSON.stringify(rows)}`);
  return row;
}

const bytes = (text: string): Buffer => Buffer.from(text);

test('requests over gRPC, the gateway and v2 are counted by prefix, and keys cannot control the terminal', async () => {
  const pods = '/registry/pods/default/';
  await Promise.all(
    Array.from({ length: 20 }, (_, at) => client.kv.put(`${pods}p${at}`, 'secret'.repeat(200))),
  );
  await m1.put(`${pods}gateway`, 'v');
  await etcdctl('get', '--prefix', '/registry/pods/');
  await etcdctl('del', '--prefix', `${pods}p1`);
  await m1.call('kv/txn', { success: ['/a/k', '/b/k'].map((key) => ({ request_put: { key: btoa(key) } })) });
  await assert.rejects(m1.call('kv/put', { key: btoa('/leased/k'), lease: 5 }));
  await client.kv.put('/\x1b[2J\x07/k', 'v');
  for (const name of ['a', 'b']) await m1.v2('PUT', `/old/${name}?value=v`);
  await m1.v2('GET', '/old?recursive=true');
  await m1.v2('GET', '/old/missing');

  const { prefixes, clients, slowest, isSampled } = await top();
  const written = find(prefixes, { name: pods, api: 'v3', requests: 22, writes: 22, keysScanned: 11 });
  assert.ok(Number(written['bytesIn']) > 24_000);
  assert.ok(
    Number(find(prefixes, { name: '/registry/pods/', writes: 0, keysScanned: 21 })['bytesOut']) > 24_000,
  );
  for (const name of ['/a/', '/b/', '/\\x1b[2J\\x07/']) find(prefixes, { name, requests: 1, errors: 0 });
  find(prefixes, { name: '/leased/', errors: 1 });
  find(prefixes, { name: '/old/', api: 'v2', requests: 4, writes: 2, errors: 1, keysScanned: 3 });
  find(clients, { name: '127.0.0.1' });
  assert.deepEqual([slowest.length, isSampled], [20, false]);
  const { stdout } = await etcdctl('top', '--once', '--sort=out');
  assert.match(stdout, /PREFIX\n.* \/registry\/pods\/\n/);
  assert.doesNotMatch(stdout, /[^\P{Cc}\n]|secret/u);
  assert.doesNotMatch(await (await fetch(`${m1.clientURL}/metrics`)).text(), /registry/);
});

test('the slow-request log names the client and the key, and no value', async () => {
  await eventually('a logged put', 20_000, async () => {
    await client.kv.put('/slow/k', 'secret');
    return /request stats.*127\.0\.0\.1:\d+.*\/slow\/k/.test(m1.log) || undefined;
  });
  assert.doesNotMatch(m1.log, /secret/);
});

test('the event-loop lag leaves out the sampling interval', async () => {
  await eventually('a small lag', 20_000, async () => {
    const page = await (await fetch(`${m1.clientURL}/metrics`)).text();
    const max = Number(/^nodejs_eventloop_lag_max_seconds (.*)/m.exec(page)?.[1]);
    await sleep(500);
    return (max > 0 && max < 0.15) || undefined;
  });
});

test('a watcher that does not read shows its lag, and history shows in the space of its prefix', async (t) => {
  const channel = connectGrpc({ host: '127.0.0.1', port: m1.clientPort });
  const v2Watch = await fetch(`${m1.clientURL}/v2/keys/old?wait=true&recursive=true`);
  t.after(() => channel.close({ force: true }));
  const stream = channel.stream(services.Watch.Watch.path);
  const createRequest = WatchCreateRequest.create({ key: bytes('/hot/'), rangeEnd: bytes('/hot0') });
  stream.send(WatchRequest.encode(WatchRequest.create({ createRequest })));
  await new Promise((resolve) => {
    stream.onMessage = resolve;
  });
  stream.pause();
  for (let count = 0; count < 40; count++) await client.kv.put('/hot/k', 'x'.repeat(500_000));
  const { ID } = await m1.call('lease/grant', { TTL: 600 });
  await m1.call('kv/put', { key: btoa('/leased/k'), lease: ID });

  const { watchers, leases, methods } = await top();
  assert.ok(find(watchers, { range: 'prefix /hot/', count: 1 }) === watchers[0] && watchers[0].lag > 0);
  find(watchers, { api: 'v2', range: 'prefix /old/', lag: 0 });
  assert.ok(Number(find(methods, { name: 'Watch/Watch', requests: 1 })['bytesOut']) > 500_000);
  assert.deepEqual(leases, [{ user: '(anonymous)', client: '127.0.0.1', leases: 1, keys: 1 }]);
  const [largest, ...others] = (await top('--space')).prefixes;
  find([largest], { name: '/hot/', keys: 1, revisions: 40 });
  assert.deepEqual(
    [largest.liveBytes, largest.historyBytes].map((size) => Math.round(size / 500_000)),
    [1, 39],
  );
  // 21 puts and 11 deletes.
  find(others, { name: '/registry/pods/default/', keys: 10, revisions: 32 });

  find((await top('--space', '/registry/')).prefixes, { name: '/registry/pods/', keys: 10 });

  stream.cancel();
  await v2Watch.body?.cancel();
  await eventually('no watchers', 20_000, async () => (await top()).watcherCount === 0 || undefined);
});

test('--cluster adds up the members, and names those without data', async () => {
  for (const member of [m1, m2]) await member.put('/both/k', 'v');
  const { members, prefixes, leaseCount } = await top('--cluster');
  find(prefixes, { name: '/both/', requests: 2 });
  assert.equal(leaseCount, 1);
  assert.deepEqual(
    members.map(({ state }: Row) => state),
    ['ok', 'ok', hasGoEtcd ? 'unsupported' : 'ok'],
  );
});

test('a proxy passes the reports on, unless it has a namespace', async (t) => {
  const [plain, namespaced] = await Promise.all([
    startGrpcProxy(t, m1.clientURL),
    startGrpcProxy(t, m1.clientURL, '--namespace=team/'),
  ]);
  const topAt = (url: string, mode: string) =>
    spawnSync(process.execPath, [command('etcdctl'), `--endpoints=${url}`, 'top', mode], {
      encoding: 'utf8',
    });
  assert.match(topAt(plain.url, '--space').stdout, /\/both\//);
  for (const mode of ['--once', '--space']) {
    const { status, stdout, stderr } = topAt(namespaced.url, mode);
    assert.deepEqual([status, stdout], [1, '']);
    assert.match(stderr, /--namespace .* connect to a member/);
  }
});

test('the live view follows its keys, and restores the terminal', { skip: noTerminal }, async (t) => {
  const program = onTerminal([process.execPath, command('etcdctl'), `--endpoints=${m1.clientURL}`, 'top']);
  const child = new Child(['script', ...program], { isInteractive: true });
  t.after(() => child.end('SIGTERM'));
  await child.prints('PREFIX', 30_000);
  child.type('s2q');
  assert.equal(await child.ended, 0);
  await child.exited;
  const screen = child.stdout;
  const last = screen.slice(screen.lastIndexOf('\x1b[H'));
  assert.ok(
    /sort \(writes\).*USER/s.test(last) && !last.includes('PREFIX') && last.endsWith('\x1b[?1049l'),
    last,
  );
});

test('it needs the root role, and v2 keys need the v2 root role', async () => {
  const v2 = (path: string, method: string, body?: string) =>
    fetch(`${m1.clientURL}/v2/${path}`, {
      method,
      headers: { authorization: `Basic ${btoa('root:v2')}`, 'content-type': 'application/json' },
      body: body ?? null,
    });
  assert.ok((await v2('auth/users/root', 'PUT', '{"user":"root","password":"v2"}')).ok);
  assert.ok((await v2('auth/enable', 'PUT')).ok);
  const watch = await v2('keys/private/k?wait=true', 'GET');
  const hidden = await top();
  assert.ok(hidden.isV2Hidden);
  assert.doesNotMatch(JSON.stringify(hidden), /private|"api":"v2"|"root"/);
  const shown = await top('--v2-user=root:v2');
  find(shown.users, { name: 'root', api: 'v2' });
  find(shown.watchers, { range: 'key /private/k', user: 'root' });
  assert.match((await etcdctl('top', '--once', '--v2-user=root:wrong')).stderr, /v2 credentials are wrong/);
  await watch.body?.cancel();

  const v2Root = new EtcdClient({ endpoints: [m1.clientURL], username: 'root', password: 'v2' });
  for (const name of ['root', 'ann']) await v2Root.auth.userAdd({ name, password: 'pw' });
  await v2Root.auth.userGrantRole('root', 'root');
  await v2Root.auth.enable().finally(() => v2Root.close());
  for (const mode of ['--once', '--space']) {
    assert.match((await etcdctl('top', mode, '--user=ann:pw')).stderr, /permission denied.*root role/);
    assert.equal((await etcdctl('top', mode)).code, 1);
  }
  find((await top('--user=root:pw')).users, { name: 'ann', errors: 2 });
  assert.equal((await etcdctl('auth', 'disable', '--user=root:pw')).code, 0);
});

test('a member responds without a quorum, and a frozen one is named', async () => {
  m2.signal('SIGSTOP');
  await m3.end('SIGKILL');
  const { code, stdout, stderr } = await etcdctl('top', '--once', '--cluster');
  // Standard error would write over the live view.
  assert.deepEqual([code, stderr], [1, '']);
  assert.match(stdout, /^Last \d+ s: .*\nm2: .*\nm3: no connection: .*PREFIX\n/s);
});

// Runs on Windows or under Wine, in a project that has installed the package, or in a built checkout.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { eventually, freePort, until } from '@quorate/base/testing';

const bin = join(createRequire(resolve('package.json')).resolve('quorate/package.json'), '..', 'bin');
const cwd = mkdtempSync(join(tmpdir(), 'quorate-windows-'));
const tools = join(cwd, 'my tools & (more)');
const env = { ...process.env, PATH: `${tools};${process.env.PATH}`, ETCDCTL_COMMAND_TIMEOUT: '30s' };
const children = [];
const address = async () => `127.0.0.1:${await freePort()}`;

function start(name, ...args) {
  children.push(
    spawn(process.execPath, [join(bin, name), ...args], { cwd, env, stdio: ['ignore', 'ignore', 'inherit'] }),
  );
  return children.at(-1);
}
async function run(name, ...args) {
  const options = { cwd, env, timeout: 60_000 };
  return (await promisify(execFile)(process.execPath, [join(bin, name), ...args], options)).stdout.trim();
}
const at = (endpoint, ...args) => run('etcdctl', `--endpoints=${endpoint}`, ...args);
const ready = (endpoint) =>
  eventually(
    `${endpoint} is healthy`,
    60_000,
    async () => (await fetch(`http://${endpoint}/health`)).ok || undefined,
  );

const members = [];
for (const name of ['a', 'b', 'c'])
  members.push({ name, client: await address(), peer: `http://${await address()}` });
const etcdctl = (...args) => at(members[0].client, ...args);

const logOf = (name) => readFileSync(join(cwd, `${name}.log`), 'utf8');

function startMember(member, ...flags) {
  const { name, client, peer } = member;
  member.process = start(
    'etcd',
    ...[`--name=${name}`, `--log-outputs=${name}.log`, '--snapshot-count=10', '--snapshot-catchup-entries=5'],
    ...[`--listen-client-urls=http://${client}`, `--advertise-client-urls=http://${client}`],
    ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`],
    ...flags,
  );
}

before(async () => {
  mkdirSync(tools);
  // The batch file passes its arguments on, as those of npm do.
  writeFileSync(join(tools, 'job.cmd'), `@"${process.execPath}" record.cjs %*\r\n`);
  writeFileSync(join(tools, 'fail.bat'), '@exit 7\r\n');
  const seen = 'JSON.stringify({ args: process.argv.slice(2), env: process.env })';
  writeFileSync(
    join(cwd, 'record.cjs'),
    `const fs = require('fs'); fs.writeFileSync('new', ${seen}); fs.renameSync('new', process.argv[2]);`,
  );
  const cluster = members.map(({ name, peer }) => `${name}=${peer}`).join();
  for (const member of members) startMember(member, `--initial-cluster=${cluster}`);
  for (const { client } of members) await ready(client);
});
after(() => {
  for (const child of children) child.kill();
});

const TEXTS = [
  'a b',
  '',
  'a&echo.>injected',
  'a|b',
  '"',
  '"&echo.>injected&"',
  '!PATH!',
  '^',
  'a^&b',
  '<(a)>',
  'a\\',
  '\\"',
  'Zürich',
];

/** The arguments and the environment with which job.cmd ran. */
async function recorded(name) {
  await until(() => existsSync(join(cwd, name)), 60_000);
  assert.ok(!existsSync(join(cwd, 'injected')));
  return JSON.parse(readFileSync(join(cwd, name), 'utf8'));
}

test('lock passes text to a batch file, found by its name or its path', async () => {
  for (const [name, command] of Object.entries({ named: 'job', path: join(tools, 'job.cmd') })) {
    await etcdctl('lock', 'a&b|"%PATH%^', '--', command, name, ...TEXTS);
    const { args, env } = await recorded(name);
    assert.deepEqual(args, [name, ...TEXTS]);
    assert.match(env.ETCD_LOCK_KEY, /^a&b\|"%PATH%\^\/\w+$/);
  }
});

test('lock reports a failed, unknown or refused command, and unlocks', async () => {
  await assert.rejects(etcdctl('lock', 'refused', 'fail'), { code: 7 });
  await assert.rejects(etcdctl('lock', 'refused', 'unknown'), /spawn unknown ENOENT/);
  for (const text of ['a\necho.>injected', 'a\rb', '%PATH%', '100%'])
    await assert.rejects(
      etcdctl('lock', 'refused', 'job', text),
      /cannot pass .* to the batch file job: cmd.exe would interpret/,
    );
  for (const name of ['a^b.cmd', 'document.js']) writeFileSync(join(tools, name), '@exit 0\r\n');
  await assert.rejects(etcdctl('lock', 'refused', 'a^b'), /cmd.exe would interpret a \^/);
  await assert.rejects(etcdctl('lock', 'refused', 'document'), /spawn document ENOENT/);
  assert.equal(await etcdctl('get', '--prefix', 'refused'), '');
});

test('a batch file in the working directory runs only if its path is given, or PATH has no such command', async () => {
  for (const name of ['node.cmd', 'fail.cmd', 'local.cmd']) writeFileSync(join(cwd, name), '@exit 9\r\n');
  assert.equal(await etcdctl('lock', 'search', '--', 'node', '-v'), process.version);
  await assert.rejects(etcdctl('lock', 'search', 'fail'), { code: 7 });
  for (const command of ['.\\fail', './node', 'local'])
    await assert.rejects(etcdctl('lock', 'search', command), { code: 9 });
});

test('dump-logs runs a batch file as its stream decoder', async () => {
  writeFileSync(
    join(cwd, 'decode.cjs'),
    "require('readline').createInterface(process.stdin).on('line', () => console.log('OK|' + process.argv[2]));",
  );
  writeFileSync(join(tools, 'decode.cmd'), `@"${process.execPath}" decode.cjs %*\r\n`);
  // The last snapshot may cover every entry.
  const flags = ['--start-index=1', '--stream-decoder=decode a&b'];
  assert.match(await run('etcdutl', 'dump-logs', ...flags, 'a.etcd'), /\tOK\ta&b$/m);
});

test('watch and exec-watch pass keys and values to a batch file as text', async () => {
  const [key, value] = ['/a&b|"%PATH%^', `${TEXTS.join(' ')} %PATH%\necho.>injected`];
  const watch = (...args) => start('etcdctl', `--endpoints=http://${members[0].client}`, ...args);
  await etcdctl('put', key, value);
  watch('watch', '--rev=1', key, '--', 'job', 'v3', ...TEXTS);
  const v3 = await recorded('v3');
  assert.deepEqual(v3.args, ['v3', ...TEXTS]);
  assert.deepEqual(
    [v3.env.ETCD_WATCH_KEY, v3.env.ETCD_WATCH_VALUE].map((text) => JSON.parse(text)),
    [key, value],
  );

  await etcdctl('set', key, value);
  watch('exec-watch', '--after-index=1', key, '--', 'job', 'v2', ...TEXTS);
  const v2 = await recorded('v2');
  assert.deepEqual(v2.args, ['v2', ...TEXTS]);
  assert.deepEqual([v2.env.ETCD_WATCH_KEY, v2.env.ETCD_WATCH_VALUE], [key, value]);

  for (const command of [
    ['watch', '--rev=1'],
    ['exec-watch', '--after-index=1'],
  ])
    await assert.rejects(
      etcdctl(...command, key, '--', 'job', '%ETCD_WATCH_VALUE%'),
      /cmd.exe would interpret/,
    );
});

test('etcd prints its version and its help, and reads a config file', async () => {
  assert.match(await run('etcd', '--version'), /^Go OS\/Arch: win/m);
  assert.match(await run('etcd', '--help'), /^Usage:/);
  const [client, peer] = [await address(), await address()];
  const urls = {
    'listen-client-urls': `http://${client}`,
    'advertise-client-urls': `http://${client}`,
    'listen-peer-urls': `http://${peer}`,
  };
  writeFileSync(join(cwd, 'etcd.json'), JSON.stringify({ ...urls, 'log-level': 'error' }));
  start('etcd', '--config-file=etcd.json');
  await ready(client);
});

test('a unix:// listener fails with the reason', () =>
  assert.rejects(
    run('etcd', '--name=unix', '--listen-peer-urls=unix://peer:1'),
    /listen unix peer:1: Node.js has no Unix sockets on Windows/,
  ));

for (const proxy of ['gateway', 'grpc-proxy']) {
  test(`etcd ${proxy} forwards requests`, async () => {
    const listen = await address();
    start('etcd', proxy, 'start', `--listen-addr=${listen}`, `--endpoints=${members[0].client}`);
    await ready(listen);
    await at(listen, 'put', proxy, 'forwarded');
    assert.equal(await etcdctl('get', proxy, '--print-value-only'), 'forwarded');
  });
}

test('etcd discovery-service stores its tokens itself', async () => {
  const listen = await address();
  start('etcd', 'discovery-service', `--listen-addr=${listen}`);
  const token = await eventually('a token', 60_000, async () =>
    (await fetch(`http://${listen}/new?size=1`)).text(),
  );
  const member = { name: 'discovered', client: await address(), peer: `http://${await address()}` };
  startMember(member, `--discovery=${token}`);
  await ready(member.client);
});

test('a killed leader catches up from a snapshot, and a saved snapshot restores', async () => {
  const statuses = JSON.parse(
    await at(members.map(({ client }) => client).join(), 'endpoint', 'status', '-w', 'json'),
  );
  const leader = members[statuses.findIndex(({ Status }) => Status.leader === Status.header.member_id)];
  const { client } = members.find((member) => member !== leader);
  leader.process.kill('SIGKILL');
  await once(leader.process, 'exit');
  const put = async (key) => {
    const body = JSON.stringify({ key: btoa(key), value: btoa('kept') });
    return (await fetch(`http://${client}/v3/kv/put`, { method: 'POST', body })).ok || undefined;
  };
  for (let n = 0; n < 50; n++) await eventually('a put', 60_000, () => put(`missed/${n}`));
  const hasCompacted = ({ name }) =>
    [...logOf(name).matchAll(/"compact-index":(\d+)/g)].some(
      ([, index]) => index > statuses[0].Status.raftIndex + 10,
    );
  await eventually('compacted logs', 60_000, async () => {
    await put('filler');
    return members.every((member) => member === leader || hasCompacted(member)) || undefined;
  });
  const count = async (endpoint) =>
    JSON.parse(await at(endpoint, 'get', '--prefix', 'missed/', '-w', 'json')).count;

  startMember(leader);
  await ready(leader.client);
  assert.equal(await count(leader.client), 50);
  assert.match(logOf(leader.name), /received and saved database snapshot/);

  await at(leader.client, 'snapshot', 'save', 'saved.db');
  const restored = { name: 'restored', client: await address(), peer: `http://${await address()}` };
  const identity = ['--name=restored', `--initial-cluster=restored=${restored.peer}`];
  await run(
    'etcdutl',
    'snapshot',
    'restore',
    'saved.db',
    ...identity,
    `--initial-advertise-peer-urls=${restored.peer}`,
  );
  startMember(restored);
  await ready(restored.client);
  assert.equal(await count(restored.client), 50);
});

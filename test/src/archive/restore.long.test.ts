// A directory archive with real members: exact restores, encryption, undo, and a learner in a Go cluster.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { archiveHoldsData } from '@quorate/server/internal';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { freePort } from '../harness/process.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';
import { startGrpcProxy } from '../proxy/fixtures.ts';
import { goCtl } from '../snapshot/tools.ts';
import { archived, identityOf, restored, run, scratch } from './tools.ts';

const hasAge = spawnSync('age', ['--version']).status === 0;
const objectsIn = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\/(log|base)-/.test(name))
    .sort();

async function stateOf(member: TestMember) {
  const { revision } = await member.status();
  return {
    revision,
    hash: await member.hashKv(0),
    leases: (await member.call('lease/leases', {}))['leases'],
    users: (await member.call('auth/user/list', {}))['users'],
    v2: (await member.v2('GET', '/?recursive=true&sorted=true')).replace(/"ttl":\d+/g, ''),
  };
}

test('a restore equals the original, and undo reads the archive after a compaction', async (t) => {
  const directory = scratch(t);
  const url = `file://${directory}/archive`;
  const cluster = await TestCluster.start({ kinds: ['ours'], args: ['--archive-url', url] });
  t.after(() => cluster.dispose());
  const member = cluster.members[0]!;
  const client = new EtcdClient({ endpoints: [member.clientURL] });
  t.after(() => client.close());
  await archived(url, member);
  for (let at = 0; at < 30; at++) await member.put(`/app/${at % 10}`, `value ${at}`);
  await client.kv.put('/app/lock', 'held', { lease: (await client.lease.grant(3600)).ID });
  await member.call('auth/user/add', { name: 'ann', password: 'secret' });
  await member.v2('PUT', '/dir/key?value=two&ttl=3600');
  await member.call('kv/compaction', { revision: 12, physical: true });
  const before = await stateOf(member);
  const time = new Date().toISOString();

  // A graceful restart and a crash both continue the span.
  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    await archived(url, member);
    await member.end(signal);
    cluster.startMember(member, 'existing');
    await cluster.healthy();
  }
  await client.kv.deleteRange({ key: '/app/', rangeEnd: '/app0' });
  await member.v2('DELETE', '/dir?recursive=true');
  await member.put('/app/3', 'newer');
  await member.call('kv/compaction', { revision: before.revision + 2, physical: true });
  await archived(url, member);
  const spans = (await run('etcdutl', ['archive', 'list', url, '-w', 'json'])).trim().split('\n');
  assert.deepEqual(
    spans.map((line) => JSON.parse(line).lastRevision),
    [before.revision + 2],
  );
  assert.equal(await archiveHoldsData(url), true);

  assert.deepEqual(await stateOf(await restored(t, [url, '--time', time, '--bump-revision=0'])), before);
  const bumped = await restored(t, [url, `--revision=${before.revision}`]);
  assert.equal((await bumped.status()).revision, before.revision + 1e9);
  await assert.rejects(bumped.call('kv/range', { key: 'YQ==', revision: before.revision }), /compacted/);

  const undo = [
    `--endpoints=${member.clientURL}`,
    '--command-timeout=30s',
    'undo',
    '/app/',
    `--archive-url=${url}`,
  ];
  const proxy = await startGrpcProxy(t, member.clientURL, '--namespace=/other');
  assert.match(
    await run('etcdctl', [`--endpoints=${proxy.url}`, ...undo.slice(1), '--span=1', '--rev=31', '--yes'], 1),
    /needs a member's endpoint/,
  );
  assert.match(await run('etcdctl', undo), new RegExp(`--rev ${before.revision} .*10 keys`));
  // The write after the delete may be the mistake too.
  assert.match(await run('etcdctl', [...undo, '--time', time, '--yes'], 1), /cannot tell which change/);
  assert.equal(await member.get('/app/2'), undefined);
  assert.match(
    await run('etcdctl', [...undo, '--time', time, `--until=${before.revision + 1}`, '--yes']),
    /Leaving 1 leased key.*Keeping 1 key/s,
  );
  assert.deepEqual(await Promise.all(['2', '3', 'lock'].map((key) => member.get(`/app/${key}`))), [
    'value 22',
    'newer',
    undefined,
  ]);

  await member.end('SIGTERM');
  assert.match(
    await run('etcdutl', ['archive', 'verify', url]),
    new RegExp(`to revision ${before.revision + 3} `),
  );
  const last = objectsIn(join(directory, 'archive')).at(-1)!;
  truncateSync(join(directory, 'archive', last), 150);
  const named = new RegExp(`${last} is truncated.*last restorable point is revision \\d+`);
  assert.match(await run('etcdutl', ['archive', 'verify', url], 1), named);
  assert.match(await run('etcdutl', ['archive', 'restore', url, `--data-dir=${directory}/new`], 1), named);
  assert.deepEqual(readdirSync(directory), ['archive']);
});

test('encrypted objects open with age, and only with their key', {
  skip: !hasAge && 'needs age',
}, async (t) => {
  const directory = scratch(t);
  const url = `file://${directory}/archive`;
  const keys = ['first', 'second', 'wrong'].map((name) => join(directory, name));
  const [first, second] = keys.map((key) => {
    execFileSync('age-keygen', ['-o', key], { stdio: 'ignore' });
    return execFileSync('age-keygen', ['-y', key], { encoding: 'utf8' }).trim();
  });
  const mistyped = [
    `--data-dir=${directory}/no`,
    `--archive-url=${url}`,
    `--archive-recipient=${first!.slice(0, -1)}`,
  ];
  assert.match(await run('etcd', mistyped, 1), /cannot encrypt to --archive-recipient/);
  assert.equal(existsSync(`${directory}/no`), false);
  // On an empty volume, the member would otherwise wait for its peer first.
  mkdirSync(`${directory}/no`);
  const [client, own, other] = await Promise.all(
    [1, 2, 3].map(async () => `http://127.0.0.1:${await freePort()}`),
  );
  const waiting = [
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${own}`,
    `--initial-advertise-peer-urls=${own}`,
    `--initial-cluster=default=${own},other=${other}`,
  ];
  assert.match(await run('etcd', [...mistyped, ...waiting], 1), /cannot encrypt to --archive-recipient/);

  const cluster = await TestCluster.start({
    kinds: ['ours'],
    args: ['--archive-url', url, `--archive-recipient=${first},${second}`, '--archive-retention=8s'],
  });
  t.after(() => cluster.dispose());
  const member = cluster.members[0]!;
  for (const key of ['a', 'b']) {
    await member.put(key, 'top secret');
    await archived(url, member);
  }
  const root = join(directory, 'archive');
  await eventually('a second base', 60_000, async () => {
    await member.put('b', 'top secret');
    return objectsIn(root).filter((name) => name.includes('manifest')).length > 1 || undefined;
  });
  await member.end('SIGTERM');
  assert.match(await run('etcdutl', ['archive', 'verify', url, `--identity=${keys[0]}`]), /verified from/);
  const plain = objectsIn(root).map((name) => {
    assert.ok(!readFileSync(join(root, name)).includes('top secret'));
    return execFileSync('age', ['-d', '-i', keys[0]!, join(root, name)], { encoding: 'latin1' });
  });
  assert.ok(
    plain.every((text) => text.startsWith('quorate-archive 1 ')) && plain.join().includes('top secret'),
  );
  const restore = ['archive', 'restore', url, `--output=${directory}/out.db`];
  assert.match(await run('etcdutl', restore, 1), /manifest.* is encrypted; pass .*--identity/);
  assert.match(
    await run('etcdutl', [...restore, `--identity=${keys[2]}`], 1),
    /manifest.* is not encrypted to any key/,
  );
  assert.equal(
    await (await restored(t, [url, `--identity=${keys[1]}`, `--identity=${keys[2]}`])).get('b'),
    'top secret',
  );
});

test('a learner archives a Go cluster, and Go etcd restores the result', {
  skip: missing(GO_ETCD),
}, async (t) => {
  const directory = scratch(t);
  const url = `file://${directory}/archive`;
  const cluster = await TestCluster.start({ kinds: ['go'], ourArgs: ['--archive-url', url] });
  t.after(() => cluster.dispose());
  const go = cluster.members[0]!;
  const learner = await cluster.make('ours');
  await go.call('cluster/member/add', { peerURLs: [learner.peerURL], isLearner: true });
  cluster.startMember(learner, 'existing');
  await archived(url, go);
  await go.put('key', 'value');
  await go.call('auth/user/add', { name: 'root', password: 'secret' });
  await archived(url, go);
  await run('etcdutl', ['archive', 'restore', url, `--output=${directory}/out.db`]);

  await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));
  rmSync(go.dataDir, { recursive: true });
  await goCtl('snapshot', 'restore', `${directory}/out.db`, ...identityOf(go));
  cluster.startMember(go, 'new', [go]);
  await cluster.healthy([go]);
  assert.equal(await go.get('key'), 'value');
  assert.equal((await go.status()).revision, 2 + 1e9);
  assert.deepEqual((await go.call('auth/user/list', {}))['users'], ['root']);
});

test('a base that is ahead of the log, as after a crash, passes verification', async (t) => {
  const directory = scratch(t);
  const url = `file://${directory}`;
  const args = ['--archive-url', url, '--archive-retention=20s'];
  const cluster = await TestCluster.start({ kinds: ['ours'], args });
  t.after(() => cluster.dispose());
  const member = cluster.members[0]!;
  const files = (pattern: RegExp): string[] =>
    (readdirSync(directory, { recursive: true }) as string[])
      .filter((name) => pattern.test(name))
      .map((name) => join(directory, name));
  await archived(url, member);
  const [head = ''] = files(/^heads.\d+-[\w-]+$/);
  const earlyHead = readFileSync(head);
  const [earlyLogs, earlyBases] = [files(/log-/), files(/manifest/)];
  await eventually('another base', 60_000, async () => {
    await member.put('key', 'value');
    return files(/manifest-\d+$/).some((name) => !earlyBases.includes(name)) || undefined;
  });
  await member.end('SIGKILL');
  for (const name of files(/log-/)) if (!earlyLogs.includes(name)) rmSync(name);
  assert.match(await run('etcdutl', ['archive', 'verify', url], 1), /is missing/);

  // The entries are missing only if the head says that they were uploaded.
  writeFileSync(head, earlyHead);
  assert.match(await run('etcdutl', ['archive', 'verify', url]), /verified from/);
});

// Prefix quotas on one cluster of processes: every way in, every way to rebuild a store, and who may see them.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command, temporaryDirectory } from '../harness/process.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';
import { clientOf, startGrpcProxy } from '../proxy/fixtures.ts';

const QUOTAS = '--prefix-quota=/jobs/=50keys,/jobs/=1MiB,/lé\\x2c/=1keys';
const cluster = await TestCluster.start({
  kinds: ['ours', 'ours', 'ours'],
  args: [
    '--unsafe-no-fsync',
    '--bcrypt-cost=4',
    '--snapshot-count=20',
    '--snapshot-catchup-entries=5',
    QUOTAS,
  ],
});
const [m1, m2, m3] = cluster.members as [TestMember, TestMember, TestMember];
const client = new EtcdClient({ endpoints: [m1.clientURL] });
after(() => {
  client.close();
  return cluster.dispose();
});

const REFUSAL = { name: 'NotAppliedError', code: 8, reason: 'prefixQuotaExceeded' };

function run(program: 'etcdctl' | 'etcdutl', ...args: string[]): string {
  const env = { ...process.env, ETCDCTL_ENDPOINTS: m1.clientURL };
  const { stdout, stderr } = spawnSync(process.execPath, [command(program), ...args], {
    env,
    encoding: 'utf8',
  });
  return stdout + stderr;
}

const pageOf = async (member: TestMember, path = 'metrics'): Promise<string> =>
  (await fetch(`${member.clientURL}/${path}`)).text();

/** Compares a member's counts with its keys. */
async function assertExact(member: TestMember): Promise<void> {
  const { kvs = [] } = (await member.call('kv/range', {
    key: btoa('/jobs/'),
    range_end: btoa('/jobs0'),
  })) as {
    kvs?: { key: string; value?: string }[];
  };
  const bytes = kvs.reduce((sum, { key, value = '' }) => sum + atob(key).length + atob(value).length, 0);
  const counts = [
    ...(await pageOf(member)).matchAll(/^quorate_prefix_quota_used\{prefix="\/jobs\/".* (\d+)$/gm),
  ];
  assert.deepEqual(
    counts.map(([, count]) => Number(count)),
    [kvs.length, bytes],
    member.name,
  );
}

async function burst(members: readonly TestMember[]): Promise<number> {
  await client.kv.deleteRange({ key: Buffer.from('/jobs/'), rangeEnd: Buffer.from('/jobs0') });
  const clients = members.map(({ clientURL }) => new EtcdClient({ endpoints: [clientURL] }));
  const writes = clients.flatMap(({ kv }, at) =>
    Array.from({ length: 500 }, (_, n) => kv.put(`/jobs/${at}-${n}`, 'v')),
  );
  const results = await Promise.allSettled(writes);
  for (const one of clients) one.close();
  for (const result of results)
    if (result.status === 'rejected') assert.equal(result.reason.reason, REFUSAL.reason);
  const accepted = results.filter(({ status }) => status === 'fulfilled').length;
  assert.equal(await m1.count('/jobs/'), accepted);
  return accepted;
}

test('a burst through one member stops at the limit, and through all within the stated overshoot', async (t) => {
  const accepted = await burst(cluster.members);
  t.diagnostic(`three members accepted ${accepted} keys under a limit of 50`);
  assert.ok(accepted >= 50 && accepted <= 150, `${accepted}`);
  for (const member of cluster.members) assert.equal(await burst([member]), 50, member.name);
});

test('the gateway, the gRPC proxy and etcdctl pass the refusal on', async (t) => {
  const message = /prefix quota exceeded: \\?"\/jobs\/\\?" is limited to 50 keys/;
  await assert.rejects(m2.put('/jobs/x', ''), { status: 429, message });
  assert.match(run('etcdctl', 'put', '/jobs/x', 'v'), message);
  const proxy = await startGrpcProxy(t, m1.clientURL, '--namespace=/jobs/');
  const proxied = clientOf(t, proxy.url);
  await assert.rejects(proxied.kv.put('x', ''), { ...REFUSAL, message });
  await proxied.kv.put('0-1', 'w');
});

test('locks and elections fail at once, in the services and in the client', { timeout: 30_000 }, async () => {
  const name = '/lé,/lock';
  const held = await client.lock(name);
  await assert.rejects(client.lock(name), { ...REFUSAL, message: /"\/lé\\x2c\/" is limited to 1 key$/ });
  const { ID: lease } = await m2.call('lease/grant', { TTL: 60 });
  for (const path of ['lock/lock', 'election/campaign']) {
    const call = m2.call(path, { name: Buffer.from(name).toString('base64'), lease });
    await assert.rejects(call, { status: 429, message: /prefix quota exceeded/ });
  }
  await held.release();
  await (await client.lock(name)).release();
});

test('counts are exact after an expiry, a snapshot, a crash, a compaction, a defragmentation and a restore', async () => {
  await m3.end('SIGKILL');
  const leader = await cluster.leader();
  const missedFrom = (await leader.status()).raftIndex + 1;
  await burst([m1]);
  await client.kv.deleteRange({ key: Buffer.from('/jobs/0-1'), rangeEnd: Buffer.from('/jobs/0-2') });
  for (let n = 0; n < 60; n++) await m1.put(`/jobs/new-${n % 3}`, 'x'.repeat((n * 37) % 500));
  await eventually('the leader to compact what m3 has missed', 30_000, async () => {
    await m1.put('/jobs/new-0', 'again');
    const compactions = [...leader.log.matchAll(/"compact-index":(\d+)/g)];
    return compactions.some(([, index]) => Number(index) > missedFrom) || undefined;
  });
  const { ID: lease } = await m1.call('lease/grant', { TTL: 2 });
  await m1.call('kv/put', { key: btoa('/jobs/brief'), value: btoa('soon gone'), lease });
  cluster.startMember(m3, 'existing');
  await eventually(
    'the expiry',
    30_000,
    async () => (await m3.get('/jobs/brief')) === undefined || undefined,
  );
  assert.match(m3.log, /applying snapshot/);
  for (const member of cluster.members) await assertExact(member);

  await m2.end('SIGKILL');
  cluster.startMember(m2, 'existing');
  await cluster.leader();
  await m2.call('kv/compaction', { revision: (await m1.status()).revision, physical: true });
  await m2.call('maintenance/defragment', {}, 30_000);
  await m2.put('/jobs/new-0', 'shorter');
  await assertExact(m2);

  const directory = temporaryDirectory();
  const restored = new TestCluster([QUOTAS]);
  try {
    const [file, member] = [join(directory.path, 'snapshot.db'), await restored.make('ours')];
    run('etcdctl', 'snapshot', 'save', file);
    const place = [
      `--initial-cluster=m1=${member.peerURL}`,
      `--initial-advertise-peer-urls=${member.peerURL}`,
    ];
    run('etcdutl', 'snapshot', 'restore', file, '--name=m1', `--data-dir=${member.dataDir}`, ...place);
    restored.startMember(member, 'new');
    await restored.healthy();
    assert.equal(await member.get('/jobs/new-0'), 'shorter');
    await assertExact(member);
  } finally {
    await restored.dispose();
    directory.dispose();
  }
});

test('top --space and doctor show a full prefix', async () => {
  await burst([m1]);
  assert.match(
    run('etcdctl', 'top', '--space'),
    /100% +\d+ B of 1 MiB +50 of 50 +[\d,]+ +enforce +\/jobs\/\n/,
  );
  await m2.get('/jobs/');
  assert.match(run('etcdctl', 'doctor'), /WARNING: The prefix \/jobs\/ uses 100% of its quota of keys\.\n/);
});

test('a user without permission learns neither a prefix nor its usage', async () => {
  for (const words of [
    'user add root:secret',
    'user grant-role root root',
    'user add guest:secret',
    'role add guest',
    'role grant-permission guest readwrite /guest/ --prefix',
    'user grant-role guest guest',
    'auth enable',
  ])
    run('etcdctl', ...words.split(' '));
  const guest = new EtcdClient({ endpoints: [m1.clientURL], username: 'guest', password: 'secret' });
  try {
    const denied = { reason: 'permissionDenied' };
    const requestPut = { key: Buffer.from('/jobs/x') };
    await assert.rejects(guest.kv.put('/jobs/x', ''), denied);
    await assert.rejects(guest.kv.txn({ success: [{ requestTxn: { success: [{ requestPut }] } }] }), denied);
    await assert.rejects(guest.maintenance.space(m1.clientURL, {}), denied);
  } finally {
    guest.close();
  }
  const { token } = await m1.call('auth/authenticate', { name: 'guest', password: 'secret' });
  for (const path of ['lock/lock', 'election/campaign', 'activity/top']) {
    const body = JSON.stringify(path === 'activity/top' ? {} : { name: btoa('/jobs/lock') });
    const response = await fetch(`${m1.clientURL}/v3/${path}`, {
      method: 'POST',
      headers: { authorization: `${token}` },
      body,
    });
    assert.match(await response.text(), /permission denied/, path);
  }
  const metrics = await pageOf(m1);
  assert.match(metrics, /^quorate_prefix_quota_limit\{prefix="#1",resource="keys"\} 50$/m);
  assert.doesNotMatch(metrics + (await pageOf(m1, 'debug/vars')), /jobs\//);
  assert.match(run('etcdctl', '--user=root:secret', 'put', '/jobs/x', 'v'), /prefix quota exceeded/);
});

test('writes through a Go member are counted and not checked', {
  skip: missing(GO_ETCD),
}, async () => {
  const mixed = await TestCluster.start({ kinds: ['ours', 'go'], ourArgs: [QUOTAS] });
  const [quorate, go] = mixed.members as [TestMember, TestMember];
  try {
    await Promise.all(Array.from({ length: 60 }, (_, n) => go.put(`/jobs/${n}`, 'go')));
    await assertExact(quorate);
    await assert.rejects(quorate.put('/jobs/x', ''), /prefix quota exceeded/);
    await quorate.put('/jobs/1', 'ts');
    await mixed.equalHashes();
  } finally {
    await mixed.dispose();
  }
});

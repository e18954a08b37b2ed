// `snapshot save` succeeds only with a file that has every acknowledged write.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { type TestContext, type TestOptions, test } from 'node:test';
import { run, scratch } from '../archive/tools.ts';
import { runCommand } from '../conformance/run-command.ts';
import { type ClusterOptions, eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { freePort } from '../harness/process.ts';
import { GO_ETCD, NEWER_GO_ETCD, NEWER_GO_ETCDCTL, needs, released } from '../harness/tools.ts';
import { startGrpcProxy } from '../proxy/fixtures.ts';

const FAILED = 5;
const RESCUE = '--consistency=s';
const STALE = /may lack acknowledged writes.*quorum.*--consistency s/;
const RELEASED = released('bin', 'etcd');

type Row = [name: string, cluster: ClusterOptions, test: TestOptions];

async function enableV2Auth(member: TestMember): Promise<void> {
  await member.v2('PUT', '/key?value=in-v2');
  for (const [path, body] of Object.entries({ 'users/root': { user: 'root', password: 'pw' }, enable: {} }))
    await fetch(`${member.clientURL}/v2/auth/${path}`, { method: 'PUT', body: JSON.stringify(body) });
}

async function setUp(t: TestContext, options: ClusterOptions) {
  const cluster = await TestCluster.start(options);
  t.after(() => cluster.dispose());
  const file = join(scratch(t), 'backup.db');
  const words = ({ clientURL }: TestMember) => [`--endpoints=${clientURL}`, 'snapshot', 'save', file];
  return {
    cluster,
    first: cluster.members[0] as TestMember,
    file,
    words,
    holds: (text: string): boolean => readFileSync(file).includes(text),
    save: (member: TestMember, ...flags: string[]) => run('etcdctl', [...words(member), ...flags]),
    async isRefused(member: TestMember, reason: RegExp, ...flags: string[]): Promise<void> {
      const before = readFileSync(file);
      assert.match(await run('etcdctl', [...words(member), ...flags], FAILED), reason);
      assert.deepEqual(readdirSync(dirname(file)), ['backup.db']);
      assert.ok(readFileSync(file).equals(before), 'the earlier backup is kept');
    },
  };
}

for (const [name, options, skip] of [
  ['a member', { kinds: ['ours', 'ours'] }, {}],
  ['a Go member', { kinds: ['newer-go', 'newer-go'] }, needs(NEWER_GO_ETCD)],
  ['Quorate 0.10', { kinds: ['ours', 'ours'], ourProgram: [process.execPath, RELEASED] }, needs(RELEASED)],
] satisfies Row[]) {
  test(`${name} without a quorum gives a snapshot only as a rescue`, skip, async (t) => {
    const { cluster, first, save, isRefused, holds } = await setUp(t, options);
    await save(first);
    await first.put('key', 'the last copy');
    await cluster.members[1]?.end('SIGKILL');
    await isRefused(first, STALE);
    await save(first, RESCUE);
    assert.ok(holds('the last copy'));
  });
}

test("Go's etcdctl fails without a quorum, instead of retrying", needs(NEWER_GO_ETCDCTL), async (t) => {
  const { cluster, first, words } = await setUp(t, { kinds: ['ours', 'ours'] });
  assert.equal((await runCommand(NEWER_GO_ETCDCTL, words(first))).code, 0);
  await cluster.members[1]?.end('SIGKILL');
  const { code, stderr } = await runCommand(NEWER_GO_ETCDCTL, words(first));
  assert.equal(code, FAILED);
  assert.match(stderr, /may lack acknowledged writes/);
});

test('a snapshot that takes several writes is saved, but not with a byte that changed on its way', async (t) => {
  const { first, save, isRefused } = await setUp(t, { kinds: ['ours'] });
  const value = btoa('x'.repeat(900_000));
  for (const key of ['YQ==', 'Yg==', 'Yw=='])
    await fetch(`${first.clientURL}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key, value }) });
  await save(first);
  const relay = createServer((client) => {
    const member = connect(Number(new URL(first.clientURL).port), '127.0.0.1');
    member.on('data', (chunk: Buffer) => {
      const at = chunk.indexOf('x'.repeat(100));
      if (at >= 0) chunk.write('y', at + 50);
    });
    pipeline(client, member, client, () => {});
  }).listen(0, '127.0.0.1');
  t.after(() => relay.close());
  await once(relay, 'listening');
  const clientURL = `http://127.0.0.1:${(relay.address() as AddressInfo).port}`;
  await isRefused({ clientURL } as TestMember, /does not match its sha256 checksum/);
});

test('NOSPACE does not stop a snapshot, and CORRUPT stops all but a rescue', async (t) => {
  const { first, save, isRefused } = await setUp(t, { kinds: ['ours'] });
  await first.call('maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' });
  await save(first);
  await first.call('maintenance/alarm', { action: 'ACTIVATE', alarm: 'CORRUPT' });
  await isRefused(first, /CORRUPT.*--consistency s/);
  await save(first, RESCUE);
});

test('a learner of Go etcd gives the v2 keys that Go etcd omits', needs(GO_ETCD), async (t) => {
  const { cluster, first, save, isRefused, holds } = await setUp(t, { kinds: ['go'], args: ['--enable-v2'] });
  await save(first);
  const learner = await cluster.add('ours', { learner: true });
  await first.v2('PUT', '/key?value=in-v2');
  await isRefused(first, /Go etcd.*v2 keys.*--consistency s/);
  await save(first, RESCUE);
  await save(learner);
  assert.ok(holds('in-v2'));
});

test('a learner gives a snapshot when its /health fails for another member, or has another port', async (t) => {
  const { cluster, first, save, isRefused } = await setUp(t, { kinds: ['ours'] });
  const learner = await cluster.add('ours', { learner: true });
  await first.call('maintenance/alarm', { action: 'ACTIVATE', alarm: 'CORRUPT', memberID: '1234' });
  await eventually('the alarm', 10_000, async () => !(await learner.isHealthy()) || undefined);
  await save(learner);
  await learner.end('SIGTERM');
  const httpUrl = `http://127.0.0.1:${await freePort()}`;
  cluster.startMember(learner, 'existing', cluster.members, [`--listen-client-http-urls=${httpUrl}`]);
  await eventually('the learner', 30_000, async () => (await fetch(`${httpUrl}/livez`)).ok || undefined);
  await save(learner);
  await first.end('SIGKILL');
  await isRefused(learner, STALE);
});

test('a Go learner gives a snapshot only while it reaches a quorum', needs(NEWER_GO_ETCD), async (t) => {
  const { cluster, first, save, isRefused } = await setUp(t, { kinds: ['newer-go'] });
  const learner = await cluster.add('newer-go', { learner: true });
  await save(learner);
  await first.end('SIGKILL');
  await isRefused(learner, STALE);
});

for (const [name, options, skip] of [
  ['a member', { kinds: ['ours'] }, {}],
  ['Quorate 0.10', { kinds: ['ours'], ourProgram: [process.execPath, RELEASED] }, needs(RELEASED)],
] satisfies Row[]) {
  test(`with v2 authentication, ${name} gives no snapshot without the v2 root`, skip, async (t) => {
    const { first, file, words, save, isRefused, holds } = await setUp(t, options);
    await save(first);
    await first.put('key', 'in-v3');
    await enableV2Auth(first);
    await isRefused(first, /v2 keys.*--v2-user root/);
    assert.match(
      await run('etcdctl', [...words(first), RESCUE], FAILED),
      /--v2-user root.*backup\.db\.v3-only/,
    );
    assert.ok(!holds('in-v3'), 'the earlier backup is kept');
    assert.ok(readFileSync(`${file}.v3-only`).includes('in-v3'));
    await save(first, '--v2-user=root:pw');
    assert.ok(holds('in-v2'));
  });
}

test('other clients get no snapshot without the v2 root either', async (t) => {
  const { first } = await setUp(t, { kinds: ['ours'] });
  await enableV2Auth(first);
  await assert.rejects(first.call('maintenance/snapshot', {}), /v2 keys.*--v2-user root/);
});

test("without v3 authentication, Go's etcdctl logs in as the v2 root", needs(NEWER_GO_ETCDCTL), async (t) => {
  const { first, words, holds } = await setUp(t, { kinds: ['ours'] });
  await enableV2Auth(first);
  const saveAs = (user: string) => runCommand(NEWER_GO_ETCDCTL, [...words(first), `--user=${user}`]);
  assert.equal((await saveAs('root:wrong')).code, FAILED);
  assert.equal((await saveAs('root:pw')).code, 0);
  assert.ok(holds('in-v2'));
});

test('a gRPC proxy passes on the v2 credentials and the request for a rescue', async (t) => {
  const { first, file, holds } = await setUp(t, { kinds: ['ours'] });
  await enableV2Auth(first);
  const proxy = await startGrpcProxy(t, first.clientURL);
  await first.call('maintenance/alarm', { action: 'ACTIVATE', alarm: 'CORRUPT' });
  await run('etcdctl', [`--endpoints=${proxy.url}`, 'snapshot', 'save', file, RESCUE, '--v2-user=root:pw']);
  assert.ok(holds('in-v2'));
});

// etcdctl migrate v2-to-v3. Each case has its own directory on one member.
import assert from 'node:assert/strict';
import { type ChildProcess, execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { EtcdClient, V2Client, type V2Keys } from '@quorate/client';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';

let cluster: TestCluster;
let member: TestMember;
let v3: EtcdClient;
let v2: V2Keys;
let child: ChildProcess;

before(async () => {
  cluster = await TestCluster.start({ kinds: ['ours'] });
  member = cluster.members[0]!;
  v3 = new EtcdClient({ endpoints: [member.clientURL] });
  v2 = new V2Client({ endpoints: [member.clientURL], headerTimeoutMs: 30_000 }).keys;
});
after(() => {
  v3?.close();
  return cluster?.dispose();
});

async function migrate(exitCode: number | null, ...args: string[]): Promise<string> {
  const all = [
    command('etcdctl'),
    `--endpoints=127.0.0.1:${member.clientPort}`,
    '--command-timeout=30s',
    'migrate',
    'v2-to-v3',
    ...args,
  ];
  const output = await new Promise<string>((resolve) => {
    child = execFile(process.execPath, all, (_, stdout, stderr) => resolve(stdout + stderr));
  });
  assert.equal(child.exitCode, exitCode, output);
  return output;
}

test('values, inherited TTLs and named hidden keys are copied, but not in a dry run', async () => {
  await v2.set('/a/dir', '', { dir: true, ttl: 600 });
  await v2.set('/a/dir/long', '', { ttl: 9000 });
  await v2.set('/a/dir/short', 's', { ttl: 300 });
  await v2.set('/a/dir/_hidden', 'h');
  await v2.set('/a/é ?', 'line\n€');
  assert.match(await migrate(0, '--dry-run'), /would create "\/a\/é \?"\nDry run: 3 to create/);
  assert.equal((await member.status()).revision, 1);
  assert.deepEqual((await v3.lease.list()).leases, []);
  assert.match(await migrate(0, '/', '/a/dir/_hidden', '--dest-prefix=/old/'), /4 equal, 0 different/);
  assert.equal(await member.get('/old/a/é ?'), 'line\n€');
  for (const [name, seconds] of Object.entries({ long: 600, short: 300, _hidden: 600 })) {
    const { TTL } = await v3.lease.timeToLive((await v3.kv.get(`/old/a/dir/${name}`))!.lease);
    assert.ok(TTL > seconds - 100 && TTL <= seconds + 1, `${name}: ${TTL}`);
  }
  await migrate(0, '--dest-prefix=/old', '--prune', '--finish');
  assert.equal(await member.count('/old/'), 4);
});

test('a later run updates its own copies, and overwrites or deletes only when asked', async () => {
  const names = ['changed', 'deleted', 'edited', 'existing'];
  const values = (): Promise<unknown> =>
    Promise.all([...names, 'v3-only'].map((name) => member.get(`/b/${name}`)));
  for (const name of names) await v2.set(`/b/${name}`, 'v2');
  for (const name of ['existing', 'v3-only']) await member.put(`/b/${name}`, 'v3');
  assert.match(await migrate(1, '/b'), /skipped "\/b\/existing".*--overwrite/);
  await v2.set('/b/changed', 'new');
  await v2.delete('/b/deleted');
  await member.put('/b/edited', 'v3');
  assert.match(await migrate(1, '/b', '--finish'), /1 equal, 3 different/);
  assert.deepEqual(await values(), ['new', 'v2', 'v3', 'v3', 'v3']);
  await migrate(0, '/b', '--overwrite', '--prune');
  assert.deepEqual(await values(), ['new', undefined, 'v2', 'v2', 'v3']);
});

test('a killed run resumes without writing any key twice', async () => {
  for (let index = 0; index < 600; index++) await v2.set(`/c/${index}`, 'x');
  const killed = migrate(null, '/c', '--max-txn-ops=2');
  while (child.exitCode === null && (await member.count('/c/')) === 0);
  child.kill('SIGKILL');
  await killed;
  assert.match(await migrate(0, '/c'), /Pass 1: .* [1-9]\d* equal.*600 equal, 0 different/s);
  assert.ok((await v3.kv.getPrefix('/c/')).every(({ version }) => version === 1));
});

test('an oversized value and a missing path are named', async () => {
  await v2.set('/d/a', 'fits');
  await v2.set('/d/big', 'x'.repeat(1_700_000));
  await v2.set('/d/huge', 'x'.repeat(3_000_000));
  assert.match(await migrate(1, '/d'), /"\/d\/big": too large.*"\/d\/huge": too large.*1 equal/s);
  assert.match(await migrate(1, '/typo'), /not found in v2: "\/typo"/);
});

// A rescue of a member without its files has every write in its log, whatever has become of its store.
import assert from 'node:assert/strict';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { startMember } from '@quorate/server';
import { silentLogger } from '@quorate/server/internal';
import { LmdbBackend } from '@quorate/storage';
import { identityOf, run, scratch } from '../archive/tools.ts';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';

const FAILED = 5;
const TIMEOUT_MS = 30_000;
/** The store commits only when it must, so the writes of a test are in the log alone. */
const LAZY_STORE = { 'backend-batch-interval': '1h' };

const remove = (path: string): void => rmSync(path, { recursive: true, maxRetries: 5 });

async function embed(t: TestContext, dataDir: string) {
  const lines: string[] = [];
  const logger = { ...silentLogger, error: (text: string) => void lines.push(text) };
  const member = await startMember({ dataDir, clientPort: 0, logger, flags: LAZY_STORE });
  t.after(() => member.stop());
  const staysOpen = () =>
    eventually('the failure', TIMEOUT_MS, async () => lines.find((line) => line.includes('stays open')));
  return { member, url: member.endpoints[0] as string, staysOpen };
}

function rescue(url: string, file: string, exitCode = 0, ...flags: string[]): Promise<string> {
  return run(
    'etcdctl',
    [`--endpoints=${url}`, 'snapshot', 'save', '--consistency=s', file, ...flags],
    exitCode,
  );
}

async function restore(t: TestContext, file: string, ...flags: string[]): Promise<TestMember> {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  await run('etcdutl', ['snapshot', 'restore', file, ...flags, ...identityOf(member)]);
  cluster.startMember(member, 'new');
  await cluster.healthy();
  return member;
}

/** The leader of a pair whose follower is gone, with uncommitted writes in its log, and without its files. */
async function withUncommitted(
  t: TestContext,
  prepare: (leader: TestMember) => Promise<unknown>,
  ...v2Values: string[]
) {
  // A leader stops proposing after a part of the election timeout without its follower.
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours'], args: ['--election-timeout=10000'] });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  await leader.put('applied', 'yes');
  await prepare(leader);
  cluster.members.find((one) => one !== leader)?.signal('SIGSTOP');
  // No write gets a response.
  void Promise.allSettled([
    leader.put('logged', 'the last copy', TIMEOUT_MS),
    ...v2Values.map((value) => leader.v2('POST', `/queue?value=${value}`)),
  ]);
  await eventually('the entries', TIMEOUT_MS, async () => {
    const wal = readFileSync(join(leader.dataDir, 'member/wal/0000000000000000-0000000000000000.wal'));
    return ['the last copy', ...v2Values].every((value) => wal.includes(value)) || undefined;
  });
  remove(leader.dataDir);
  await eventually('the loss', TIMEOUT_MS, async () => {
    const metrics = await (await fetch(`${leader.clientURL}/metrics`)).text();
    return metrics.includes('member_sick{reason="files-lost"} 1') || undefined;
  });
  return leader;
}

test('a rescue has the entries that the member never learned to be committed', async (t) => {
  const leader = await withUncommitted(
    t,
    (member) => member.v2('POST', '/queue?value=applied-in-v2'),
    'logged-in-v2',
  );
  const file = join(scratch(t), 'rescue.db');
  await rescue(leader.clientURL, file);
  assert.deepEqual(readdirSync(dirname(file)), ['rescue.db']);
  assert.match(await run('etcdutl', ['snapshot', 'status', '-w', 'json', file]), /"revision":3,/);
  const restored = await restore(t, file);
  assert.deepEqual([await restored.get('applied'), await restored.get('logged')], ['yes', 'the last copy']);
  const queue = await restored.v2('GET', '/queue?sorted=true');
  assert.deepEqual(queue.match(/\w+-in-v2/g), ['applied-in-v2', 'logged-in-v2']);
});

test('a rescue without the v2 root has the v3 entries, and still says that it lacks the v2 data', async (t) => {
  const leader = await withUncommitted(t, async ({ clientURL }) => {
    for (const [path, body] of Object.entries({ 'users/root': { user: 'root', password: 'pw' }, enable: {} }))
      await fetch(`${clientURL}/v2/auth/${path}`, { method: 'PUT', body: JSON.stringify(body) });
  });
  const file = join(scratch(t), 'rescue.db');
  assert.match(await rescue(leader.clientURL, file, FAILED), /lacks the v2 keys/);
  assert.equal(await (await restore(t, `${file}.v3-only`)).get('logged'), 'the last copy');
});

test('a member whose store has failed at the end of a defragmentation is rescued', async (t) => {
  const dataDir = join(scratch(t), 'data');
  const { member, url, staysOpen } = await embed(t, dataDir);
  await member.client.put('committed', 'yes');
  await member.client.maintenance.hash(url);
  await member.client.put('logged', 'the last copy');
  type Environment = { close(): unknown };
  const prototype = LmdbBackend.prototype as unknown as {
    layers: { environment: Environment };
    openEnvironment(directory?: string): Environment;
  };
  const { mock } = t.mock.method(
    prototype,
    'openEnvironment',
    function (this: typeof prototype, directory?: string) {
      mock.restore();
      // The old environment is closed after the copy has got its name, and before the writer adopts it.
      const old = this.layers.environment;
      const closing = t.mock.method(old, 'close', () => {
        closing.mock.restore();
        remove(dataDir);
        return old.close();
      });
      return this.openEnvironment(directory);
    },
  );
  await assert.rejects(member.client.maintenance.defragment(url));
  await staysOpen();
  const file = join(scratch(t), 'rescue.db');
  await rescue(url, file);
  const restored = await restore(t, file);
  assert.deepEqual([await restored.get('committed'), await restored.get('logged')], ['yes', 'the last copy']);
});

test('root logs in to rescue a member whose store has failed', async (t) => {
  const dataDir = join(scratch(t), 'data');
  const { mock } = t.mock.method(LmdbBackend.prototype, 'setObserver');
  const { member, url, staysOpen } = await embed(t, dataDir);
  await member.client.put('logged', 'the last copy');
  for (const words of ['user add root:pw', 'auth enable'])
    await run('etcdctl', [`--endpoints=${url}`, ...words.split(' ')]);
  remove(dataDir);
  (mock.calls[0]!.this as { fail(error: Error): void }).fail(new Error('input/output error'));
  await staysOpen();
  const file = join(scratch(t), 'rescue.db');
  assert.match(await rescue(url, file, FAILED), /user name is empty/);
  await rescue(url, file, 0, '--user=root:pw');
  await run('etcdutl', ['snapshot', 'restore', file, `--data-dir=${file}.etcd`]);
  const get = [`--endpoints=${(await embed(t, `${file}.etcd`)).url}`, 'get', 'logged'];
  assert.match(await run('etcdctl', get, 1), /user name is empty/);
  assert.match(await run('etcdctl', [...get, '--user=root:pw']), /the last copy/);
});

for (const [size, padding] of Object.entries({ small: 0, large: 10_000 })) {
  test(`an entry that fails on a ${size} damaged value costs a rescue only that value`, async (t) => {
    const dataDir = join(scratch(t), 'data');
    const first = (await embed(t, dataDir)).member;
    await first.client.put('damaged', `a value that rots${' '.repeat(padding)}`);
    await first.client.put('committed', 'yes');
    // Reads from the record cache verify nothing.
    await first.stop();
    const { member, url, staysOpen } = await embed(t, dataDir);
    const store = openSync(join(dataDir, 'member/snap/db.lmdb/data.mdb'), 'r+');
    for (const { index } of readFileSync(store, 'latin1').matchAll(/a value that rots/g))
      writeSync(store, '?', index);
    closeSync(store);
    await member.client.put('logged', 'the last copy');
    remove(dataDir);
    member.client.kv.put('damaged', '', { ignoreValue: true }).catch(() => {});
    await staysOpen();
    const file = join(scratch(t), 'rescue.db');
    assert.match(
      await rescue(url, file, FAILED),
      /rescue\.db\.unfinished.*checksum.*--skip-damaged-revisions/,
    );
    assert.equal(existsSync(file), false);
    const words = ['snapshot', 'restore', `${file}.unfinished`, `--data-dir=${file}.etcd`];
    assert.match(await run('etcdutl', words, 1), /checksum.*--skip-damaged-revisions/);
    const restored = await restore(t, `${file}.unfinished`, '--skip-damaged-revisions');
    const values = await Promise.all(['damaged', 'committed', 'logged'].map((key) => restored.get(key)));
    assert.deepEqual(values, [undefined, 'yes', 'the last copy']);
  });
}

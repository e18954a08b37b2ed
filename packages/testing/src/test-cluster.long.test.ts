import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { type EtcdClient, OutcomeUnknownError } from '@quorate/client';
import { startTestCluster } from './index.ts';
import { createDirectory, removeDirectory } from './temporary-directory.ts';

/** A loaded machine can cause an election at any time. The condition makes a repeat harmless. */
async function create(client: EtcdClient, key: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await client.txn().ifAbsent(key).put(key, 'x').commit({ timeoutMs: 2000 });
      return;
    } catch (error) {
      if (attempt === 30) throw error;
    }
  }
}

test('a partitioned leader is replaced, loses its locks, and catches up after healing', async () => {
  await using cluster = await startTestCluster({ electionTimeoutMs: 1500 });
  const old = await cluster.leader();
  const lock = await old.client.lock('job', { ttlSeconds: 3 });
  await using map = await old.client.liveMap('k/');
  cluster.partition(old);
  await assert.rejects(old.client.put('lost', 'x', { timeoutMs: 200 }), OutcomeUnknownError);
  const next = await cluster.leader();
  assert.notEqual(next, old);
  await create(next.client, 'k/1');
  await using successor = await next.client.lock('job');
  assert.equal(lock.held, false);
  assert.ok(successor.token > lock.token);
  assert.equal(await old.client.get('k/1', { serializable: true }), undefined);
  cluster.heal();
  await map.waitFor(() => map.has('k/1'));
});

test('members keep their data and endpoints across restarts, and a watch has no gap', async () => {
  await using cluster = await startTestCluster();
  const { client, endpoints } = cluster;
  const watcher = client.watchPrefix('');
  await watcher.ready;
  for (const member of cluster.members) {
    await member.stop();
    await assert.rejects(member.client.get('a', { timeoutMs: 50 }), { outcome: 'not-applied' });
    await create(client, member.name);
    await member.restart();
  }
  await cluster.restart();
  await create(client, 'last');
  const keys: string[] = [];
  for await (const { key } of watcher) if (keys.push(key) === 4) break;
  assert.deepEqual(keys, ['m0', 'm1', 'm2', 'last']);
  assert.deepEqual(cluster.endpoints, endpoints);
  assert.throws(() => cluster.partition(0 as never), /members of this cluster/);
});

test('nothing is left behind: no files, handles, process listeners or V8 flags', async (t) => {
  const directory = createDirectory();
  t.after(() => removeDirectory(directory));
  const program = `
    import assert from 'node:assert/strict';
    import { existsSync, readdirSync } from 'node:fs';
    import { setTimeout as delay } from 'node:timers/promises';
    import { cachedDataVersionTag } from 'node:v8';
    const events = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'uncaughtException', 'unhandledRejection'];
    const host = () => [cachedDataVersionTag(), events.map((name) => process.listenerCount(name))];
    const descriptors = () => (existsSync('/proc/self/fd') ? readdirSync('/proc/self/fd').length : 0);
    const before = host();
    const { startTestCluster, startTestMember } = await import(${JSON.stringify(import.meta.resolve('./index.js'))});
    const member = await startTestMember();
    await member.client.lock('never released');
    await member.stop();
    const baseline = descriptors();
    for (const start of [startTestMember, startTestCluster]) await assert.rejects(start({ flags: { typo: 1 } }), /typo/);
    const cluster = await startTestCluster();
    await cluster.client.liveMap();
    assert.deepEqual(host(), before);
    cluster.partition(cluster.members[0]);
    const interrupted = assert.rejects(cluster.members[0].restart(), /stopped while it was starting/);
    await delay(500);
    await cluster.stop();
    await interrupted;
    while (descriptors() > baseline) await delay(10);
  `;
  // A leaked handle or descriptor keeps the program running until the timeout.
  const output = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], {
    cwd: directory,
    env: { ...process.env, TMPDIR: directory },
    timeout: 120_000,
  });
  assert.deepEqual({ ...output }, { stdout: '', stderr: '' });
  assert.deepEqual(readdirSync(directory), []);
});

test('a paused leader is silent and a crashed one is gone, and both return with their data', async () => {
  await using cluster = await startTestCluster();
  const paused = await cluster.leader();
  await create(paused.client, 'a');
  paused.pause();
  await assert.rejects(paused.client.get('a', { serializable: true, timeoutMs: 200 }), {
    reason: 'deadlineExceeded',
  });
  const pending = paused.client.get('a', { timeoutMs: 60_000 });
  assert.notEqual(await cluster.leader(), paused);
  await create(cluster.client, 'b');
  paused.resume();
  assert.equal(await pending, 'x');

  const crashed = await cluster.leader();
  await crashed.crash();
  assert.notEqual(await cluster.leader(), crashed);
  await create(cluster.client, 'c');
  await crashed.restart();
  assert.equal(await crashed.client.count('', { timeoutMs: 60_000 }), 3);
});

for (const fault of ['stop', 'crash', 'pause', 'partition'] as const) {
  test(`a pair with a witness survives the ${fault} of its leader, and then of the other member`, async () => {
    await using cluster = await startTestCluster({ witness: true });
    let victim = await cluster.leader();
    for (const key of ['first', 'second']) {
      if (fault === 'partition') cluster.partition(victim);
      else await victim[fault]();
      const holder = await cluster.leader();
      assert.notEqual(holder, victim);
      await create(holder.client, key);
      cluster.heal();
      if (fault === 'stop' || fault === 'crash') await victim.restart();
      else {
        victim.resume();
        await cluster.leader();
      }
      victim = holder;
    }
    for (const { client } of cluster.members) assert.equal(await client.count('', { timeoutMs: 60_000 }), 2);
  });
}

test('the holder of a pair restarts alone, and its peer waits for it', async () => {
  await assert.rejects(startTestCluster({ witness: true, size: 3 }), /size of 2/);
  await using cluster = await startTestCluster({ witness: true });
  await cluster.members[0]?.crash();
  const holder = await cluster.leader();
  await holder.restart();
  await create(holder.client, 'alone');
  await holder.crash();
  const peer = cluster.members.find((member) => member !== holder);
  assert.ok(peer);
  const restarted = peer.restart();
  await assert.rejects(peer.client.get('alone', { timeoutMs: 2000 }));
  await Promise.all([restarted, holder.restart()]);
  await cluster.restart();
  await holder.crash();
  assert.equal(await peer.client.get('alone', { timeoutMs: 60_000 }), 'x');
});

// Tests the periodic corruption checks against real stores with divergent data.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import type { MvccStore } from '@quorate/storage';
import type { Agreement } from '../../contracts/agreement.ts';
import type { PeerReport } from '../../contracts/peer-report.ts';
import { TestClock } from '../../member/testing/test-clock.ts';
import { HASH_BYTES_PER_MS } from '../../peer/limits.ts';
import { answerHash } from '../../peer/requests/hash.ts';
import { UNKNOWN_MEMBER } from './alarm.ts';
import { startChecks } from './checks.ts';
import { CompactionCheck } from './compaction-check.ts';
import { LeaderTask } from './leader-task.ts';
import { compareData } from './monitor.ts';
import { alarmed, openCluster, put } from './testing/fixtures.ts';

test('identical members raise no alarm, and a divergent member raises exactly one', async (t) => {
  const cluster = await openCluster(3);
  t.after(() => cluster.close());
  cluster.putAll('a', '1');
  assert.deepEqual(await compareData(cluster.asking), []);
  assert.deepEqual(alarmed(cluster), []);

  const [first, second, third] = cluster.stores as [MvccStore, MvccStore, MvccStore];
  put(first, 'b', '1');
  put(second, 'b', '1');
  put(third, 'b', '2');
  for (let round = 0; round < 2; round++) {
    assert.deepEqual(
      (await compareData(cluster.asking)).map(({ id }) => id),
      [3n],
    );
    assert.deepEqual(alarmed(cluster), [3n]);
  }
});

test('a hash from another member or another history at a member’s URL raises no alarm', async (t) => {
  const cluster = await openCluster(3);
  t.after(() => cluster.close());
  const history = { id: 'a', origin: 'a', kind: 'founded', ancestors: [], beganMs: 1 } as const;
  const agreement = { history: () => history, isForeign: () => false } as unknown as Agreement;
  cluster.putAll('a', '1');
  put(cluster.stores[2] as MvccStore, 'b', 'only on the old disk');
  const compareWith = (responder: Pick<PeerReport, 'memberId' | 'history'>) =>
    compareData({
      ...cluster.asking,
      member: { ...cluster.member, agreement },
      ask: async (question) => {
        const answer = await cluster.asking.ask(question);
        return question.urls[0] === 'http://m3:2380' ? { ...answer, responder } : answer;
      },
    });
  await compareWith({ memberId: 9n, history });
  await compareWith({ memberId: 3n, history: { ...history, id: 'b' } });
  assert.deepEqual(alarmed(cluster), []);
  await compareWith({ memberId: 3n, history });
  assert.deepEqual(alarmed(cluster), [3n]);
});

test('the hash request timeout grows with the size of the store', async (t) => {
  const cluster = await openCluster(3);
  t.after(() => cluster.close());
  await compareData(cluster.asking);
  assert.equal(cluster.timeoutMs, 100);
  cluster.storeBytes = 60_000 * HASH_BYTES_PER_MS;
  await compareData(cluster.asking);
  assert.equal(cluster.timeoutMs, 60_100);
});

test('the alarm names the leader when its data differs from that of the majority', async (t) => {
  const cluster = await openCluster(3);
  t.after(() => cluster.close());
  cluster.putAll('a', '1');
  for (const [at, store] of cluster.stores.entries()) put(store, 'b', at === 0 ? 'x' : 'y');
  await compareData(cluster.asking);
  assert.deepEqual(alarmed(cluster), [1n]);
});

test('the alarm names no member after a tie, or when a majority does not respond', async (t) => {
  for (const size of [2, 5]) {
    const cluster = await openCluster(size);
    t.after(() => cluster.close());
    for (const [at, store] of cluster.stores.entries()) put(store, 'b', at === 1 ? 'x' : 'y');
    if (size === 5) for (const id of [3n, 4n, 5n]) cluster.silent.add(id);
    await compareData(cluster.asking);
    assert.deepEqual(alarmed(cluster), [UNKNOWN_MEMBER]);
  }
});

test('a lagging follower is not reported, but a follower ahead of the leader is', async (t) => {
  const cluster = await openCluster(3);
  t.after(() => cluster.close());
  const [first, second, third] = cluster.stores as [MvccStore, MvccStore, MvccStore];
  cluster.putAll('a', '1');
  put(first, 'b', '1');
  put(second, 'b', '1');
  assert.deepEqual(await compareData(cluster.asking), []);
  put(third, 'b', '1');
  put(third, 'c', '1');
  assert.deepEqual(
    (await compareData(cluster.asking)).map(({ id, reason }) => [id, reason]),
    [[3n, "its revision is above the leader's"]],
  );
});

test('a check raises no alarm if leadership is lost or the read index request fails', async (t) => {
  const cluster = await openCluster(3);
  t.after(() => cluster.close());
  for (const [at, store] of cluster.stores.entries()) put(store, 'b', at === 2 ? 'x' : 'y');
  cluster.readFailure = errors.timeout;
  await assert.rejects(compareData(cluster.asking), errors.timeout);
  cluster.readFailure = undefined;
  cluster.leader = 2n;
  await assert.rejects(compareData(cluster.asking), errors.leaderChanged);
  cluster.leader = 1n;
  cluster.stopping = true;
  await assert.rejects(compareData(cluster.asking), errors.leaderChanged);
  assert.deepEqual(alarmed(cluster), []);
});

test('compaction hashes identify a divergent member after the divergent revisions are compacted', async (t) => {
  const cluster = await openCluster(3);
  t.after(() => cluster.close());
  const check = new CompactionCheck(cluster.asking);
  await check.run();
  for (const [at, store] of cluster.stores.entries()) put(store, 'a', at === 2 ? 'x' : 'y');
  cluster.putAll('a', 'again');
  const before = cluster.member.revision();
  await cluster.compactAll(before);
  // The compaction removed the divergent revision, so the current data is identical.
  assert.deepEqual(await compareData(cluster.asking), []);
  await check.run();
  assert.deepEqual(alarmed(cluster), [3n]);
});

test('a compaction is rechecked only until every member has responded', async (t) => {
  const cluster = await openCluster(3);
  t.after(() => cluster.close());
  const asked: number[] = [];
  const check = new CompactionCheck({
    ...cluster.asking,
    ask: (question) => {
      asked.push(question.revision);
      return cluster.asking.ask(question);
    },
  });
  for (const key of ['a', 'b', 'c']) cluster.putAll(key, '1');
  await cluster.compactAll(2);
  await cluster.compactAll(3);
  cluster.silent.add(3n);
  await check.run();
  assert.deepEqual(asked, [3, 3, 2, 2], 'the older one as well, as long as one does not answer');
  cluster.silent.clear();
  asked.length = 0;
  await check.run();
  assert.deepEqual(asked, [3, 3]);
  asked.length = 0;
  await check.run();
  assert.deepEqual(asked, []);
  assert.deepEqual(alarmed(cluster), []);
});

test('compaction hashes are not compared if the previous compaction revisions differ', async (t) => {
  const cluster = await openCluster(3);
  t.after(() => cluster.close());
  for (const key of ['a', 'b', 'c']) cluster.putAll(key, '1');
  await (cluster.stores[2] as MvccStore).compact(3);
  await cluster.compactAll(4);
  await new CompactionCheck(cluster.asking).run();
  assert.deepEqual(alarmed(cluster), []);
});

test('the hash of a compaction that leaves no key is neither compared nor sent to a peer', async (t) => {
  const cluster = await openCluster(2);
  t.after(() => cluster.close());
  const [own, other] = cluster.stores as [MvccStore, MvccStore];
  cluster.putAll('a', '1');
  cluster.putAll('a', '2');
  await cluster.compactAll(3);
  for (const store of cluster.stores) {
    const write = store.beginWrite();
    write.deleteRange(Buffer.from('a'), Buffer.from('b'), false);
    write.end();
  }
  // Quorate 0.2.0 keeps this hash for the compaction, and a member that has yet to compact computes it too.
  const before = await other.hashByRevision(4);
  await own.compact(4);
  assert.notEqual((await own.hashByRevision(4)).hash, before.hash);

  await new CompactionCheck(cluster.asking).run();
  assert.deepEqual(alarmed(cluster), []);
  const statusAt = async (revision: number): Promise<number> =>
    (await answerHash(own, 1n, '', Buffer.from(JSON.stringify({ revision })))).status;
  assert.deepEqual([await statusAt(4), await statusAt(3), await statusAt(0)], [400, 200, 200]);
});

test('the alarm names no member when no compaction hash has a majority', async (t) => {
  const cluster = await openCluster(2);
  t.after(() => cluster.close());
  for (const [at, store] of cluster.stores.entries()) put(store, 'a', `${at}`);
  await cluster.compactAll(2);
  await new CompactionCheck(cluster.asking).run();
  assert.deepEqual(alarmed(cluster), [UNKNOWN_MEMBER]);
});

test('checks run only on the leader, never overlap, and continue after a failure', async () => {
  const cluster = await openCluster(1);
  const clock = new TestClock();
  let begun = 0;
  let finish: () => void = () => {};
  const failures: string[] = [];
  const task = new LeaderTask({
    member: cluster.member,
    clock,
    intervalMs: 100,
    run: () =>
      new Promise((resolve, reject) => {
        begun++;
        finish = begun === 2 ? () => reject(new Error('no')) : () => resolve(undefined);
      }),
    failed: (error) => failures.push(error.message),
  });
  cluster.leader = 2n;
  await clock.advance(500);
  assert.equal(begun, 0);
  cluster.leader = 1n;
  await clock.advance(500);
  assert.equal(begun, 1, 'it has not ended');
  finish();
  await clock.turns(1);
  await clock.advance(100);
  assert.equal(begun, 2);
  finish();
  await clock.turns(1);
  assert.deepEqual(failures, ['no']);
  await clock.advance(100);
  assert.equal(begun, 3);
  task.stop();
  finish();
  await clock.turns(1);
  await clock.advance(1000);
  assert.equal(begun, 3);
  await cluster.close();
});

test('disabled checks do not run', async () => {
  const cluster = await openCluster(2);
  const clock = new TestClock();
  for (const [at, store] of cluster.stores.entries()) put(store, 'a', `${at}`);
  const stop = startChecks(cluster.asking, { intervalMs: 0, compactionIntervalMs: 0 }, clock);
  await clock.advance(3_600_000);
  assert.deepEqual(alarmed(cluster), []);
  stop();
  await cluster.close();
});

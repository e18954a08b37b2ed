import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeCluster } from '../testing/fake-cluster.ts';

const YEAR_MS = 365 * 86_400_000;

function retaining(seconds: number): FakeCluster {
  const cluster = new FakeCluster();
  cluster.retentionMs = seconds * 1000;
  cluster.start(1n);
  return cluster;
}

test('the whole retention period stays restorable, also when deletions are interrupted', async () => {
  const cluster = retaining(20);
  let deletions = 0;
  cluster.fails = (operation) => operation === 'delete' && ++deletions % 7 === 0;
  await cluster.run(25);
  for (let round = 0; round < 40; round++) {
    await cluster.run(1);
    const oldest = await cluster.restore({ kind: 'time', wallMs: cluster.wallMs() - 20_000 });
    assert.deepEqual(oldest, cluster.texts.slice(0, -39));
  }
  await assert.rejects(cluster.restore({ kind: 'revision', revision: 20 }), { code: 'NOT_ARCHIVED' });
  assert.ok(cluster.names(/manifest/).length <= 8);
});

test("another member expires a departed member's objects, but never the only base", async () => {
  const cluster = retaining(4);
  await cluster.run(3);
  cluster.kill(cluster.members[0]!);
  const old = cluster.names(/manifest/);
  await cluster.clock.advance(60_000);
  cluster.leaderId = 2n;
  cluster.fails = (operation, name) => operation === 'put' && name.includes('base-');
  cluster.start(2n);
  await cluster.run(10);
  assert.deepEqual(cluster.names(/manifest/), old.slice(-1));
  cluster.fails = () => false;
  await cluster.run(20);
  assert.deepEqual(cluster.names(/^000001|^heads.000001/), []);
});

test('a member that starts with its clock far ahead keeps most of the retention period', async () => {
  const cluster = retaining(20);
  await cluster.run(10);
  cluster.kill(cluster.members[0]!);
  cluster.wallOffsetMs = YEAR_MS;
  cluster.start(1n);
  await cluster.run(4);
  assert.equal((await cluster.restore({ kind: 'revision', revision: 2 })).length, 2);
  await cluster.run(30);
  await assert.rejects(cluster.restore({ kind: 'revision', revision: 2 }), { code: 'NOT_ARCHIVED' });
});

test('a base that takes longer than the retention is not completed after its parts were deleted', async () => {
  for (const seconds of [3, 5, 7, 12]) {
    const cluster = retaining(4);
    cluster.start(2n);
    await cluster.run(3);
    let resume = () => {};
    cluster.readsWaitFor.set(
      1n,
      new Promise((resolve) => {
        resume = resolve;
      }),
    );
    await cluster.run(3);
    cluster.members.shift(); // cut off, but its upload continues
    cluster.leaderId = 2n;
    await cluster.run(seconds);
    await cluster.settle();
    resume();
    await cluster.settle();
    const deleted = new Set<string>();
    for (const operation of cluster.operations) {
      const [, verb, stem = '', kind] = /^(put|delete) (.*)\.(part|manifest)-/.exec(operation) ?? [];
      if (verb === 'delete') deleted.add(stem);
      else if (kind === 'manifest') assert.ok(!deleted.has(stem), `${stem} was completed without its parts`);
    }
    assert.deepEqual(await cluster.restore(), cluster.texts);
  }
});

test('a clock that jumps ahead expires nothing, and its dates displace nothing later', async () => {
  const cluster = retaining(20);
  await cluster.run(10);
  cluster.wallOffsetMs = YEAR_MS;
  await cluster.run(12);
  assert.equal((await cluster.restore({ kind: 'revision', revision: 2 })).length, 2);
  cluster.wallOffsetMs = 0;
  await cluster.run(5);
  const [wallMs, texts] = [cluster.wallMs() - 1, [...cluster.texts]];
  await cluster.run(10);
  assert.deepEqual(await cluster.restore({ kind: 'time', wallMs }), texts);
  await cluster.run(30);
  assert.deepEqual(cluster.names(/-2024-/), []);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeCluster } from '../testing/fake-cluster.ts';

const INTERVAL_MS = 30_000;
const ages = ({ members }: FakeCluster): (number | undefined)[] =>
  members.map(({ counters }) => counters.restorePointAgeMs);

async function idlePair(): Promise<FakeCluster> {
  const cluster = new FakeCluster();
  for (const id of [1n, 2n]) cluster.start(id);
  await cluster.run(5);
  await cluster.settle();
  assert.deepEqual(ages(cluster), [0, 0]);
  return cluster;
}

test('an idle cluster replaces whatever its archive loses', async () => {
  for (const lost of [/./, /^heads/, /manifest/, /part-000002/, /log-/]) {
    const cluster = await idlePair();
    for (const name of cluster.names(lost)) cluster.objects.delete(name);
    await assert.rejects(cluster.restore());
    await cluster.clock.advance(INTERVAL_MS + 5000);
    assert.deepEqual(await cluster.restore(), cluster.texts, String(lost));
    assert.deepEqual(ages(cluster), [0, 0]);
    assert.ok(cluster.members.some(({ counters }) => counters.failures > 0));
  }
});

test('a follower repairs the archive when the uploader is gone', async () => {
  const cluster = await idlePair();
  cluster.kill(cluster.members[0]!);
  for (const name of cluster.names(/base-/)) cluster.objects.delete(name);
  await cluster.clock.advance(4 * INTERVAL_MS);
  assert.deepEqual(await cluster.restore(), cluster.texts);
});

test('every member reports a loss that cannot be repaired', async () => {
  const cluster = await idlePair();
  cluster.fails = (operation) => operation === 'put';
  for (const name of cluster.names(/log-/)) cluster.objects.delete(name);
  await cluster.clock.advance(INTERVAL_MS);
  assert.ok(ages(cluster).every((ageMs) => ageMs! > INTERVAL_MS && ageMs! < 2 * INTERVAL_MS));
  cluster.objects.clear();
  await cluster.clock.advance(INTERVAL_MS + 5000);
  assert.deepEqual(ages(cluster), [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]);
  assert.ok(cluster.members.every(({ counters }) => counters.lagMs > INTERVAL_MS));
});

test('an archive that cannot be listed does not count as current', async () => {
  const cluster = await idlePair();
  cluster.fails = () => true;
  await cluster.clock.advance(2 * INTERVAL_MS);
  assert.ok(ages(cluster).every((ageMs) => ageMs! >= 2 * INTERVAL_MS));
  cluster.fails = () => false;
  await cluster.clock.advance(INTERVAL_MS);
  assert.deepEqual(ages(cluster), [0, 0]);
});

test('a second running cluster is reported, and a predecessor is not', async () => {
  const cluster = new FakeCluster();
  cluster.histories.set(1n, 'a').set(2n, 'b').set(3n, 'c');
  const predecessor = cluster.start(1n);
  await cluster.run(5);
  cluster.kill(predecessor);
  const { counters } = cluster.start(2n);
  await cluster.run(35);
  assert.equal(counters.otherClusters, 0);
  const second = cluster.start(3n);
  await cluster.run(40);
  assert.deepEqual([counters.otherClusters, second.counters.otherClusters], [1, 1]);
  cluster.kill(second);
  cluster.clock.skip(3_600_000);
  await cluster.settle();
  assert.equal(counters.otherClusters, 0);
});

test('an idle cluster replaces a head that is there but damaged', async () => {
  const cluster = await idlePair();
  for (const name of cluster.names(/^heads/)) cluster.objects.set(name, Buffer.from('damaged'));
  await assert.rejects(cluster.restore());
  await cluster.clock.advance(INTERVAL_MS + 5000);
  assert.deepEqual(await cluster.restore(), cluster.texts);
});

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { emptyBytes } from '@quorate/base';
import { seal, unseal } from '../format/envelope.ts';
import { FINAL_UPLOAD_MS } from '../limits.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const uploaders = ({ members }: FakeCluster): boolean[] =>
  members.map(({ counters }) => counters.isUploading);

async function trio(): Promise<FakeCluster> {
  const cluster = new FakeCluster();
  for (const id of [1n, 2n, 3n]) cluster.start(id);
  await cluster.run(5);
  return cluster;
}

async function expectWhole(cluster: FakeCluster, spans: number): Promise<void> {
  await cluster.settle();
  assert.deepEqual(await cluster.restore(), cluster.texts);
  assert.equal(cluster.names(/^heads/).length, spans);
}

test('only the leader uploads, and an idle cluster only checks the archive twice a minute', async () => {
  const cluster = await trio();
  assert.ok((await cluster.run(10)) <= 5000);
  assert.deepEqual(uploaders(cluster), [true, false, false]);
  await expectWhole(cluster, 1);
  const { length } = cluster.operations;
  await cluster.clock.advance(120_000);
  const idle = cluster.operations.slice(length).map((operation) => operation.split(' ')[0]);
  assert.deepEqual(new Set(idle), new Set(['list', 'get']));
  assert.equal(idle.filter((verb) => verb === 'list').length, 3 * 4);
});

test('a new leader continues the span without a new base', async () => {
  const cluster = await trio();
  cluster.leaderId = 3n;
  assert.ok((await cluster.run(10)) <= 5000);
  assert.deepEqual(uploaders(cluster), [false, false, true]);
  await expectWhole(cluster, 1);
  assert.equal(cluster.names(/manifest/).length, 1);
});

test('a cluster that adopts a history ID begins one span under it, also while some members lack the ID', async () => {
  const cluster = await trio();
  cluster.histories.set(1n, 'abc');
  await cluster.run(10);
  await expectWhole(cluster, 2);
  cluster.leaderId = 3n;
  await cluster.run(10);
  await expectWhole(cluster, 2);
  assert.deepEqual(
    cluster.names(/^heads/).map((name) => name.split('-').at(-1)),
    ['0', 'abc'],
  );
});

test('under a leader without an archive, one follower takes over within 5 s', async () => {
  const cluster = await trio();
  cluster.leaderId = 9n;
  cluster.kill(cluster.members[0]!);
  assert.ok((await cluster.run(15)) <= 5000);
  assert.deepEqual(uploaders(cluster).filter(Boolean), [true]);
  await expectWhole(cluster, 1);
});

test('followers that begin spans at the same moment settle on one', async () => {
  const cluster = new FakeCluster();
  cluster.leaderId = 9n;
  for (const id of [1n, 2n, 3n]) cluster.start(id);
  await cluster.run(30);
  await cluster.settle();
  assert.deepEqual(uploaders(cluster).filter(Boolean), [true]);
  assert.deepEqual(await cluster.restore(), cluster.texts);
});

test('a short outage shows in the metrics and loses nothing', async () => {
  const cluster = await trio();
  cluster.fails = () => true;
  assert.ok((await cluster.run(20)) >= 19_000);
  assert.ok(cluster.members[0]!.counters.failures > 0);
  cluster.fails = () => false;
  await expectWhole(cluster, 1);
  assert.equal(cluster.members[0]!.counters.lagMs, 0);
});

test('an outage that overflows the buffer leaves a gap, which no restore crosses', async () => {
  const cluster = await trio();
  cluster.fails = () => true;
  await cluster.run(10);
  const inGap = { wallMs: cluster.wallMs(), revision: cluster.texts.length };
  for (let count = 0; count < 500; count++) cluster.write();
  assert.ok(cluster.members[0]!.buffer.sizeBytes <= 4096);
  await cluster.run(1);
  cluster.fails = () => false;
  await expectWhole(cluster, 2);
  await assert.rejects(cluster.restore({ kind: 'time', ...inGap }), /in a gap.*last restorable point/);
  await assert.rejects(cluster.restore({ kind: 'revision', ...inGap }), { code: 'NOT_ARCHIVED' });
  assert.deepEqual(await cluster.restore({ kind: 'revision', revision: 6 }), cluster.texts.slice(0, 6));
});

test('a member uploads its last entries when it stops, and continues the span after a restart', async () => {
  const cluster = new FakeCluster();
  const member = cluster.start(1n);
  await cluster.run(3);
  cluster.write();
  cluster.kill(member);
  await member.uploader.finish();
  assert.deepEqual(await cluster.restore(), cluster.texts);
  cluster.start(1n, member.buffer.pointAt(member.buffer.lastIndex));
  await expectWhole(cluster, 1);
});

test('a restored cluster with the same ID, indexes and terms does not continue its predecessor', async () => {
  for (const extraEntries of [0, 30]) {
    const cluster = new FakeCluster();
    const member = cluster.start(1n);
    await cluster.run(5);
    await cluster.settle();
    cluster.kill(member);
    const [before, wallMs] = [cluster.texts, cluster.wallMs()];
    await cluster.settle();
    cluster.texts = [];
    cluster.start(1n);
    for (let count = 0; count < extraEntries; count++) cluster.write();
    await cluster.run(10);
    await cluster.settle();
    assert.deepEqual(await cluster.restore({ kind: 'newest' }, 2), cluster.texts);
    assert.equal(cluster.names(/^heads/).length, 2);
    assert.deepEqual(await cluster.restore({ kind: 'time', wallMs: wallMs - 5500 }), before);
    // A log that restarts below its predecessor's end cannot have continued it, so the time between them is no gap.
    if (extraEntries === 0) assert.deepEqual(await cluster.restore({ kind: 'time', wallMs }), before);
  }
});

test('an archive that was emptied or lost an object gets a new base', async () => {
  const cluster = new FakeCluster();
  cluster.retentionMs = 40_000;
  cluster.start(1n);
  await cluster.run(5);
  cluster.objects.clear();
  await cluster.run(5);
  await expectWhole(cluster, 1);
  cluster.objects.delete(cluster.names(/log-/).at(-1)!);
  await cluster.run(11);
  await expectWhole(cluster, 1);
});

test('a span without a base counts as lag', async () => {
  const cluster = new FakeCluster();
  cluster.fails = (operation, name) => operation === 'put' && name.includes('manifest');
  const { counters } = cluster.start(1n);
  assert.ok((await cluster.run(10)) >= 9000);
  await assert.rejects(cluster.restore(), /manifest is missing.*Nothing can be restored/);
  cluster.fails = () => false;
  await cluster.run(10);
  await expectWhole(cluster, 1);
  assert.equal(counters.lagMs, 0);
  assert.equal(cluster.names(/part-/).length, 2, 'the parts of failed uploads are deleted');
});

test('a cluster that dies while it uploads a base is restored to the end of its log', async () => {
  const cluster = new FakeCluster();
  cluster.retentionMs = 8000;
  const member = cluster.start(1n);
  await cluster.run(5);
  cluster.fails = (_operation, name) => name.includes('manifest');
  const newest = (index: RegExp): number =>
    Math.max(...cluster.names(index).map((name) => Number(index.exec(name)?.[1])));
  const loggedIndex = (): number => newest(/log-\d+-(\d+)/);
  for (let step = 0; newest(/base-(\d+)/) <= loggedIndex(); step++) {
    assert.ok(step < 1000, 'a base gets ahead of the log');
    cluster.write();
    await cluster.clock.advance(100);
  }
  cluster.kill(member);
  assert.deepEqual(await cluster.restore(), cluster.texts.slice(0, loggedIndex()));
});

test('no object is written more than 100 times, and members and restores follow the head', async () => {
  const cluster = await trio();
  assert.ok((await cluster.run(170)) <= 5000);
  assert.deepEqual(uploaders(cluster), [true, false, false]);
  const counts = new Map<string, number>();
  for (const put of cluster.operations.filter((operation) => operation.startsWith('put')))
    counts.set(put, (counts.get(put) ?? 0) + 1);
  assert.equal(Math.max(...counts.values()), 100);
  await cluster.settle();
  assert.deepEqual(await cluster.restore(), cluster.texts);
  cluster.objects.delete(cluster.names(/log-/).at(-1)!);
  await assert.rejects(cluster.restore(), /is missing/);
});

test('a store that refuses to overwrite stays up to date, and its old heads expire', async () => {
  const cluster = new FakeCluster();
  cluster.retentionMs = 20_000;
  cluster.fails = (operation, name) => operation === 'put' && cluster.objects.has(name);
  for (const id of [1n, 2n, 3n]) cluster.start(id);
  assert.ok((await cluster.run(20)) <= 5000);
  cluster.leaderId = 2n;
  assert.ok((await cluster.run(20)) <= 5000);
  await cluster.settle();
  assert.deepEqual(await cluster.restore(), cluster.texts);
  assert.deepEqual(uploaders(cluster), [false, true, false]);
  assert.ok(cluster.names(/^heads/).length <= 10);
  assert.deepEqual(cluster.names(/000002-/), [], 'one span holds everything');
});

test('other recipients begin a span with a base of its own, also one member at a time', async () => {
  const cluster = await trio();
  cluster.recipients = 'new';
  for (const id of [3n, 2n, 1n]) {
    const member = cluster.members[Number(id) - 1]!;
    cluster.kill(member);
    if (id === cluster.leaderId) cluster.leaderId = 2n;
    cluster.start(id, member.buffer.pointAt(member.buffer.lastIndex));
    await cluster.run(6);
  }
  await expectWhole(cluster, 2);
  assert.deepEqual(await cluster.restore({ kind: 'newest' }, 2), cluster.texts);
});

test('a span with the head of Quorate 0.3 is continued, unless it is to be encrypted', async () => {
  for (const recipients of ['', 'key']) {
    const cluster = new FakeCluster();
    const member = cluster.start(1n);
    await cluster.run(3);
    await cluster.settle();
    cluster.kill(member);
    const [name = ''] = cluster.names(/^heads/);
    const { point, uploader, object } = JSON.parse(String(unseal(name, cluster.objects.get(name)!)));
    cluster.objects.set(name, seal(name, [Buffer.from(JSON.stringify({ point, uploader, object }))]));
    cluster.recipients = recipients;
    cluster.start(1n, member.buffer.pointAt(member.buffer.lastIndex));
    await expectWhole(cluster, recipients === '' ? 1 : 2);
  }
});

/** How many requests of each of these kinds the members make in some seconds. */
async function countIn(cluster: FakeCluster, seconds: number, ...kinds: RegExp[]): Promise<number[]> {
  cluster.operations.length = 0;
  await cluster.run(seconds);
  return kinds.map((kind) => cluster.operations.filter((operation) => kind.test(operation)).length);
}

test('entries are collected for a second, and only an uploading follower looks for other spans', async () => {
  const cluster = await trio();
  const kinds = [/^put .*log-/, /^list heads/, /^list $/, /^put .*base-/];
  assert.deepEqual(await countIn(cluster, 15, ...kinds), [10, 0, 0, 0]);
  cluster.leaderId = 9n;
  assert.deepEqual(await countIn(cluster, 9, ...kinds), [6, 1, 0, 0]);
  assert.deepEqual(cluster.logged, [
    'uploading to the archive',
    'began a new span of the archive',
    'archived a base',
  ]);
});

test('an outage is retried once a second and logged once, and a last upload does not wait for ever', async () => {
  const cluster = new FakeCluster();
  const { counters, uploader } = cluster.start(1n);
  await cluster.run(3);
  for (let outage = 0; outage < 2; outage++) {
    counters.failures = cluster.logged.length = 0;
    cluster.fails = () => true;
    await cluster.run(5);
    assert.ok(counters.failures >= 4 && counters.failures <= 5 && !counters.isUploading);
    cluster.fails = () => false;
    await cluster.run(3);
    assert.deepEqual(cluster.logged, [
      'cannot upload to the archive',
      'uploading to the archive',
      'the archive is available again',
    ]);
  }
  cluster.write();
  const put = mock.method(MemoryStore.prototype, 'put', () => new Promise(() => {}));
  await Promise.all([uploader.finish(), cluster.clock.advance(FINAL_UPLOAD_MS)]).finally(() =>
    put.mock.restore(),
  );
  uploader.start();
  assert.deepEqual([cluster.logged.at(-1), cluster.clock.pendingTimers], ['cannot upload to the archive', 0]);
});

test('a member with a CORRUPT alarm leaves uploads and repairs to the others', async () => {
  const cluster = await trio();
  cluster.suspects.add(1n);
  await cluster.run(10);
  assert.deepEqual(uploaders(cluster), [false, true, false]);
  for (const name of cluster.names(/base-/)) cluster.objects.delete(name);
  await cluster.run(20);
  await expectWhole(cluster, 1);
  assert.deepEqual(cluster.names(/base-.*Z-[13]-/), []);
});

test('a head that a slower member has set back is continued, and a damaged one is not', async () => {
  const cluster = await trio();
  const [name = ''] = cluster.names(/^heads/);
  for (const [at, head] of [cluster.objects.get(name)!, emptyBytes].entries()) {
    await cluster.run(8);
    cluster.objects.set(name, head);
    await cluster.run(3);
    await expectWhole(cluster, at + 1);
  }
});

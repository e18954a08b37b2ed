import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryStore } from '../stores/memory-store.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { ArchiveReader } from './archive-reader.ts';
import { planRestore, type Target } from './plan.ts';

interface Founding {
  readonly history: string;
  readonly ancestors?: readonly string[];
  readonly clusterId?: bigint;
}

/** Runs one cluster after another against one archive. Each begins with an empty log. */
async function succession(...foundings: Founding[]): Promise<FakeCluster> {
  const cluster = new FakeCluster();
  for (const { history, ancestors, clusterId = 7n } of foundings) {
    Object.assign(cluster, { texts: [], ancestors, clusterId });
    cluster.histories.set(1n, history);
    const member = cluster.start(1n);
    await cluster.run(3);
    await cluster.settle();
    cluster.kill(member);
  }
  return cluster;
}

const BOTH = {
  code: 'NOT_ARCHIVED',
  message: /\n {2}--span 1-\w+ {2}revisions .*\n {2}--span 2-\w+ {2}revisions /,
};
const first = { history: 'a', ancestors: [] };

test('a cluster that was not restored from the one before it is not chosen over it', async () => {
  const pairs: Founding[][] = [
    [first, { history: 'b', ancestors: [] }],
    [first, { history: 'b', ancestors: [], clusterId: 8n }],
    [first, { history: 'b', ancestors: ['elsewhere'], clusterId: 8n }],
    [{ history: 'a' }, { history: 'b' }],
    [{ history: '0' }, { history: '0' }],
  ];
  for (const pair of pairs) {
    const cluster = await succession(...pair);
    const targets: Target[] = [
      { kind: 'newest' },
      { kind: 'time', wallMs: cluster.wallMs() - 6000 },
      { kind: 'revision', revision: 4 },
    ];
    for (const target of targets) await assert.rejects(cluster.restore(target), BOTH);
    assert.deepEqual(await cluster.restore({ kind: 'newest' }, 2), cluster.texts);
    // Before the second cluster began, a time has one meaning.
    assert.equal((await cluster.restore({ kind: 'time', wallMs: cluster.wallMs() - 12_000 })).length, 7);
  }
});

test('a revision that an earlier cluster no longer holds is not taken from its successor unasked', async () => {
  const cluster = new FakeCluster();
  for (let count = 0; count < 5; count++) cluster.write();
  for (const history of ['a', 'b']) {
    cluster.histories.set(1n, history);
    const member = cluster.start(1n);
    await cluster.run(history === 'a' ? 1 : 6);
    await cluster.settle();
    cluster.kill(member);
    cluster.texts = [];
  }
  await assert.rejects(cluster.restore({ kind: 'revision', revision: 4 }), BOTH);
  await assert.rejects(cluster.restore({ kind: 'revision', revision: 4 }, 1), /not in the archive/);
  assert.equal((await cluster.restore({ kind: 'revision', revision: 4 }, 2)).length, 4);
  assert.equal((await cluster.restore({ kind: 'revision', revision: 12 })).length, 12);
});

test('a restored cluster replaces its source, an earlier restore and an empty cluster in between', async () => {
  const restored = { history: 'c', ancestors: ['a'] };
  const successions: Founding[][] = [
    [first, { ...restored, clusterId: 8n }],
    [first, { history: 'b', ancestors: [] }, restored],
    [first, { history: 'b', ancestors: ['a'], clusterId: 8n }, { ...restored, clusterId: 9n }],
  ];
  for (const foundings of successions) {
    const cluster = await succession(...foundings);
    assert.deepEqual(await cluster.restore(), cluster.texts);
    await assert.rejects(cluster.restore({ kind: 'revision', revision: 4 }), BOTH);
  }
});

test('a restored cluster does not replace a source that went on writing', async () => {
  const cluster = new FakeCluster();
  cluster.histories.set(1n, 'a').set(2n, 'b');
  cluster.start(1n);
  await cluster.run(3);
  cluster.ancestors = ['a'];
  cluster.start(2n);
  await cluster.run(8);
  await assert.rejects(cluster.restore(), BOTH);
});

test('a plan tells whether the archive has reached the time', async () => {
  const cluster = await succession(first);
  const { spans } = await ArchiveReader.open(new MemoryStore(cluster.objects));
  const endsEarly = (wallMs: number): boolean | undefined =>
    planRestore(spans, { kind: 'time', wallMs }, cluster.wallMs()).endsEarly;
  assert.deepEqual([endsEarly(spans[0]!.end.wallMs), endsEarly(spans[0]!.end.wallMs + 1)], [false, true]);
});

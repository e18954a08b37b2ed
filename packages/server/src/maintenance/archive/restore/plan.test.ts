import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes } from '@quorate/base';
import { ArchiveError } from '../archive-error.ts';
import { lastMark, logsAfter, readCatalog, restorableRanges } from '../catalog.ts';
import type { Head } from '../format/heads.ts';
import { headName, listHeads } from '../format/heads.ts';
import { baseObjectName, baseStem, logName, spanFolder } from '../format/names.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { ArchiveReader, type ReadSpan } from './archive-reader.ts';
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

/** A span with a log object for each index after its first base. An entry's revision and time are its index, plus any offsets. */
function spanOf(
  id: string,
  bases: number[],
  last: number,
  {
    revisionOffset = 0,
    offsetMs = 0,
    ...fields
  }: Partial<ReadSpan & Head> & { revisionOffset?: number; offsetMs?: number } = {},
): ReadSpan {
  const mark = (index: number) => ({
    index,
    firstIndex: index,
    revision: index + revisionOffset,
    wallMs: index + offsetMs,
  });
  const [start = last] = bases;
  return {
    id,
    clusterId: 7n,
    history: 'a',
    bases: bases.map((index) => ({ ...mark(index), manifest: { part: 0 }, parts: [] })),
    logs: Array.from({ length: last - start }, (_, at) => mark(start + at + 1)),
    end: mark(last),
    head: { point: mark(last), ancestors: fields.ancestors },
    ...fields,
  } as unknown as ReadSpan;
}

test('a plan names the span and its bases, the nearest first, or says why there is none', () => {
  const old = spanOf('old', [2, 4, 6], 8);
  const next = (start: number, fields = {}) => [
    old,
    spanOf('new', [start], start + 2, { history: 'b', offsetMs: 20, ...fields }),
  ];
  const headless = { ...old, head: new ArchiveError('MISSING', 'no head') };
  const setBack = {
    ...old,
    logs: old.logs.map((log) => (log.index === 3 ? { ...log, wallMs: 90_000 } : log)),
  };
  const newest = { kind: 'newest' } as const;
  const revision = (at: number): Target => ({ kind: 'revision', revision: at });
  const time = (wallMs: number): Target => ({ kind: 'time', wallMs });
  const cases: [ReadSpan[], Target, string | RegExp][] = [
    [[], newest, /is empty/],
    [[old], revision(2), 'old 2'],
    [[old], revision(6), 'old 4,2,6'],
    [[{ ...old, logs: old.logs.slice(0, 3) }], revision(6), 'old 6,4,2'],
    [[{ ...old, logs: old.logs.slice(0, 4) }], revision(6), 'old 4,2,6'],
    [[old], revision(9), /not in the archive/],
    [[{ ...old, end: { ...old.end, revision: 0 } }], revision(9), 'old 6,4,2'],
    [[old, spanOf('new', [7], 9)], revision(7), 'old 6,4,2'],
    [[old, spanOf('new', [7], 9)], revision(8), 'new 7'],
    [[old], time(2), 'old 2'],
    [[old], time(4), 'old 4,2'],
    [[headless], time(8), 'old 6,4,2'],
    [[headless], time(9), /no head/],
    [[setBack], time(5), /clock was set back/],
    [[setBack], time(2), 'old 2'],
    [next(8, { history: 'a' }), time(10), 'old 6,4,2'],
    [next(9, { history: 'a' }), time(10), /in a gap/],
    [next(9), time(10), 'old 6,4,2'],
    [[old, spanOf('new', [7], 7)], newest, 'old 6,4,2'],
    [[old, spanOf('new', [8], 8)], newest, 'new 8'],
    [[old, spanOf('new', [], 8)], newest, 'old 6,4,2'],
    [[spanOf('old', [], 8), spanOf('new', [7], 7)], newest, 'new 7'],
    [[spanOf('old', [], 8), next(1)[1]!], newest, 'new 1'],
    [[spanOf('old', [2], 8, { offsetMs: 1e9 }), next(1, { ancestors: ['a'] })[1]!], newest, 'new 1'],
    [next(1, { revisionOffset: 1 }), newest, 'new 1'],
    [next(9, { revisionOffset: -1 }), newest, 'new 9'],
    [next(9, { revisionOffset: -2 }), newest, /started empty/],
    [next(9, { ancestors: [] }), newest, /started empty/],
    [next(8), newest, /started empty/],
    [next(8, { history: '0' }), newest, 'new 8'],
    [next(8, { history: '0', revisionOffset: -1 }), newest, /started empty/],
    [next(7, { history: '0', offsetMs: 1 }), newest, 'new 7'],
    [next(1, { clusterId: 8n, revisionOffset: 8 }), newest, 'new 1'],
    [next(1, { clusterId: 8n, revisionOffset: 7 }), newest, /several clusters/],
    [next(9, { clusterId: 8n, history: 'a' }), newest, /several clusters/],
    [next(9, { clusterId: 8n, ancestors: ['c'] }), newest, /several clusters/],
  ];
  for (const [at, [spans, target, expected]] of cases.entries()) {
    const plan = () => planRestore(spans, target, 100_000);
    if (typeof expected === 'string')
      assert.equal(`${plan().span.id} ${plan().bases.map(({ index }) => index)}`, expected, `case ${at}`);
    else assert.throws(plan, expected, `case ${at}`);
  }
});

test('a catalog does not depend on the order of the listing or on clocks, and prefers the longer of overlapping logs', async () => {
  const [earlier, folder] = [1, 2].map((number) => spanFolder(number, 0, 7n, 'a')) as [string, string];
  const mark = (index: number) => ({ index, revision: index, wallMs: 100 - index });
  const names = [
    'notes',
    headName(earlier),
    ...[0, 2, 10].map((generation) => headName(folder, generation)),
    ...[1, 5, 7].map((index) => baseObjectName(baseStem(folder, mark(index), 1n, 0), 'manifest', 0)),
    ...(
      [
        [2, 3],
        [2, 4],
        [4, 4],
        [4, 5],
        [7, 8],
      ] as const
    ).map(([from, to]) => logName(folder, from, mark(to), 1)),
  ];
  for (const listing of [names, names.toReversed()]) {
    const store = new MemoryStore(new Map(listing.map((name) => [name, emptyBytes])));
    const { spans, unknown } = await readCatalog(store);
    const span = spans[1]!;
    assert.deepEqual(
      [unknown, span.headGenerations, logsAfter(span, 1).map(({ index }) => index), lastMark(span)?.index],
      [['notes'], [0, 2, 10], [4, 5], 8],
    );
    assert.deepEqual(
      restorableRanges(span).map((range) => `${range.first.index}-${range.last.index}`),
      ['1-5', '7-8'],
    );
    assert.deepEqual(
      (await listHeads(store)).map(({ generation }) => generation),
      [0, 10],
    );
  }
});

// An outline must give the same results as the catalog, which holds every name.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { ArchiveError } from '../archive-error.ts';
import {
  countParts,
  firstMark,
  isComplete,
  lastMark,
  logMarks,
  logsAfter,
  readCatalog,
  restorableRanges,
  type Span,
} from '../catalog.ts';
import { baseObjectName, baseStem, describeMark, logName, type Mark, spanFolder } from '../format/names.ts';
import { ArchiveReader } from '../restore/archive-reader.ts';
import { planRestore, type Target } from '../restore/plan.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import { PagedStore } from '../testing/paged-store.ts';
import { HOUR_MS, randomArchive, seeds } from '../testing/random-archive.ts';
import { LogWindow } from './log-window.ts';
import { readOutline } from './outline.ts';

const text = (mark: Mark | undefined): string | undefined => mark && describeMark(mark);

const newestFacts = (span: Span): unknown => [
  span.folder,
  span.headGenerations.at(-1),
  span.bases.map((base) => `${base.stem} ${base.manifest?.name} ${countParts(base)}`),
  [firstMark(span), lastMark(span)].map(text),
  restorableRanges(span).at(-1)?.last.index,
  Math.max(...[...span.bases, ...logMarks(span)].map(({ revision }) => revision)),
];

const allFacts = (span: Span): unknown => [
  newestFacts(span),
  restorableRanges(span).map(({ first, last }) => [first, last].map(text)),
];

test('an outline agrees with the catalog in any order and with any limit', async () => {
  for (const seed of seeds(60)) {
    const { store } = randomArchive(seededRandom(seed));
    const { spans, unknown } = await readCatalog(new MemoryStore(store.objects));
    const maxRuns = 2 + (seed % 5);
    const all = await readOutline(store, { logs: 'all', maxRuns });
    assert.deepEqual(all.spans.map(allFacts), spans.map(allFacts), `seed ${seed}`);
    assert.deepEqual([all.unknownCount, all.unknown.length], [unknown.length, Math.min(unknown.length, 5)]);
    const newest = await readOutline(store, { logs: 'newest', maxRuns });
    assert.deepEqual(newest.spans.map(newestFacts), spans.map(newestFacts), `seed ${seed}`);
    for (const [at, { bases, logs }] of spans.entries()) {
      const after = logs.filter(({ index }) => index > (bases.findLast(isComplete)?.index ?? 0));
      assert.equal(
        newest.spans[at]!.outline?.sizeBytes,
        after.reduce((sum, log) => sum + log.sizeBytes, 0),
        `seed ${seed}`,
      );
    }
  }
});

test('a restore is planned or refused alike from an outline and from the catalog', async () => {
  for (const seed of seeds(40)) {
    const random = seededRandom(seed);
    const { store, endMs: nowMs } = randomArchive(random);
    const whole = await ArchiveReader.open(new MemoryStore(store.objects));
    const marks = whole.spans.flatMap(({ bases, logs }) => [...bases, ...logs]);
    const wallMs = nowMs - random.nextBelow(30) * HOUR_MS;
    const outlined = await ArchiveReader.open(store, undefined, { logs: 'all', time: { wallMs, nowMs } });
    const revisions = whole.spans.flatMap(({ bases }) =>
      bases.map(({ revision }): Target => ({ kind: 'revision', revision })),
    );
    for (const target of [{ kind: 'time', wallMs } as const, ...revisions]) {
      const outcomes = ({ spans }: ArchiveReader): string[] =>
        spans.map((span) => {
          try {
            const { bases, isBeyond } = planRestore([span], target, nowMs);
            return `${bases.map(({ stem }) => stem)} ${marks.map(isBeyond)}`;
          } catch (error) {
            assert.ok(error instanceof ArchiveError);
            return error.message;
          }
        });
      assert.deepEqual(outcomes(outlined), outcomes(whole), `seed ${seed}`);
    }
  }
});

test('a replay finds the same objects and the same hole with a window of any size', async () => {
  for (const seed of seeds(30)) {
    const { store } = randomArchive(seededRandom(seed));
    const window = new LogWindow(store, 1 + (seed % 9));
    for (const span of (await readCatalog(new MemoryStore(store.objects))).spans) {
      for (const { index } of span.bases) {
        const found: unknown[] = [];
        const holes: number[] = [];
        for await (const log of window.after(span.folder, index, lastMark(span)!.index, (at) =>
          holes.push(at),
        ))
          found.push(log);
        const chain = logsAfter(span, index);
        const next = span.logs.find(({ firstIndex }) => firstIndex > (chain.at(-1)?.index ?? index));
        assert.deepEqual([found, holes[0]], [chain, next?.firstIndex], `seed ${seed}`);
      }
    }
  }
});

const FOLDER = spanFolder(1, 0, 7n, 'a');
const markAt = (index: number): Mark => ({ index, revision: index, wallMs: index });
const baseAt = (index: number): string =>
  baseObjectName(baseStem(FOLDER, markAt(index), 1n, 0), 'manifest', 0);
const logsOf = (count: number, entries = 1): string[] =>
  Array.from({ length: count }, (_, at) => logName(FOLDER, at * entries + 1, markAt((at + 1) * entries), 1));

test('thousands of shuffled objects leave one record, and later uploads are ignored', async () => {
  const names = logsOf(4001);
  const store = new PagedStore([baseAt(0), ...names.slice(0, -1)], 100, seededRandom(1));
  store.before = () => store.objects.set(names.at(-1)!, new Uint8Array());
  const { spans, listedCount } = await readOutline(store, { logs: 'all', maxRuns: 600 });
  assert.deepEqual(
    spans[0]!.logs.map(({ firstIndex, index }) => [firstIndex, index]),
    [[1, 4000]],
  );
  assert.equal(Math.round(listedCount / names.length), 3);
  const replayed: string[] = [];
  for await (const { name } of new LogWindow(store).after(FOLDER, 3998, 4000, () => {})) replayed.push(name);
  assert.deepEqual(replayed, names.slice(-3, -1));
});

test('a listing that has skipped the object around the newest base goes back for it', async () => {
  for (const baseIndex of [975_000, 995_000]) {
    const store = new PagedStore([baseAt(baseIndex), ...logsOf(100, 10_000)], 5);
    const { spans, listedCount } = await readOutline(store, { logs: 'newest', lookbackEntries: 1000 });
    assert.equal(restorableRanges(spans[0]!)[0]?.last.index, 1_000_000);
    assert.ok(listedCount < 40);
  }
});

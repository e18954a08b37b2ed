// Retention as a stream, against a model that holds and sorts every name.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import {
  type Base,
  isComplete,
  isSameHistory,
  lastMark,
  readCatalog,
  restorableRanges,
  type Span,
} from '../catalog.ts';
import { headName } from '../format/heads.ts';
import { NO_HISTORY } from '../format/names.ts';
import { ABANDONED_BASE_MS } from '../limits.ts';
import { readOutline } from '../listing/outline.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import { HOUR_MS, randomArchive, seeds } from '../testing/random-archive.ts';
import { Expiry, spanIn } from './expiry.ts';
import { type CutoffRule, UploadTimes } from './upload-times.ts';

const MEMBER = 1n;

function modelCutoffMs(times: readonly number[], { nowMs, retentionMs, maxGapMs }: CutoffRule): number {
  let [atMs, leftMs] = [nowMs, retentionMs];
  for (const wallMs of times.filter((time) => time < nowMs).sort((a, b) => b - a)) {
    const countedMs = Math.min(atMs - wallMs, maxGapMs);
    if (countedMs >= leftMs) break;
    [atMs, leftMs] = [wallMs, leftMs - countedMs];
  }
  return atMs - leftMs;
}

function modelExpired(spans: readonly Span[], live: Span, rule: CutoffRule): string[] {
  const own = spans.filter(({ clusterId }) => clusterId === live.clusterId);
  const cutoffMs = modelCutoffMs(
    own.flatMap(({ bases, logs }) => [...bases, ...logs].map(({ wallMs }) => wallMs)),
    rule,
  );
  const endOf = (span?: Span) => span && restorableRanges(span).at(-1)?.last;
  return own.flatMap((span) => {
    const kept = [...own, live].findLast((other) => isSameHistory(other, span) && endOf(other));
    const [end, keptEnd] = [endOf(span), endOf(kept)];
    const isCovered =
      keptEnd &&
      (!end || keptEnd.index >= end.index || (span.history === NO_HISTORY && keptEnd.wallMs > end.wallMs));
    const isGone = span !== live && span !== kept && isCovered && (lastMark(span)?.wallMs ?? 0) <= cutoffMs;
    const oldest = span.bases.findLast((base) => isComplete(base) && base.wallMs <= cutoffMs)?.index ?? -1;
    const isAbandoned = ({ manifest, uploader, wallMs }: Base): boolean =>
      !manifest && (uploader === MEMBER || wallMs <= cutoffMs - ABANDONED_BASE_MS);
    const bases = span.bases.filter((base) => isGone || base.index < oldest || isAbandoned(base));
    const logs = span.logs.filter(({ index }) => isGone || index <= oldest);
    const heads = span.headGenerations.map((generation) => headName(span.folder, generation));
    const objects = [...bases.flatMap(({ manifest, parts }) => parts.concat(manifest ?? [])), ...logs];
    return [...(isGone ? heads : heads.slice(1, -2)), ...objects.map(({ name }) => name)];
  });
}

async function setUp(seed: number) {
  const random = seededRandom(seed);
  const { store, endMs } = randomArchive(random);
  const catalog = async () => (await readCatalog(new MemoryStore(store.objects))).spans;
  const { folder } = (await catalog()).slice(-1 - random.nextBelow(2))[0]!;
  const retentionMs = (1 + random.nextBelow(40)) * HOUR_MS;
  const aheadMs = [0, 0, 5, -20, 9000][random.nextBelow(5)]! * HOUR_MS;
  const rule = { nowMs: endMs + aheadMs, retentionMs, maxGapMs: retentionMs / (4 + random.nextBelow(4) * 4) };
  const world = {
    store,
    random,
    requests: 0,
    deleted: [] as string[],
    expected: () => catalog().then((spans) => modelExpired(spans, spanIn(spans, folder), rule).sort()),
    async run(failAt?: number): Promise<number> {
      [world.requests, world.deleted] = [0, []];
      store.before = (operation, name) => {
        if (world.requests++ === failAt) throw new Error(`outage: ${operation} ${name ?? 'all'}`);
        if (operation === 'delete') world.deleted.push(name!);
      };
      const { spans } = await readOutline(store, { logs: 'newest' });
      return new Expiry(store, MEMBER, new AbortController().signal).run(spans, spanIn(spans, folder), rule);
    },
  };
  return world;
}

test('retention deletes exactly what the model does, also after any request has failed', async () => {
  const outcomes = new Set<string>();
  for (const seed of seeds(60)) {
    const whole = await setUp(seed);
    const expected = await whole.expected();
    assert.deepEqual(
      [await whole.run(), whole.deleted.toSorted()],
      [expected.length, expected],
      `seed ${seed}`,
    );
    const firstData = whole.deleted.findIndex((name) => /part-|log-/.test(name));
    assert.ok(
      firstData < 0 || !/manifest|heads/.test(String(whole.deleted.slice(firstData))),
      `seed ${seed}`,
    );

    const failing = await setUp(seed);
    const outcome = String(await failing.run(whole.random.nextBelow(whole.requests)).catch(String));
    assert.match(outcome, /outage/, `seed ${seed}`);
    const count = outcome.endsWith('list all') ? 0 : failing.deleted.length;
    assert.deepEqual(failing.deleted, whole.deleted.slice(0, count), `seed ${seed}`);
    outcomes.add(`${outcome.split(' ')[2]} ${count > 0 ? 'after' : 'before'} a deletion`);
    const rest = await failing.expected();
    await failing.run();
    assert.deepEqual(failing.deleted.sort(), rest, `seed ${seed}`);
  }
  assert.ok(outcomes.size >= 3 || 'TEST_ROUNDS' in process.env, String([...outcomes]));
});

test("the cutoff is the model's, and its forecast is never earlier than the cutoff turns out to be", () => {
  for (const seed of seeds(500)) {
    const { nextBelow } = seededRandom(seed);
    const times = Array.from({ length: nextBelow(200) }, () => nextBelow(1100));
    const rule = { nowMs: 1000, retentionMs: 1 + nextBelow(100), maxGapMs: 1 + nextBelow(25) };
    const uploads = new UploadTimes(rule);
    for (const wallMs of times) uploads.add(wallMs);
    assert.equal(uploads.cutoffMs(), modelCutoffMs(times, rule), `seed ${seed}`);
    const nowMs = 950 + nextBelow(200);
    assert.ok(uploads.cutoffMs(nowMs) >= modelCutoffMs([...times, 1000], { ...rule, nowMs }), `seed ${seed}`);
  }
});

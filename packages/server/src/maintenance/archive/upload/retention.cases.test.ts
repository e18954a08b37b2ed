// Retention on every small archive. What can be restored is worked out here, without the catalog. Entry N is dated N ms.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combinations, sequences, subsets } from '@quorate/base/testing';
import type { Span } from '../catalog.ts';
import { headName } from '../format/heads.ts';
import { baseObjectName, baseStem, logName, NO_HISTORY, spanFolder } from '../format/names.ts';
import { ABANDONED_BASE_MS } from '../limits.ts';
import { readOutline } from '../listing/outline.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import { expiredNames } from './expiry.ts';
import { assertSafeToDelete, type Expired, interruptedBases, isOvertaken, planExpiry } from './retention.ts';
import { UploadTimes } from './upload-times.ts';

const [OWN, OTHER] = [1n, 2n];
const FOLDER = spanFolder(1, 0, OWN, 'a');
const BASE_STATES = ['absent', 'whole', 'lacks a part', 'interrupted', 'being uploaded'] as const;

/** A base, or the log object with the entries from `first`. It is usable if all that it `needs` is stored. */
interface Piece {
  readonly first?: number;
  readonly index: number;
  readonly needs: readonly string[];
  readonly stored: readonly string[];
}

function base(folder: string, index: number, state: (typeof BASE_STATES)[number], wallMs = index): Piece {
  const stem = baseStem(
    folder,
    { index, revision: index, wallMs },
    state === 'being uploaded' ? OTHER : OWN,
    0,
  );
  const parts = [1, 2].map((part) => baseObjectName(stem, 'part', part));
  const needs = [...parts, baseObjectName(stem, 'manifest', 2)];
  const stored = {
    absent: [],
    whole: needs,
    'lacks a part': needs.slice(1),
    interrupted: parts,
    'being uploaded': parts,
  };
  return { index, needs, stored: stored[state] };
}

function log(folder: string, first: number, index: number): Piece {
  const needs = [logName(folder, first, { index, revision: index, wallMs: index }, 1)];
  return { first, index, needs, stored: needs };
}

const namesOf = (pieces: readonly Piece[]): string[] => pieces.flatMap(({ stored }) => stored);

type Spans = readonly Span[] & { readonly store: MemoryStore };

async function spansOf(names: readonly string[]): Promise<Spans> {
  const empty = new Uint8Array();
  const store = new MemoryStore(new Map(names.map((name) => [name, empty])));
  return Object.assign((await readOutline(store, { logs: 'newest' })).spans, { store });
}

/** The entries of one span that have a base, or follow a restorable entry and are in a log object. */
function restorable(pieces: readonly Piece[], deleted: readonly string[] = []): number[] {
  const usable = pieces.filter(
    ({ needs, stored }) => stored === needs && !needs.some((name) => deleted.includes(name)),
  );
  const found: number[] = [];
  for (let entry = 1; entry <= 4; entry++) {
    const yields = ({ first, index }: Piece): boolean =>
      first === undefined ? index === entry : first <= entry && entry <= index && found.includes(entry - 1);
    if (usable.some(yields)) found.push(entry);
  }
  return found;
}

async function expire(spans: Spans, cutoffMs: number, live = spans[0]!): Promise<string[]> {
  const rule = { cutoffMs, live, interrupted: interruptedBases(spans, OWN) };
  const plan = planExpiry(spans, rule);
  assertSafeToDelete(spans, plan, rule);
  const expired: string[] = [];
  for await (const names of expiredNames(spans.store, plan)) expired.push(...names);
  return expired;
}

test('in every small span, the newest state and every moment since the cutoff stay restorable', async () => {
  const logSets = subsets([log(FOLDER, 2, 2), log(FOLDER, 2, 3), log(FOLDER, 3, 4)]);
  for (const { states, logs } of combinations({ states: sequences(BASE_STATES, 3), logs: logSets })) {
    const bases = states.map((state, at) => base(FOLDER, at + 1, state));
    const pieces = [...bases, ...logs];
    const spans = await spansOf([headName(FOLDER), ...namesOf(pieces)]);
    const before = restorable(pieces);
    for (let cutoffMs = 0; cutoffMs <= 4; cutoffMs++) {
      const where = `bases ${states}; logs ${logs.map(({ first, index }) => `${first}-${index}`)}; cutoff ${cutoffMs}`;
      const expired = await expire(spans, cutoffMs);
      const after = restorable(pieces, expired);
      assert.equal(after.at(-1), before.at(-1), where);
      assert.ok(
        before.every((entry) => entry < cutoffMs || after.includes(entry)),
        where,
      );
      const old = restorable(bases, expired).filter((entry) => entry <= cutoffMs);
      assert.ok(old.length <= 1, `an expired base is left: ${where}`);
      for (const { index, needs } of logs)
        assert.equal(expired.includes(needs[0]!), index <= (old[0] ?? 0), where);
      // The deletions may be interrupted, so a manifest must go before the parts and the log that it promises.
      for (const { index, needs } of bases.filter((_, at) => states[at] === 'whole')) {
        const promised = [...needs, ...namesOf(logs.filter((later) => later.index > index))];
        assert.match(expired.find((name) => promised.includes(name)) ?? 'manifest', /manifest/, where);
      }
    }
  }
});

test('of any three spans, each history keeps its newest state and its recent entries, and another cluster everything', async () => {
  const shapes = [
    (folder: string) => [base(folder, 1, 'whole'), log(folder, 2, 3)],
    (folder: string) => [base(folder, 2, 'whole'), log(folder, 4, 4)],
    (folder: string) => [base(folder, 3, 'whole')],
    (folder: string) => [base(folder, 3, 'lacks a part')],
  ];
  const cases = combinations({
    owners: sequences(['a', 'b', 'foreign'], 2),
    forms: sequences([0, 1, 2, 3], 3),
    liveAt: [0, 2],
  });
  for (const { owners, forms, liveAt } of cases) {
    const archive = owners.toSpliced(liveAt, 0, 'a').map((owner, at) => {
      const folder = owner === 'foreign' ? spanFolder(at, 0, OTHER, 'a') : spanFolder(at, 0, OWN, owner);
      const pieces = shapes[forms[at]!]!(folder);
      return { owner, pieces, names: [headName(folder), ...namesOf(pieces)] };
    });
    const spans = await spansOf(archive.flatMap(({ names }) => names));
    for (const cutoffMs of [2, 3, 4]) {
      const where = JSON.stringify({ owners, forms, liveAt, cutoffMs });
      const expired = await expire(spans, cutoffMs, spans[liveAt]);
      for (const [at, { owner, pieces, names }] of archive.entries()) {
        const gone = names.filter((name) => expired.includes(name)).length;
        if (owner === 'foreign' || at === liveAt || pieces.some(({ index }) => index > cutoffMs))
          assert.equal(gone, 0, where);
        else assert.ok(gone === 0 || gone === names.length, where);
        const newest = (deleted: readonly string[]): number =>
          Math.max(
            ...archive.flatMap((span) => (span.owner === owner ? restorable(span.pieces, deleted) : [])),
          );
        assert.equal(newest(expired), newest([]), where);
      }
    }
  }
});

test('a span expires once a later one reaches as far or, without history IDs, has a later date', async () => {
  for (const { history, index, wallMs } of combinations({
    history: ['a', NO_HISTORY],
    index: [1, 2, 3],
    wallMs: [1, 2, 3],
  })) {
    const earlier = base(spanFolder(1, 0, OWN, history), 2, 'whole');
    const later = base(spanFolder(2, 0, OWN, history), index, 'whole', wallMs);
    const spans = await spansOf(namesOf([earlier, later]));
    const isReplaced = index >= 2 || (history === NO_HISTORY && wallMs > 2);
    assert.deepEqual((await expire(spans, 2, spans[1])).sort(), isReplaced ? earlier.stored.toSorted() : []);
  }
});

test('an unfinished base is deleted by its uploader at once, and by others a day after the cutoff', async () => {
  for (const whole of ['absent', 'whole'] as const) {
    const [own, other] = [base(FOLDER, 2, 'interrupted'), base(FOLDER, 2, 'being uploaded')];
    const spans = await spansOf(namesOf([base(FOLDER, 2, whole, 1), own, other]));
    assert.deepEqual(await expire(spans, ABANDONED_BASE_MS + 1), own.stored);
    assert.deepEqual(await expire(spans, ABANDONED_BASE_MS + 2), namesOf([own, other]));
  }
});

test("an upload is overtaken exactly if another member's retention deletes its parts", async () => {
  const upload = base(FOLDER, 2, 'being uploaded');
  for (const { state, index, cutoffMs } of combinations({
    state: BASE_STATES.slice(0, -1),
    index: [1, 2, 3],
    cutoffMs: [2, 3],
  })) {
    const spans = await spansOf(namesOf([upload, base(FOLDER, index, state)]));
    const { stem } = spans[0]!.bases.find(({ uploader }) => uploader === OTHER)!;
    assert.equal(
      isOvertaken(spans[0], stem, 2, cutoffMs),
      (await expire(spans, cutoffMs)).includes(upload.stored[0]!),
    );
    assert.ok(isOvertaken(spans[0], stem, 3, cutoffMs) && isOvertaken(undefined, stem, 2, cutoffMs));
  }
});

test('the first head and the last two are kept', async () => {
  for (const generations of subsets([1, 2, 9, 10])) {
    const heads = [0, ...generations].map((generation) => headName(FOLDER, generation));
    const expired = await expire(await spansOf(heads.toSorted()), 0);
    for (const [at, name] of heads.entries())
      assert.equal(expired.includes(name), at > 0 && at < heads.length - 2);
  }
});

test('the cutoff is at least the retention ago, and exactly so if no pause was long', () => {
  for (const times of subsets([1, 2, 3, 4, 5, 7])) {
    for (const retentionMs of [1, 2, 3, 4]) {
      const cutoff = (maxGapMs: number): number => {
        const uploads = new UploadTimes({ nowMs: 6, retentionMs, maxGapMs });
        for (const at of times) uploads.add(at);
        return uploads.cutoffMs();
      };
      assert.equal(cutoff(6), 6 - retentionMs);
      assert.ok(cutoff(1) <= 6 - retentionMs);
      const past = times.filter((at) => at < 6);
      assert.ok(past.filter((at) => at >= cutoff(1)).length >= Math.min(past.length, retentionMs - 1));
    }
  }
});

test('a deletion that would lose a promised state is a bug', async () => {
  const pieces = [base(FOLDER, 1, 'whole'), log(FOLDER, 2, 2), base(FOLDER, 2, 'whole')];
  const foreign = base(spanFolder(2, 0, OTHER, 'a'), 1, 'interrupted');
  const spans = await spansOf([headName(FOLDER), ...namesOf([...pieces, foreign])]);
  const [live, other] = spans as readonly Span[] as [Span, Span];
  const deleting = (expired: Partial<Expired>, cutoffMs: number) => () =>
    assertSafeToDelete(spans, [{ span: live, heads: [], bases: [], logsThrough: -1, ...expired }], {
      cutoffMs,
      live,
      interrupted: new Set(),
    });
  assert.throws(deleting({ span: other, bases: other.bases }, 9), /another cluster/);
  assert.throws(deleting({ heads: [0] }, 9), /current head/);
  assert.throws(deleting({ bases: live.bases.slice(0, 1) }, 1), /since the cutoff/);
  assert.throws(deleting({ bases: live.bases.slice(1), logsThrough: 2 }, 9), /newest state/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyEvent, KeyHistory } from './key-space.ts';
import { areRelated, PastChanges } from './past-changes.ts';
import { planUndo, type UndoPlan, type UndoRequest } from './plan-undo.ts';

test('a key that was written again and then deleted, after the archive ends, stays deleted', async () => {
  const events: KeyEvent[] = [
    { key: 'a', revision: 3, kind: 'delete', isLeased: false },
    { key: 'b', revision: 3, kind: 'delete', isLeased: false },
    { key: 'b', revision: 4, kind: 'create', isLeased: false },
  ];
  const old = ['a', 'b'].map((key) => ({ key, value: 'old', modRevision: 2, isLeased: false }));
  const history: KeyHistory = {
    page: async (_, revision) => ({ keys: revision === 2 ? old : [], more: false, currentRevision: 9 }),
    events: async (_, first, _last, report) => {
      events.forEach(report);
      return first;
    },
  };
  const { edits, kept } = await planUndo(history, history, { prefix: '', revision: 2, overwrite: false });
  assert.deepEqual([edits.map(({ key }) => key), kept.map(({ key }) => key)], [['a'], ['b']]);
});

/** Plans the undo of steps such as `del a b` and `put c`, a second apart, after revision 2. That holds the keys a, b and c. */
function planAfter(steps: readonly string[], request: Partial<UndoRequest> = {}): Promise<UndoPlan> {
  const old = [...'abc'].map((key) => ({ key, value: 'old', modRevision: 2, isLeased: false }));
  const now = new Map(old.map((stored) => [stored.key, stored]));
  const events = steps.flatMap((step, at) => {
    const [verb, ...keys] = step.split(' ');
    return keys.map((key): KeyEvent => {
      const kind = verb === 'del' ? 'delete' : now.has(key) ? 'overwrite' : 'create';
      if (verb === 'del') now.delete(key);
      else now.set(key, { key, value: 'new', modRevision: at + 3, isLeased: false });
      return { key, revision: at + 3, kind, isLeased: false, wallMs: at * 1000 };
    });
  });
  const history: KeyHistory = {
    page: async (_, revision) => ({
      keys: revision === 2 ? old : [...now.values()],
      more: false,
      currentRevision: 9,
    }),
    events: async (_, first, _last, report) => {
      events.forEach(report);
      return first;
    },
  };
  return planUndo(history, history, { prefix: '', revision: 2, overwrite: false, ...request });
}

test('the first change counts as the mistake only if no later one could be', async () => {
  const certain = [['del a b'], ['del a', 'del b'], ['put a', 'put d', 'del d']];
  const uncertain = [
    ['put a', 'del b c'],
    ['del a b', 'put a'],
    ['del a b', 'put c'],
    ['del a b', 'put d'],
    ['put d', 'del a b'],
    ['put a b', 'put a'],
    ['del a', 'put a'],
    ['del a b', 'put a', 'del a'],
  ];
  for (const steps of [...certain, ...uncertain])
    assert.equal((await planAfter(steps)).kept.length > 0, uncertain.includes(steps), String(steps));
});

test('deletes with a pause between them are separate candidates', async () => {
  const steps = ['del a', 'del b'];
  const apart = await planAfter(steps, { maxPauseMs: 999 });
  assert.deepEqual([apart.changes.count, apart.kept.length], [2, 1]);
  const together = await planAfter(steps, { maxPauseMs: 1000 });
  assert.deepEqual([together.changes.count, together.kept.length], [1, 0]);
});

test('keys that do not match are neither reverted nor taken for the mistake', async () => {
  const plan = await planAfter(['put c', 'del a b', 'put d'], { matches: (key) => key < 'c' });
  assert.deepEqual([plan.edits.map(({ key }) => key), plan.kept], [['a', 'b'], []]);
});

test('a very long history keeps its first and its largest changes', () => {
  const changes = new PastChanges();
  for (let revision = 1; revision <= 210_000; revision++) {
    for (const key of revision === 500 ? 'ab' : 'a')
      changes.add({ key, revision, kind: 'overwrite', isLeased: false });
  }
  assert.ok(changes.all().length < 20_000);
  assert.deepEqual(
    [changes.count, changes.all()[0]?.firstRevision, changes.largest(1)[0]?.firstRevision],
    [210_000, 1, 500],
  );
});

test('deletes of unrelated keys can be kept apart, and the latest ones are listed by themselves', () => {
  const changes = new PastChanges(undefined, areRelated);
  for (const [revision, key] of ['/x/a', '/y/a', '/y/b/c', '/y/d', '/z'].entries())
    changes.add({ key, revision, kind: 'delete', isLeased: false });
  changes.add({ key: '/other', revision: 9, kind: 'overwrite', isLeased: false });
  const prefixes = (some: readonly { prefix: string }[]) => some.map(({ prefix }) => prefix);
  assert.deepEqual(prefixes(changes.all()), ['/x/a', '/y/', '/z', '/other']);
  assert.deepEqual(prefixes(changes.latestDeletes()), ['/z', '/y/d', '/y/b/c']);
});

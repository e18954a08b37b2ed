import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyEvent, KeyHistory } from './key-space.ts';
import { planUndo } from './plan-undo.ts';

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

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROGRESS_INTERVAL_MS } from '../limits.ts';
import { Progress } from './progress.ts';

test('progress is drawn at most once per interval and erased at the end', (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const written: unknown[] = [];
  const progress = new Progress('Keys', String, { write: (text) => written.push(text) });
  progress.update(1, 4);
  progress.clear();
  nowMs += PROGRESS_INTERVAL_MS;
  progress.update(2, 4);
  progress.update(3, 4);
  progress.clear();
  assert.deepEqual(written, ['\r\u001b[KKeys: 2 of 4 (50%)', '\r\u001b[K']);
});

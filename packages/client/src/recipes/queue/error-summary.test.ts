import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summarize } from './error-summary.ts';

test('a summary keeps codes and causes, also those of an AggregateError', () => {
  const refused = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  const error = Object.assign(new TypeError('failed', { cause: new AggregateError([refused]) }), { code: 7 });
  refused.cause = error;
  assert.deepEqual(summarize(error), {
    error: 'TypeError: failed',
    code: 7,
    causes: [{ error: 'AggregateError' }, { error: 'Error: refused', code: 'ECONNREFUSED' }],
  });
  assert.deepEqual(summarize(null), { error: 'null' });
});

test('a summary is bounded, and keeps the root cause', () => {
  const long = 'x'.repeat(10_000);
  let error = new Error('root');
  for (let depth = 0; depth < 50; depth++)
    error = Object.assign(new Error(long, { cause: error }), { code: long });
  const summary = summarize(error);
  assert.deepEqual([summary.causes?.length, summary.causes?.at(-1)], [5, { error: 'Error: root' }]);
  assert.ok(JSON.stringify(summary).length < 3000);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EtcdClient } from '../index.ts';
import { Reporter } from './reporter.ts';

test('a lasting obstacle is reported once a minute, and one that returns at once', (t) => {
  let second = 0;
  t.mock.method(performance, 'now', () => second * 1000);
  const reported: number[] = [];
  const reporter = new Reporter(new EtcdClient({ endpoints: [] }), 'task', () => reported.push(second));
  for (; second < 160; second++)
    if (second < 130 || second >= 150) reporter.obstacle(new Error(`at ${second}`));
  assert.deepEqual(reported, [0, 60, 120, 150]);
});

test('a flood of failures gives ten warnings and a count of the rest', (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const reporter = new Reporter(new EtcdClient({ endpoints: [] }), 'task', undefined);
  for (let job = 0; job < 1000; job++) reporter.failure('a job failed', new Error(`job ${job}`));
  reporter.stop();
  assert.equal(warn.mock.callCount(), 11);
  assert.match(String(warn.mock.calls[10]?.arguments[0]), /further failures: 990;/);
});

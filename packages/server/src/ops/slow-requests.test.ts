import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GrpcRouter } from '@quorate/wire';
import { TestClock } from '../member/testing/test-clock.ts';
import { reportSlowRequests } from './slow-requests.ts';

test('slow requests are told of, once a second, with how many there were meanwhile', () => {
  const clock = new TestClock();
  const lines: unknown[] = [];
  const logger = { debug() {}, info() {}, error() {}, warn: (...line: unknown[]) => void lines.push(line) };
  const router = new GrpcRouter()
    .unary('/etcdserverpb.KV/Put', () => {})
    .stream('/etcdserverpb.Watch/Watch', () => {});
  const [put, watch] = [...router.routes()].map(({ counters }) => counters);
  const durations: number[] = [];
  put?.tellDurations((durationMs) => durations.push(durationMs));
  reportSlowRequests(router, { thresholdMs: 300, clock, logger });
  assert.equal(watch?.onHandled, undefined);
  for (const durationMs of [300, 301, 500, 600]) put?.onHandled?.(durationMs);
  clock.skip(1000);
  put?.onHandled?.(1234.56);
  const line = { method: '/etcdserverpb.KV/Put', 'expected-duration': '300ms' };
  assert.deepEqual(lines, [
    ['request stats: request took too long', { ...line, took: '301.0ms' }],
    ['request stats: request took too long', { ...line, took: '1234.6ms', 'others-since-last-report': 2 }],
  ]);
  assert.deepEqual(durations, [300, 301, 500, 600, 1234.56]);
});

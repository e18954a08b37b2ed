import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestClock } from '../../member/testing/test-clock.ts';
import { slowRequestLog } from './slow-requests.ts';

test('slow requests are logged once a second with client, keys and sizes, and the others are counted', () => {
  const clock = new TestClock();
  const lines: unknown[] = [];
  const logger = { debug() {}, info() {}, error() {}, warn: (...line: unknown[]) => void lines.push(line) };
  const log = slowRequestLog({ thresholdMs: 300, clock, logger });
  const method = '/etcdserverpb.KV/Range';
  const source = { api: 'v3', client: '10.0.0.1:5', user: 'ann', key: 'a\n\x1b\xff', rangeEnd: 'b' } as const;
  const sizes = { bytesIn: 1, bytesOut: 2, keysScanned: 3 };
  const end = (durationMs: number): void => {
    if (log.wants(durationMs)) log.write({ ...source, ...sizes, method, durationMs, endedMs: 0, error: '' });
  };
  for (const durationMs of [300, 301, 500, 600]) end(durationMs);
  clock.skip(1000);
  end(1234.56);
  const line = {
    method,
    'expected-duration': '300ms',
    remote: '10.0.0.1:5',
    user: 'ann',
    key: 'a\\x0a\\x1b\\xff',
    'range-end': 'b',
    'request-size': 1,
    'response-size': 2,
    'keys-scanned': 3,
  };
  assert.deepEqual(lines, [
    ['request stats: request took too long', { ...line, took: '301.0ms' }],
    ['request stats: request took too long', { ...line, took: '1234.6ms', 'others-since-last-report': 2 }],
  ]);
});

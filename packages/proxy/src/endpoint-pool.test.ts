import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseEndpoint } from '@quorate/client';
import { EndpointPool } from './endpoint-pool.ts';

test('endpoints are picked by priority and weight, and failed ones last', () => {
  const pool = new EndpointPool(600_000, { info: () => {}, warn: () => {} });
  const a = { ...parseEndpoint('a'), weight: 2 };
  const b = parseEndpoint('b');
  const spare = { ...parseEndpoint('s'), priority: 1 };
  const picks = (): string => Array.from({ length: 6 }, () => pool.pick([])?.text).join('');
  pool.set([a, b, spare]);
  assert.equal(picks(), 'abaaba');
  for (const endpoint of [a, b]) pool.markFailed(endpoint, new Error('refused'));
  pool.set([a, b, spare]);
  assert.equal(picks(), 'ssssss');
  assert.equal(pool.pick([spare]), a);
  assert.equal(pool.pick([a, b, spare]), undefined);
});

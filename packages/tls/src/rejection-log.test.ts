import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_REJECTIONS_LOGGED, REJECTION_WINDOW_MS } from './limits.ts';
import { RejectedHandshake, rejectionLog } from './rejection-log.ts';

test('repeated and excess rejections are counted instead of logged', () => {
  const entries: unknown[] = [];
  let nowMs = 0;
  const log = rejectionLog({ warn: (_message, fields) => entries.push(fields) }, 'rejected', {
    nowMs: () => nowMs,
  });
  const error = new RejectedHandshake('expired');
  log(new Error('not about TLS'), 'a');
  for (const address of ['a', 'a', 'a', 'b']) log(error, address);
  assert.deepEqual(entries, [
    { 'remote-addr': 'a', error: 'expired' },
    { 'remote-addr': 'b', error: 'expired', suppressed: 2 },
  ]);
  for (let host = 0; host < 100; host++) log(error, String(host));
  assert.equal(entries.length, MAX_REJECTIONS_LOGGED);
  nowMs += REJECTION_WINDOW_MS;
  log(error, 'a');
  assert.deepEqual(entries.at(-1), {
    'remote-addr': 'a',
    error: 'expired',
    suppressed: 102 - MAX_REJECTIONS_LOGGED,
  });
});

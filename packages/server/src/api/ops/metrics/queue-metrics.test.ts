import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { HeldBack, type QueuedCaller } from '../../../member/admission/held-back.ts';
import { maxHeldBackSeries } from '../../../member/admission/limits.ts';
import { Exposition } from './exposition.ts';
import { addQueueMetrics } from './queue-metrics.ts';

function callerAt(remoteAddress: string): QueuedCaller {
  const peer = { remoteAddress, remotePort: 1, encrypted: true, tlsCommonName: 'secret' };
  return { peer, identity: { username: 'secret', authRevision: 1, proof: 'token' } };
}

test('the metrics name the hosts that are held back, but no users, in a bounded number of series', () => {
  const heldBack = new HeldBack(systemClock);
  const page = new Exposition();
  addQueueMetrics(page, heldBack);
  const row = heldBack.entered('writes', callerAt('::ffff:10.0.0.1'), 0);
  heldBack.left(row, 1500);
  heldBack.refused(row);
  for (let i = 0; i < maxHeldBackSeries + 9; i++) heldBack.entered('reads', callerAt(`10.0.1.${i}`), 0);
  const text = page.render();
  for (const expected of [
    'quorate_queue_wait_seconds_total{client="10.0.0.1",queue="writes"} 1.5',
    'quorate_queue_refused_total{client="10.0.0.1",queue="writes"} 1',
    'quorate_queue_waiting_requests{client="10.0.0.1",queue="writes"} 0',
    'quorate_queue_waiting_requests{client="10.0.1.0",queue="reads"} 1',
    'quorate_queue_requests_total{client="other",queue="reads"} 10',
  ])
    assert.ok(text.includes(`${expected}\n`), expected);
  assert.doesNotMatch(text, /secret/);
});

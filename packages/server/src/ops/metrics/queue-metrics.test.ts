import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { HeldBack, type QueuedCaller } from '../../dispatch/queue/held-back.ts';
import { maxHeldBackSeries } from '../../dispatch/queue/limits.ts';
import { Exposition } from './exposition.ts';
import { addQueueMetrics } from './queue-metrics.ts';

function callerNamed(username: string, api: 'v2' | 'v3' = 'v3'): QueuedCaller {
  const peer = {
    remoteAddress: '::ffff:10.0.0.1',
    remotePort: 1,
    encrypted: false,
    tlsCommonName: undefined,
  };
  return { api, peer, identity: { username, authRevision: 1, proof: 'token' } };
}

test('the metrics name who is held back, except v2 users, in a bounded number of series', () => {
  const heldBack = new HeldBack(systemClock);
  const page = new Exposition();
  addQueueMetrics(page, heldBack);
  const row = heldBack.entered('writes', callerNamed('zoë "x"'), 0);
  heldBack.left(row, 1500);
  heldBack.refused(row);
  heldBack.entered('reads', callerNamed('secret', 'v2'), 0);
  for (let i = 0; i < maxHeldBackSeries + 8; i++) heldBack.entered('writes', callerNamed(`user${i}`), 0);
  const lines = page.render().split('\n');
  const labels = '{client="10.0.0.1",queue="writes",user="zoë \\"x\\""}';
  for (const expected of [
    `quorate_queue_wait_seconds_total${labels} 1.5`,
    `quorate_queue_refused_total${labels} 1`,
    `quorate_queue_waiting_requests${labels} 0`,
    'quorate_queue_waiting_requests{client="10.0.0.1",queue="reads",user=""} 1',
    'quorate_queue_requests_total{client="other",queue="writes",user=""} 10',
  ])
    assert.ok(lines.includes(expected), expected);
});

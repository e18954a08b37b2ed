import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberContext } from '../member-parts.ts';
import { PeerWatch } from './peer-watch.ts';

test('a peer that exits between two ticks no longer counts as caught up', () => {
  let isGone = false;
  const context = {
    node: {
      isLeader: true,
      log: { last: 5, durable: 5 },
      replication: () => [{ id: 2n, acknowledged: 5, isResponding: true }],
    },
    clock: { nowMs: () => 0 },
    contact: { isGone: () => isGone },
    settings: { heartbeatIntervalMs: 100, electionTimeoutMs: 1000 },
  };
  const watch = new PeerWatch(context as unknown as MemberContext, { usualSyncMs: 0, stalledMs: () => 0 });
  watch.tick(2n, false);
  assert.deepEqual([watch.isAway, watch.hasCaughtUp], [false, true]);
  isGone = true;
  assert.deepEqual([watch.isAway, watch.hasCaughtUp], [true, false]);
});

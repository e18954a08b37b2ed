import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foundCluster } from '@quorate/storage';
import { peerUrlsOf } from '../testing/fixtures.ts';
import { decide } from './decide.ts';
import type { Peer } from './observation.ts';

test('a founder that waits for a member that may not found names the flag that keeps it out', () => {
  const plan = foundCluster(new Map([1, 2].map((id) => [`m${id}`, peerUrlsOf(id)])), 'token', 'm1');
  const peers: Peer[] = [
    { role: 'founder', urls: peerUrlsOf(2), standing: { kind: 'waiting', token: 'm2', founds: undefined } },
  ];
  const decision = decide({
    mayReplace: false,
    mayFound: true,
    name: 'm1',
    token: 'm1',
    unusable: undefined,
    history: undefined,
    plan,
    peers,
    previous: peers,
    hasListened: true,
    archive: 'empty',
  });
  assert.ok(decision.action === 'wait');
  assert.match(decision.reason, /waits to join.*volume is mounted.*--initial-cluster-state new/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sequences } from '@quorate/base/testing';
import type { Standing } from '../contracts/healing.ts';
import { memberOf, peerUrlsOf, standingOf } from './testing/fixtures.ts';
import { votersOf } from './working-voters.ts';

test('only a member of the same cluster, at the URL of a voter, counts towards a quorum', () => {
  const members = [1, 2, 3].map((id) => memberOf(id));
  const standings: Record<string, Standing> = {
    running: standingOf(members),
    'in another cluster': standingOf(members, { clusterId: 8n }),
    empty: { kind: 'waiting', token: 'token', founds: 9n },
    silent: { kind: 'silent', reason: 'refused' },
  };
  // No voter has the fourth URL.
  for (const states of sequences(Object.keys(standings), 4)) {
    const responses = states.map((state, at) => ({ urls: peerUrlsOf(at + 1), standing: standings[state]! }));
    const running = members.filter((_, at) => states[at] === 'running');
    const { working, hasQuorum, canCommit } = votersOf(standingOf(members), responses);
    assert.deepEqual(
      [working, hasQuorum, canCommit],
      [running, running.length >= 2, running.length >= 2],
      String(states),
    );
  }
});

test("another cluster's holder does not make a pair's member a quorum", () => {
  const pair = [memberOf(1), memberOf(2)];
  for (const clusterId of [9n, 8n]) {
    const responses = [{ urls: peerUrlsOf(2), standing: standingOf(pair, { clusterId, isAlone: true }) }];
    assert.equal(votersOf(standingOf(pair), responses).hasQuorum, clusterId === 9n);
  }
});

// The identity that a joining member takes. With another member's ID, two processes would vote as one.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { memberOf, peerUrlsOf } from '../testing/fixtures.ts';
import { addLearner, NotYet } from './engine.ts';

test('a joining member takes only the ID of a learner at one of its own URLs, and otherwise tries again', async () => {
  const learnerAt = (...peerURLs: string[]): ClusterMember => memberOf(7, { peerURLs, isLearner: true });
  const [own, other] = [peerUrlsOf(1), peerUrlsOf(4)];
  const cases: [advertised: string[], listed: ClusterMember[], isFound: boolean][] = [
    [own, [learnerAt(...own)], true],
    [[...other, ...own], [learnerAt(...own)], true],
    [own, [memberOf(1), memberOf(4, { isLearner: true }), learnerAt(...own)], true],
    [own, [], false],
    [own, [memberOf(1)], false],
    [own, [learnerAt(...other)], false],
  ];
  for (const [peerURLs, listed, isFound] of cases) {
    const members = [memberOf(2), ...listed];
    const adding = addLearner(async (change) => {
      assert.deepEqual(change, { kind: 'addLearner', peerURLs });
      return members;
    }, peerURLs);
    if (isFound) assert.deepEqual(await adding, { memberId: 7n, members });
    else await assert.rejects(adding, NotYet);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assessQuorum } from './quorum.ts';

test('failure tolerance counts the voters that are up', () => {
  const cases = {
    U: 'cannot survive a member failure',
    UUL: 'cannot survive a member failure',
    UUUU: 'can survive 1 member failure',
    UUUUU: 'can survive 2 member failures',
    UUD: 'cannot survive another failure',
    UUDDL: 'has lost quorum',
  };
  for (const [states, expected] of Object.entries(cases)) {
    const members = [...states].map((state) => ({ isLearner: state === 'L', isUp: state !== 'D' }));
    assert.equal(assessQuorum(members, { hasLeader: true }).title, `The cluster ${expected}`);
  }
});

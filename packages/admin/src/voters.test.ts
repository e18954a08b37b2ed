import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Ability, countVoters } from './voters.ts';

test("the holder of a witness's record is a quorum by itself, and only in a pair", () => {
  /** The first member is the holder. */
  const count = (...abilities: Ability[]) => {
    const members = abilities.map((ability) => ({ ability, isLearner: false }));
    const { quorum, hasQuorum, canCommit } = countVoters(
      members,
      ({ ability }) => ability,
      (voter) => voter === members[0],
    );
    return [quorum, hasQuorum, canCommit];
  };
  assert.deepEqual(count('working', 'failed'), [1, true, true]);
  assert.deepEqual(count('degraded', 'failed'), [1, false, true]);
  assert.deepEqual(count('degraded', 'working'), [1, false, true]);
  assert.deepEqual(count('failed', 'working'), [2, false, false]);
  assert.deepEqual(count('working', 'failed', 'failed'), [2, false, false]);
});

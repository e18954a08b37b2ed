import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Leadership, type LeadershipOptions } from './leadership.ts';

test('the lessor is promoted once per term, not at each empty entry', () => {
  const node = { isLeader: true, leader: 0n, term: 4 };
  let promotions = 0;
  const lessor = { promote: () => promotions++, demote() {} };
  const leadership = new Leadership({
    node,
    lessor,
    cluster: { localId: 1n },
    clock: { wallMs: () => 0 },
    counters: {},
    settings: { electionTimeoutMs: 1000 },
  } as unknown as LeadershipOptions);
  assert.deepEqual(
    [3, 4, 4].map((term) => leadership.termBegan(term)),
    [false, true, false],
  );
  node.isLeader = false;
  leadership.roleChanged();
  node.isLeader = true;
  node.term = 5;
  assert.deepEqual(
    [4, 5].map((term) => leadership.termBegan(term)),
    [false, true],
  );
  assert.equal(promotions, 2);
});

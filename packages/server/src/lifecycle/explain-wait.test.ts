import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeWait } from './explain-wait.ts';

function reasonWith(foreign: bigint[]): string {
  const member = {
    memberId: 1n,
    leaderId: () => 0n,
    membership: { members: () => [1n, 2n, 3n].map((id) => ({ id, name: `m${id}`, peerURLs: [] })) },
    agreement: { isForeign: (id: bigint) => foreign.includes(id) },
  };
  return describeWait(member as never, { remotes: [], isConnected: () => false });
}

test('a member that was restored alone names both ways out, once a majority has another history', () => {
  assert.match(reasonWith([2n, 3n]), /restore the other members.*move its data directory aside/);
  assert.doesNotMatch(reasonWith([2n]), /aside/);
});

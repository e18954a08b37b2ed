import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideStop } from './pre-stop.ts';

/** Each member is `up`, `down` or `stopping`. @returns the ordinals of the stopping members that may stop now */
function leaving(states: readonly string[], witnessState?: string): number[] {
  const voters = states.map((state, at) => ({
    name: `q-${at}`,
    isReady: state !== 'down',
    isStopping: state === 'stopping',
  }));
  return voters.flatMap((self, at) => {
    const others = voters.filter((voter) => voter !== self);
    return self.isStopping && decideStop(self.name, others, witnessState).mayStop ? [at] : [];
  });
}

test('a member stops only if the others have a quorum', () => {
  assert.deepEqual(leaving(['up', 'up', 'stopping']), [2]);
  assert.deepEqual(leaving(['down', 'up', 'stopping']), []);
  assert.deepEqual(leaving(['down', 'up', 'up', 'up', 'stopping']), [4]);
  assert.deepEqual(leaving(['down', 'down', 'up', 'up', 'stopping']), []);
  // Two voters occur while a third member is being replaced.
  assert.deepEqual(leaving(['up', 'stopping']), []);
});

test('members that are deleted together stop only as far as the quorum allows', () => {
  assert.deepEqual(leaving(['up', 'stopping', 'stopping']), [2]);
  assert.deepEqual(leaving(['up', 'up', 'stopping', 'stopping', 'stopping']), [3, 4]);
});

test('a single member, or a cluster whose running members are all deleted, stops', () => {
  assert.deepEqual(leaving(['stopping']), [0]);
  assert.deepEqual(leaving(['stopping', 'stopping', 'stopping']), [0, 1, 2]);
  assert.deepEqual(leaving(['down', 'stopping', 'stopping']), [1, 2]);
});

test('one of two members stops only if the witness lets the other go on', () => {
  assert.deepEqual(leaving(['up', 'stopping'], 'protected'), [1]);
  assert.deepEqual(leaving(['down', 'stopping'], 'protected'), []);
  for (const state of ['holder', 'peer-is-holder', 'unprotected']) {
    assert.deepEqual(leaving(['up', 'stopping'], state), []);
    assert.deepEqual(leaving(['stopping', 'stopping'], state), [0, 1]);
  }
});

test('a member of a pair still stops after its peer, which was deleted with it, has gone', () => {
  const [stopping, gone] = [true, false].map((is) => [{ name: 'q-0', isReady: is, isStopping: is }]);
  for (const state of ['protected', 'unprotected']) {
    assert.ok(decideStop('q-1', gone!, 'holder', decideStop('q-1', stopping!, state)).mayStop);
    assert.ok(!decideStop('q-1', gone!, 'holder', decideStop('q-1', gone!, state)).mayStop);
  }
  assert.ok(!decideStop('q-1', gone!, undefined, decideStop('q-1', stopping!)).mayStop);
});

test('members that do not respond are not taken for a cluster that shuts down', () => {
  assert.deepEqual(leaving(['down', 'down', 'stopping']), []);
});

test('the reason names what the member waits for', () => {
  const voter = (name: string, isReady: boolean) => ({ name, isReady, isStopping: false });
  assert.match(decideStop('q-2', [voter('q-0', false), voter('q-1', true)]).reason, /until q-0 is ready$/);
  assert.match(decideStop('q-2', [voter('q-1', true)]).reason, /until a third member votes$/);
});

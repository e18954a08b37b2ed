import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterMember } from '@quorate/storage';
import { agreementOf } from '../contracts/testing/stand-ins.ts';
import { describeWait, explainWait } from './explain-wait.ts';
import { EXPLAIN_INTERVAL_MS, QUIET_WAIT_MS, REMINDER_INTERVAL_MS } from './limits.ts';
import { memberOf, peerUrlsOf, testProcess } from './testing/fixtures.ts';

function reasonWith(foreign: bigint[], voters = [1n, 2n, 3n]): string {
  const member = {
    memberId: 1n,
    leaderId: () => 0n,
    membership: { members: () => voters.map((id) => ({ id, name: `m${id}`, peerURLs: [] })) },
    agreement: { isForeign: (id: bigint) => foreign.includes(id), history: () => undefined },
    witnessStatus: () => undefined,
  };
  return describeWait(member as never, { remotes: [], isConnected: () => false }, []);
}

test('a member that was restored alone names both ways out, once other histories leave it no quorum', () => {
  assert.match(reasonWith([2n, 3n]), /restore the other members.*move its data directory aside/);
  assert.doesNotMatch(reasonWith([2n]), /aside/);
  assert.match(reasonWith([2n], [1n, 2n]), /aside/);
});

test('a member that has moved, and reaches no quorum, says what works if all have moved', () => {
  const members = [1, 2, 3].map((id) => memberOf(id));
  const member = {
    memberId: 1n,
    leaderId: () => 0n,
    membership: { members: () => members },
    agreement: agreementOf(),
    witnessStatus: () => undefined,
  };
  const reasonAt = (id: number, isConnected: boolean): string =>
    describeWait(member as never, { remotes: [], isConnected: () => isConnected }, peerUrlsOf(id));
  assert.match(reasonAt(11, false), /old addresses.*etcdutl recover/);
  assert.doesNotMatch(reasonAt(1, false) + reasonAt(11, true), /moved/);
});

test('a member of a pair says why it does not go on alone', () => {
  const reasonIn = (status: object): string => {
    const member = {
      memberId: 1n,
      leaderId: () => 0n,
      membership: { members: () => [memberOf(1), memberOf(2)] },
      agreement: agreementOf(),
      witnessStatus: () => ({ ...status, text: 'the reason' }),
    };
    return describeWait(member as never, { remotes: [], isConnected: () => false }, peerUrlsOf(1));
  };
  assert.match(reasonIn({ state: 'peer-is-holder' }), /is not connected; the reason$/);
  assert.match(reasonIn({ state: 'unprotected', problem: 'unreachable' }), /; the reason$/);
  assert.match(reasonIn({ state: 'not-a-pair' }), /is not connected$/);
});

test('a waiting member names whom it waits for, and logs that only when it lasts', async (t) => {
  const own = testProcess(t);
  const [stored, remotes, connected]: [ClusterMember[], ClusterMember[], bigint[]] = [[], [], []];
  let leaderId = 0n;
  const waiter = {
    memberId: 1n,
    leaderId: () => leaderId,
    membership: { members: () => stored },
    agreement: agreementOf(),
    witnessStatus: () => undefined,
  };
  const end = explainWait(own, waiter as never, { remotes, isConnected: (id) => connected.includes(id) });
  const expectReason = async (reason: string): Promise<void> => {
    await own.pass(EXPLAIN_INTERVAL_MS);
    assert.equal(own.state.reason.replace(/ \(.*?\)/g, ''), reason);
  };
  await expectReason('waiting for a leader to connect to this member');
  remotes.push(memberOf(1), memberOf(2), memberOf(3, { name: '' }), memberOf(4, { isLearner: true }));
  await expectReason('waiting for a quorum of 2 of the 3 voters; m2 is not connected; 3 is not connected');
  connected.push(2n);
  await expectReason('waiting for the election of a leader; 3 is not connected');
  leaderId = 5n;
  await expectReason('catching up with the leader 5');
  stored.push(memberOf(5));
  await expectReason('catching up with the leader m5');
  for (const [count, ms] of [QUIET_WAIT_MS - 5 * EXPLAIN_INTERVAL_MS, REMINDER_INTERVAL_MS].entries()) {
    await own.pass(ms - 1);
    assert.equal(own.logged(/does not serve/), count);
    await own.pass(1);
    assert.equal(own.logged(/does not serve/), count + 1);
  }
  end();
  assert.equal(own.clock.pendingTimers, 0);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseLeader, type Situation, type Voter } from './choose-leader.ts';

const VOTER = {
  connectedSinceMs: 0,
  isResponding: true,
  isLost: false,
  awaitsSnapshot: false,
  acknowledged: 9,
  lagMs: 2,
  isDiskFull: false,
  priority: 0,
  isProven: true,
  reach: 1,
  losesMember: false,
  probationLeftMs: 0,
  regainsVoter: false,
};
const LEADER = {
  electionTimeoutMs: 1000,
  isLeaving: false,
  stalledMs: 0,
  hasOfferFailed: false,
  syncMs: 1,
  isDiskFull: false,
  priority: 0,
  isPinned: false,
};
const SLOW = { lagMs: 900 };
const FULL = { isDiskFull: true };
const HIGH = { priority: 1 };
const SOON = { priority: 2, probationLeftMs: 10_000 };
const DOWN = { connectedSinceMs: undefined, isResponding: false, lagMs: 60_000 };
const APART = { reach: 0, losesMember: true, probationLeftMs: 10_000 };
const HUB = { regainsVoter: true };
const STALLED = { stalledMs: 1000 };

/** The other voters are numbered from 1. */
const CASES: [rule: string, leader: Partial<Situation>, others: Partial<Voter>[], expected: string][] = [
  ['a healthy leader stays', {}, [{}, {}], 'stay'],
  ['a stalled leader hands over', STALLED, [{ acknowledged: 8 }, {}], 'disk-stalled 2'],
  ['a stalled leader steps down if that fails', { ...STALLED, hasOfferFailed: true }, [{}, {}], 'step-down'],
  ['a stalled leader stays if no quorum is faster', STALLED, [{}, SLOW], 'stay'],
  ['a successor may reach a disconnected voter', STALLED, [DOWN, {}], 'disk-stalled 2'],
  ['a hung leader needs only one faster voter', { stalledMs: 5000 }, [{}], 'disk-stalled 1'],
  ['a hung sole voter stays', { stalledMs: 60_000 }, [], 'stay'],
  ['a full leader hands over', FULL, [SLOW, {}], 'disk-full 2'],
  ['a full leader stays if no quorum has room', FULL, [FULL, {}], 'stay'],
  [
    'a slow leader hands over although it is pinned',
    { syncMs: 300, isPinned: true },
    [{}, HIGH],
    'disk-slow 2',
  ],
  ['a slow leader stays if the faster disks are full', { syncMs: 300 }, [FULL, FULL], 'stay'],
  ['a leaving leader prefers room to priority', { isLeaving: true }, [{ ...FULL, ...HIGH }, {}], 'leaving 2'],
  ['a leaving leader takes any connected voter', { isLeaving: true }, [DOWN, FULL], 'leaving 2'],
  ['the highest priority takes over', {}, [HIGH, { priority: 2 }], 'priority 2'],
  [
    'an unproven member does not take over',
    {},
    [{ ...HIGH, isProven: false, probationLeftMs: 1 }, {}],
    'stay',
  ],
  ['a higher priority that is due soon is awaited', {}, [HIGH, SOON], 'stay'],
  ['that wait is bounded', {}, [{ ...HIGH, probationLeftMs: -5001 }, SOON], 'priority 1'],
  ['a member with a broken link is not awaited', {}, [HIGH, { ...SOON, ...APART }], 'priority 1'],
  ['a pinned leader ignores priorities', { isPinned: true }, [HIGH, {}], 'stay'],
  ['a priority cuts nobody off', {}, [{ ...HIGH, ...APART }, APART], 'stay'],
  ['a slow leader cuts nobody off', { syncMs: 300 }, [APART, APART], 'stay'],
  ['a stalled leader hands over although that cuts a member off', STALLED, [APART, APART], 'disk-stalled 1'],
  ['a full leader prefers connectivity to priority', FULL, [{ ...HIGH, ...APART }, {}], 'disk-full 2'],
  ['a lost voter outweighs the priority', HIGH, [DOWN, HUB], 'connectivity 2'],
  ['a lost voter is no reason to lead from a full disk', {}, [DOWN, { ...HUB, ...FULL }], 'stay'],
];

for (const [rule, leader, voters, expected] of CASES) {
  test(rule, () => {
    const others = voters.map((voter, at) => ({ ...VOTER, ...voter, id: BigInt(at + 1) }));
    const choice = chooseLeader({ ...LEADER, ...leader, others });
    assert.equal(choice.action === 'transfer' ? `${choice.reason} ${choice.to}` : choice.action, expected);
  });
}

// When a member campaigns and to whom it hands over, with a scripted Raft core and scripted reports.

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { errors } from '@quorate/base';
import { combinations, FakeClock } from '@quorate/base/testing';
import { ConfState } from '@quorate/proto';
import type { ServerConfig } from '../../config/index.ts';
import { silentLogger } from '../../contracts/logger.ts';
import { outcomeOf } from '../../lifecycle/testing/fixtures.ts';
import {
  EARLY_CAMPAIGNS,
  LATE_HEARTBEAT_REPORT_MS,
  PRIORITY,
  RECONNECT,
  TRANSFER_INTERVAL_MS,
} from '../limits.ts';
import { assembleLeadership } from './assemble.ts';

const ELECTION_MS = 1000;

/** Member 1 of three healthy voters that all reach each other. There is no leader yet. */
function setUp(settings: Partial<ServerConfig> = {}) {
  const clock = new FakeClock({ defersAsTimers: true });
  const members = [1n, 2n, 3n].map((id) => ({
    id,
    isLearner: false,
    isResponding: true,
    acknowledged: 5,
    lag: { lowMs: 1, highMs: 1, peakMs: 1 },
    sinceMs: 0 as number | undefined,
    isGo: false,
    isDiskFull: false,
    candidacy: { priority: 0, isHealthy: true, syncMs: 1, reaches: [1n, 2n, 3n] },
  }));
  type Peer = (typeof members)[number];
  const member = (id: bigint) => members.find((one) => one.id === id);
  const steps: string[] = [];
  const seen = { why: undefined as string | undefined, warnings: 0, mayLead: true };
  const node = {
    id: 1n,
    leader: 0n,
    isLeader: false,
    term: 2,
    log: { last: 5, committed: 5, durable: 5 },
    obstacle: (): string | undefined => undefined,
    replication: () => members,
    beginTurn() {},
    heartbeat() {},
    setEligibility: (rule: object) => Object.assign(seen, rule),
    propose: () => steps.push('probe') && { kind: 'appended', firstIndex: 6 },
    handOver: (id: bigint) => steps.push(`offer ${id}`),
    campaign: () => steps.push('campaign'),
    leaderExited: (): void => elect(0n),
  };
  const context = {
    clock,
    node,
    random: { nextFloat: () => 0.5 },
    logger: { ...silentLogger, warn: () => seen.warnings++ },
    settings: {
      electionTimeoutMs: ELECTION_MS,
      heartbeatIntervalMs: 100,
      preVote: true,
      initialElectionTickAdvance: true,
      ...settings,
    },
    cluster: {
      localId: 1n,
      member,
      members: () => members,
      votingMembers: () => members.filter(({ isLearner }) => !isLearner),
    },
    transport: {
      activeSinceMs: (id: bigint) => member(id)?.sinceMs,
      softwareOf: (id: bigint) => (member(id)?.isGo ? { isOurs: false } : { isOurs: true }),
    },
    lifecycle: { isRunning: true, isReady: true },
    alarms: { corrupt: false },
    room: { isFull: false },
    witness: () => undefined,
    files: { isLost: false, shouldHandOver: false },
    counters: { heartbeatSendFailures: 0, leaderChangesSeen: 0 },
    lessor: { demote: mock.fn(), promote: mock.fn(), leaderChanged: mock.fn() },
    waits: { note: (_what: string, why: string | undefined) => Object.assign(seen, { why }) },
  };
  const log = {
    driver: { usualSyncMs: 1, stalledMs: () => 0, pump: () => steps.push('pump') },
    loop: { isIdle: true },
  };
  const reports = {
    isForeign: () => false,
    announce: () => steps.push('announce'),
    reportOf(memberId: bigint) {
      const peer = member(memberId)!;
      return memberId === 1n || peer.isGo || peer.sinceMs === undefined
        ? undefined
        : { ...peer, memberId, instance: 'a' };
    },
  };
  const leading = assembleLeadership(context as never, log as never, {} as never, reports as never);
  function elect(leader: bigint): void {
    Object.assign(node, { leader, isLeader: leader === 1n });
    if (leading.leadership.roleChanged()) leading.leadership.changed.notify(leader);
  }
  /** Ticks after each of these times. @returns what the member has done since the last call */
  function tick(...times: number[]): string {
    for (const ms of times) {
      clock.advance(ms);
      leading.tick(clock.nowMs());
    }
    return steps.splice(0).join(', ');
  }
  const expectOffer = (afterMs: number): void =>
    assert.deepEqual([tick(0, afterMs - 1), tick(1)], ['', 'offer 2']);
  const [own, second, third] = members as [Peer, Peer, Peer];
  return { ...context, ...log, ...leading, members, own, second, third, seen, elect, tick, expectOffer };
}

function asLeader(settings?: Partial<ServerConfig>) {
  const world = setUp(settings);
  world.elect(1n);
  return world;
}

type World = ReturnType<typeof setUp>;
const CUT_OFF = { sinceMs: undefined, isResponding: false };

test('a preferred voter waits twice as long after each failure, until it has led for long', () => {
  const { second, expectOffer, elect, clock, tick, seen } = asLeader();
  second.candidacy.priority = 1;
  expectOffer(PRIORITY.probationMs);
  assert.equal(
    seen.why,
    'member 2 has a higher priority, but it must first stay healthy and connected for 10 s',
  );
  expectOffer(2 * PRIORITY.probationMs);
  for (const id of [2n, 0n, 2n, 1n]) elect(id);
  expectOffer(4 * PRIORITY.probationMs);
  for (const id of [2n, 3n, 2n, 1n]) elect(id);
  expectOffer(16 * PRIORITY.probationMs);
  elect(2n);
  tick(PRIORITY.stableMs);
  assert.equal(seen.why, undefined);
  elect(1n);
  tick(0, 5000);
  for (const id of [0n, 1n]) elect(id);
  assert.equal(tick(0, 5000), '');
  second.sinceMs = clock.nowMs();
  expectOffer(PRIORITY.probationMs);
});

test('a priority moves leadership only if that costs nobody, and the leader says why it stays', () => {
  const cases: [(world: World) => unknown, RegExp?][] = [
    [({ second }) => Object.assign(second, { isResponding: false }), /does not respond/],
    [({ second }) => Object.assign(second, { sinceMs: undefined }), /does not respond/],
    [({ second }) => Object.assign(second, { isDiskFull: true }), /disk is full/],
    [({ second }) => Object.assign(second.candidacy, { isHealthy: false }), /is sick/],
    [({ second }) => Object.assign(second.candidacy, { syncMs: 250 }), /slow disk/],
    [({ second }) => Object.assign(second.candidacy, { syncMs: 249 })],
    [
      ({ second, driver }) => [
        Object.assign(second.candidacy, { syncMs: 300 }),
        Object.assign(driver, { usualSyncMs: 100 }),
      ],
    ],
    [({ second }) => Object.assign(second, { acknowledged: 4, lag: { highMs: ELECTION_MS } }), /lags/],
    [({ second }) => Object.assign(second, { acknowledged: 4 })],
    [({ second }) => Object.assign(second.lag, { highMs: ELECTION_MS })],
    [({ second }) => second.candidacy.reaches.pop(), /does not reach member 3/],
    [
      ({ third }) =>
        Object.assign(third, { isLearner: true, isResponding: false }).candidacy.reaches.splice(1),
      /does not reach member 3/,
    ],
    [
      ({ second, third }) => [
        second.candidacy.reaches.pop(),
        Object.assign(third, { isLearner: true, isGo: true }),
      ],
    ],
    [({ third }) => Object.assign(third, { isGo: true }), /member 3 has no priorities/],
    [({ third, tick, members }) => [Object.assign(third, { isGo: true }), tick(0), members.pop()]],
    [({ succession }) => succession.priorities.heard({ id: 1n, remainingMs: 1e6 }), /move-leader/],
    [({ succession }) => succession.priorities.heard({ id: 3n, remainingMs: 1e6 })],
    [({ second }) => Object.assign(second.candidacy, { priority: 1 }), /^undefined$/],
  ];
  for (const [arrange, why] of cases) {
    const world = asLeader({ leaderPriority: 1 });
    world.second.candidacy.priority = 2;
    world.tick(0);
    arrange(world);
    assert.equal(world.tick(0, PRIORITY.probationMs), why ? '' : 'offer 2', String(arrange));
    if (why) assert.match(String(world.seen.why), why);
  }
});

test('a leader that has lost a voter hands over to one that reaches it, ever later unless it is preferred', () => {
  for (const leaderPriority of [0, 1]) {
    const { second, third, expectOffer, elect, seen, tick, succession } = asLeader({ leaderPriority });
    for (const isGo of [true, false]) {
      third.isGo = isGo;
      tick(0);
    }
    Object.assign(third, CUT_OFF);
    assert.deepEqual(succession.candidacy.reaches, [2n]);
    expectOffer(RECONNECT.delayMs);
    assert.match(String(seen.why), /member 2 reaches member 3, .* for 6 s/);
    expectOffer(2 * RECONNECT.delayMs);
    for (const id of [0n, 2n, 3n, 2n, 1n]) elect(id);
    expectOffer((leaderPriority === 0 ? 4 : 2) * RECONNECT.delayMs);
    second.candidacy.isHealthy = false;
    assert.equal(tick(0, RECONNECT.stableMs / 2, RECONNECT.stableMs / 2), '');
    assert.doesNotMatch(String(seen.why), /for 6 s/);
    second.candidacy = { ...second.candidacy, isHealthy: true, reaches: [1n] };
    assert.equal(tick(RECONNECT.stableMs), '');
    second.candidacy.reaches.push(3n);
    expectOffer(RECONNECT.delayMs);
  }
});

test('a voter is not regained at the cost of another, nor beside one that reports no links', () => {
  for (const { isLearner, isGo } of combinations({ isLearner: [false, true], isGo: [false, true] })) {
    const { members, third, tick } = asLeader();
    members.push({ ...third, id: 4n, isLearner, isGo, candidacy: { ...third.candidacy, reaches: [1n] } });
    Object.assign(third, CUT_OFF);
    assert.equal(tick(0, RECONNECT.delayMs), isLearner ? 'offer 2' : '');
  }
});

test('a full or slow disk repeats its offer at intervals, and not during another transfer', () => {
  for (const isFull of [true, false]) {
    const { room, driver, own, second, node, tick, expectOffer } = asLeader();
    driver.usualSyncMs = 250;
    assert.equal(tick(0), '');
    if (isFull) room.isFull = true;
    else own.lag.lowMs = 250;
    assert.equal(tick(0), 'offer 2');
    expectOffer(isFull ? TRANSFER_INTERVAL_MS.other : TRANSFER_INTERVAL_MS.slowDisk);
    if (isFull) node.obstacle = () => 'transferring';
    else second.lag.peakMs = 250;
    assert.equal(tick(60_000), '');
  }
});

test('a leader without its files hands over only to a healthy majority, and campaigns again once they are back', () => {
  const { files, third, tick, elect, seen } = asLeader();
  Object.assign(files, { isLost: true, shouldHandOver: true });
  third.candidacy.isHealthy = false;
  assert.equal(tick(0), '');
  third.candidacy.isHealthy = true;
  assert.equal(tick(0), 'offer 2');
  elect(2n);
  for (const isLost of [true, false]) {
    files.isLost = isLost;
    tick(0);
    assert.equal(seen.mayLead, !isLost);
  }
});

test('in each stall a leader probes once, offers once and then steps down, not counting a pause of its process', () => {
  const { driver, tick, seen, succession, node, members } = asLeader();
  driver.stalledMs = () => 60_000;
  for (const size of [3, 2]) {
    members.length = size;
    const steps = Array.from({ length: 8 }, () => tick(200) || (seen.mayLead ? '' : 'step down'));
    assert.deepEqual(
      steps,
      size === 3 ? ['', 'probe', '', '', 'offer 2', '', '', 'step down'] : ['', ...Array(7).fill('probe')],
    );
    succession.synced();
    node.log.durable = 6;
  }
});

test('a candidacy is healthy only while the member serves', () => {
  for (const { corrupt, ...state } of combinations({
    isRunning: [true, false],
    isReady: [true, false],
    corrupt: [true, false],
  })) {
    const { lifecycle, alarms, succession } = setUp();
    Object.assign(lifecycle, state);
    alarms.corrupt = corrupt;
    assert.equal(succession.candidacy.isHealthy, state.isRunning && state.isReady && !corrupt);
  }
});

test('a member campaigns early only at a first quorum with pre-vote, or when its leader is gone', () => {
  const cases: [(world: World) => unknown, boolean, Partial<ServerConfig>?][] = [
    [({ elections }) => [2n, 3n].map((id) => elections.peerReachable(id)), true],
    [({ elections }) => elections.peerReachable(2n), false, { preVote: false }],
    [({ elections, third }) => elections.peerReachable(Object.assign(third, { isLearner: true }).id), false],
    [({ elections, elect }) => [elect(2n), elect(0n), elections.peerReachable(2n)], false],
    [({ elections, elect }) => [elections.peerReachable(2n), elect(2n)], false],
    [
      ({ elections, lifecycle }) => [
        elections.peerReachable(2n),
        Object.assign(lifecycle, { isRunning: false }),
      ],
      false,
    ],
    [({ elections, elect }) => [elect(2n), elections.peerGone(2n)], true],
    [({ elections, elect }) => [elect(2n), elections.peerRemoved(2n)], true],
    [({ elections, elect }) => [elect(2n), elections.peerGone(3n)], false],
    [({ elections, elect }) => [elect(1n), elections.peerRemoved(1n)], false],
  ];
  for (const [arrange, campaigns, settings] of cases) {
    const world = setUp(settings);
    arrange(world);
    assert.deepEqual(
      [249, 1, 9000].map((ms) => world.tick(ms).split('campaign, pump').length - 1),
      campaigns ? [0, 1, EARLY_CAMPAIGNS - 1] : [0, 0, 0],
      String(arrange),
    );
  }
});

test('only a sole voter campaigns at once, and reads without a quorum once its term has begun', () => {
  for (const voters of [[1n], [2n], [1n, 2n]]) {
    const { leadership, loop, tick, elect, lessor, counters } = setUp();
    const isAlone = String(voters) === '1';
    leadership.confState(ConfState.create({ voters }));
    for (const isIdle of [false, true]) {
      loop.isIdle = isIdle;
      assert.equal(tick(0), isAlone && isIdle ? 'campaign, pump' : '');
    }
    elect(1n);
    assert.deepEqual([tick(0), leadership.ownReadIndex()], ['', undefined]);
    leadership.termBegan(2);
    elect(1n);
    assert.equal(leadership.ownReadIndex(), isAlone ? 5 : undefined);
    elect(0n);
    assert.deepEqual(
      Object.values(lessor).map((method) => method.mock.calls.map((call) => call.arguments[0])),
      [[undefined], [2 * ELECTION_MS], [1n, 0n]],
    );
    assert.deepEqual(counters, {
      heartbeatSendFailures: 0,
      leaderChangesSeen: 1,
      isLearner: false,
      hasLeader: false,
      isLeader: false,
    });
  }
});

test('move-leader waits for its very target, and pins it for a limited time', async () => {
  const { elections, succession, third, elect, tick, clock } = asLeader();
  third.isLearner = true;
  for (const id of [3n, 4n]) await assert.rejects(elections.moveLeader(id), errors.badLeaderTransferee);
  await elections.moveLeader(1n);
  for (const remainingMs of [1, 1e9, 1]) {
    succession.priorities.heard({ id: 1n, remainingMs });
    assert.deepEqual(
      [-1, 0].map((ms) => succession.priorities.isPinned(clock.nowMs() + PRIORITY.pinMs + ms)),
      [true, false],
    );
  }
  const failing = elections.moveLeader(2n);
  for (const id of [0n, 1n]) elect(id);
  assert.equal(tick(7000), 'announce, announce, offer 2, pump');
  await assert.rejects(failing, errors.timeout);
  await Promise.all([elections.moveLeader(2n), elect(2n)]);
  await assert.rejects(elections.moveLeader(2n), errors.notLeader);
  assert.deepEqual(
    [succession.candidacy.pin, clock.pendingTimers],
    [{ id: 2n, remainingMs: PRIORITY.pinMs }, 0],
  );
  tick(PRIORITY.pinMs);
  assert.equal(succession.candidacy.pin, undefined);
});

test('a leader that stops tries a second successor only when the first has had its time, or is gone', async () => {
  const { elections, driver, clock, tick, node, third, members, elect } = asLeader();
  const stepsAfter = async (ms: number): Promise<string> => {
    clock.advance(ms);
    await new Promise(setImmediate);
    return tick();
  };
  members.push({ ...third, id: 4n });
  driver.usualSyncMs = 100;
  const failed = outcomeOf(elections.transferLeadership(2n));
  assert.deepEqual([await stepsAfter(1299), await stepsAfter(1)], ['offer 2, pump', 'offer 3, pump']);
  node.obstacle = () => 'transferring';
  assert.deepEqual([await stepsAfter(2000), failed.isSettled], ['', false]);
  third.sinceMs = undefined;
  assert.deepEqual([await stepsAfter(1), failed.isSettled], ['', true]);
  elections.resign();
  assert.equal(tick(), 'offer 2, pump');
  const moved = outcomeOf(elections.transferLeadership(2n));
  for (const id of [0n, 4n]) {
    elect(id);
    await stepsAfter(1);
    assert.equal(moved.isSettled, id !== 0n);
  }
  elections.resign();
  assert.equal(tick(), '');
});

test('a timeout is blamed on the network only if the leader or a quorum was not connected throughout', () => {
  const times = [undefined, 5, 6];
  for (const { leader, a, b } of combinations({ leader: [0n, 1n, 2n], a: times, b: times })) {
    const { leadership, elect, own, second, third } = setUp();
    elect(leader);
    [own.sinceMs, second.sinceMs, third.sinceMs] = [undefined, a, b];
    assert.equal(
      leadership.timeoutError(5),
      leader === 0n || a === 5 || (leader === 1n && b === 5)
        ? errors.timeout
        : errors.timeoutDueToConnectionLost,
    );
  }
});

test("a leader's late tick counts once for each peer, and is logged at intervals", () => {
  const { tick, elect, counters, seen } = setUp();
  tick(0, 9000);
  elect(1n);
  tick(0, 200, 201, 201, LATE_HEARTBEAT_REPORT_MS - 201);
  assert.deepEqual([counters.heartbeatSendFailures, seen.warnings], [6, 2]);
});

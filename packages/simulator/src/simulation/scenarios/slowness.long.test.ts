// The slowness grid: each resource, for each group of members, from barely slow to beyond the election timeout.
// test/src/slowness compares some of these cells with Go etcd.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from './scenario.ts';
import { GROUPS, measure, RESOURCES } from './slowness.ts';

const DELAYS_MS = [300, 1100, 1800];
const DURATION_MS = 15_000;

for (const [resource, slowDown] of Object.entries(RESOURCES)) {
  for (const [group, select] of Object.entries(GROUPS)) {
    test(`slow ${resource} on ${group} causes no needless failure or election`, async () => {
      for (const delayMs of DELAYS_MS) {
        await runScenario({ seed: delayMs }, async (scenario) => {
          const slow = select(scenario);
          slowDown(scenario, slow, delayMs);
          const { failed, sick, elections } = await measure(scenario, DURATION_MS);
          // The others write more than this follower's link carries, so no implementation can keep it up to date.
          const overrun = resource === 'bandwidth' && group === 'a follower' ? slow : [];
          assert.equal(failed.filter((node) => !overrun.includes(node)).length, 0, 'requests failed');
          assert.ok(
            sick.every((node) => slow.includes(node)),
            'a fast member is sick',
          );
          // Followers replace a leader that pauses for an election timeout, which takes a fast quorum.
          assert.ok(elections <= (group === 'the leader' ? 1 : 0), `${elections} elections`);
          if (resource !== 'sync') return;
          if (slow.length === 1) assert.ok(!slow.includes(scenario.leader), 'the slow member leads');
          else assert.equal(sick.length, 0, 'a member is sick, although no quorum is faster');
        });
      }
    });
  }
}

for (const [group, members] of [
  ['all', 3],
  ['all', 5],
  ['a follower', 3],
] as const) {
  test(`a dead leader is replaced although a vote takes ${group} of ${members} 2.5 s to sync`, () =>
    runScenario({ settings: { members } }, async (scenario) => {
      RESOURCES.sync(scenario, GROUPS[group](scenario), 2500);
      scenario.powerOff(scenario.leader);
      await scenario.until('a leader', 30_000, () => scenario.world.leader() !== undefined);
      assert.ok(await scenario.request(scenario.leader, 'write'));
    }));
}

test('move-leader takes one election when all disks are slow and busy', () =>
  runScenario({}, async (scenario) => {
    const { leader, followers, world } = scenario;
    RESOURCES.sync(scenario, world.nodes, 1100);
    const load = measure(scenario, 20_000);
    await scenario.sleep(8000);
    await leader.member!.moveLeader(followers[0].memberId);
    assert.equal((await load).elections, 1);
  }));

for (const idleMs of [0, 60_000]) {
  test(`a stopping leader waits for its successor on slow disks, after ${idleMs} ms without writes`, () =>
    runScenario({}, async (scenario) => {
      const { leader, world, term } = scenario;
      RESOURCES.sync(scenario, world.nodes, 1100);
      await measure(scenario, 20_000);
      await scenario.sleep(idleMs);
      const member = leader.member!;
      world.retire(leader);
      leader.stop();
      await scenario.until('a successor', 4000, () => (world.leader() ?? leader) !== leader);
      await scenario.sleep(500);
      assert.deepEqual([scenario.term, member.leaderId()], [term + 1, scenario.leader.memberId]);
    }));
}

test('a stall of all disks, which meets only the leader in a sync, causes no election', () =>
  runScenario({}, async (scenario) => {
    const { leader, followers, term, nowMs } = scenario;
    leader.hungUntilMs = nowMs + 4000;
    const write = scenario.request(leader, 'write');
    await scenario.sleep(100);
    for (const node of followers) node.hungUntilMs = leader.hungUntilMs;
    assert.ok(await write);
    await scenario.sleep(2000);
    assert.equal(scenario.term, term);
  }));

test("a leader's hung disk costs little more than an election timeout, also just after another member's", () =>
  runScenario({}, async (scenario) => {
    for (let round = 0; round < 3; round++) {
      const { leader, world, nowMs } = scenario;
      leader.hungUntilMs = nowMs + 8000;
      const load = measure(scenario, 9000);
      await scenario.until('a new leader', 1200, () => (world.leader() ?? leader) !== leader);
      await load;
    }
  }));

test('a leader steps down when no quorum has been able to write for as long as a request may take', () =>
  runScenario({}, async (scenario) => {
    const { leader, followers, nowMs } = scenario;
    for (const node of followers) node.hungUntilMs = nowMs + 10_000;
    void scenario.request(leader, 'write');
    await scenario.until('no leader', 7300, () => !leader.member!.isLeader());
  }));

// The leader dies for good just after a membership change. Drawn faults always bring it back, which hides a deadlock.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { MessageType } from '@quorate/raft';
import type { RaftOp } from '@quorate/server/internal';
import { deletion, op } from '../requests.ts';
import type { SimNode } from '../sim-node.ts';
import { runScenario, type Scenario } from './scenario.ts';

/** Members poll each other's reports every 2 s. */
const UNTIL_REPORTED_MS = 2300;

/**
 * Only `informed` learns that the change is committed, and only `longer` gets the entry after it. The leader dies `lastsMs` later.
 * If it has reported that entry as committed by then, `informed` knows that it must not lead.
 */
async function splitKnowledge(
  scenario: Scenario,
  change: RaftOp,
  [informed, longer]: readonly [SimNode, SimNode],
  lastsMs: number,
) {
  const { leader, world } = scenario;
  const isWithheld = (to: number, type: number): boolean =>
    to === informed.index && type === MessageType.MsgApp;
  scenario.propose(leader, change);
  await scenario.sleep(5);
  world.network.delayMs = (_from, to, type) => (isWithheld(to, type) ? Infinity : 0);
  scenario.propose(leader, op('deleteRange', deletion('x')));
  await scenario.sleep(5);
  world.network.delayMs = (_from, to, type) => (isWithheld(to, type) || to === longer.index ? Infinity : 0);
  await scenario.sleep(lastsMs);
  for (const node of world.machines) if (node !== informed && node !== longer) scenario.powerOff(node);
  world.network.delayMs = undefined;
  const [first, second] = [informed, longer].map((node) => node.receiver!.report());
  assert.equal(first!.appliedIndex, second!.appliedIndex + 1);
  assert.equal(first!.last!.index, second!.last!.index - 1);
}

for (const preVote of [true, false]) {
  for (const members of [2, 3, 5]) {
    test(`a removed leader of ${members} is replaced within the election timeout (pre-vote: ${preVote})`, () =>
      runScenario({ settings: { preVote, members } }, async (scenario) => {
        const { world, leader, followers } = scenario;
        world.operator.removals.add(leader.memberId);
        world.retire(leader);
        scenario.propose(leader, op('memberRemove', { id: leader.memberId }));
        await scenario.until('a successor', 900, () => followers.some((node) => node === world.leader()));
      }));
  }
}

for (const { preVote, lastsMs } of combinations({
  preVote: [true, false],
  lastsMs: [300, UNTIL_REPORTED_MS],
})) {
  const variant = `pre-vote: ${preVote}, the leader lasts ${lastsMs} ms`;
  const settings = { preVote, networkMinMs: 20 };

  test(`two survivors elect a leader after a removal (${variant})`, () =>
    runScenario({ settings: { ...settings, members: 4 } }, async (scenario) => {
      const { world } = scenario;
      const [informed, longer, removed] = scenario.followers;
      const id = removed!.memberId;
      world.operator.removals.add(id);
      await splitKnowledge(scenario, op('memberRemove', { id }), [informed, longer], lastsMs);
      await scenario.until('a leader', 15_000, () => world.leader() === longer);
    }));

  test(`two survivors elect a leader after the promotion of one (${variant})`, () =>
    runScenario({ settings: { ...settings, members: 2 } }, async (scenario) => {
      const { world, leader, followers } = scenario;
      const learner = world.addMachine()!;
      scenario.propose(leader, op('memberAdd', { peerURLs: [learner.url], isLearner: true }));
      await scenario.sleep(500);
      learner.joining = () => `${world.initialCluster},${learner.name}=${learner.url}`;
      world.employ(learner);
      learner.start();
      await scenario.sleep(6000);
      await splitKnowledge(
        scenario,
        op('memberPromote', { id: learner.memberId }),
        [followers[0], learner],
        lastsMs,
      );
      await scenario.until('a leader', 15_000, () => world.leader() === learner);
    }));
}

// A member that has published itself needs the history's ID. Without it, it cannot tell that a later recovery replaces its cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { op } from '../requests.ts';
import { runScenario } from './scenario.ts';

for (const [source, limits] of [
  ['the log', {}],
  ['a snapshot', { snapshotCount: 1, snapshotCatchUpEntries: 0 }],
] as const) {
  test(`a member that joins from ${source} and is cut off right after it is ready knows the history`, () =>
    runScenario({ settings: { members: 2, ...limits } }, async (scenario) => {
      const { world, leader } = scenario;
      const founders = [...world.nodes];
      const joiner = world.addMachine()!;
      scenario.propose(leader, op('memberAdd', { peerURLs: [joiner.url], isLearner: true }));
      await scenario.sleep(500);
      joiner.joining = () => `${world.initialCluster},${joiner.name}=${joiner.url}`;
      world.employ(joiner);
      joiner.start();
      await scenario.until('a ready member', 15_000, () => joiner.router !== undefined, 1);
      await scenario.sleep(5);
      for (const node of founders) scenario.powerOff(node);
      await scenario.sleep(500);
      assert.notEqual(joiner.receiver!.report().history?.id, undefined);
      for (const node of founders) scenario.powerOn(node);
    }));
}

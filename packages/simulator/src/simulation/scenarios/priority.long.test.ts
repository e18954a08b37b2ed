// --leader-priority in whole members.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimNode } from '../sim-node.ts';
import { runScenario, type Scenario } from './scenario.ts';
import { measure } from './slowness.ts';

const leads = (scenario: Scenario, node: SimNode, withinMs: number): Promise<number> =>
  scenario.until(`${node.name} to lead`, withinMs, () => scenario.world.leader() === node);

/** The script starts when `high` leads. */
function priorityTest(
  name: string,
  script: (scenario: Scenario, nodes: Record<'low' | 'middle' | 'high', SimNode>) => Promise<void>,
): void {
  test(name, () =>
    runScenario({ flags: [{ leaderPriority: -1 }, {}, { leaderPriority: 5 }] }, async (scenario) => {
      const [low, middle, high] = scenario.world.nodes as [SimNode, SimNode, SimNode];
      await leads(scenario, high, 25_000);
      await scenario.sleep(1000);
      await script(scenario, { low, middle, high });
    }),
  );
}

priorityTest(
  'a stopping leader picks the next priority, and takes over again without a failed request',
  async (scenario, { middle, high }) => {
    scenario.world.retire(high);
    high.stop();
    await leads(scenario, middle, 1000);
    await scenario.sleep(5000);
    scenario.world.employ(high);
    high.start();
    await scenario.sleep(2000);
    const { failed, elections } = await measure(scenario, 30_000);
    assert.deepEqual([failed.length, elections, scenario.leader.name], [0, 1, high.name]);
  },
);

priorityTest('a flapping member waits twice as long each time', async (scenario, { high }) => {
  for (const probationMs of [20_000, 40_000, 80_000]) {
    scenario.powerOff(high);
    await scenario.sleep(25_000);
    scenario.powerOn(high);
    const waitedMs = await leads(scenario, high, 2 * probationMs);
    assert.ok(waitedMs >= probationMs, `it waited only ${waitedMs} ms`);
    await scenario.sleep(1000);
  }
});

priorityTest(
  'move-leader holds for ten minutes, although the former leader restarts',
  async (scenario, { low, high }) => {
    await high.member!.moveLeader(low.memberId);
    const { term } = scenario;
    high.kill();
    await scenario.sleep(595_000);
    assert.equal(scenario.term, term);
    await leads(scenario, high, 10_000);
  },
);

priorityTest('a slow disk outweighs the priority until it is fast again', async (scenario, { high }) => {
  high.scriptedSyncMs = () => 400;
  assert.equal((await measure(scenario, 45_000)).elections, 1);
  high.scriptedSyncMs = undefined;
  await measure(scenario, 2000);
  await leads(scenario, high, 25_000);
});

priorityTest('the lowest priority leads if no other member can', async (scenario, { low, middle, high }) => {
  scenario.powerOff(middle);
  assert.ok(await scenario.request(high, 'write'));
  scenario.powerOff(high);
  scenario.powerOn(middle);
  await leads(scenario, low, 5000);
});

priorityTest(
  'priorities have no effect beside a voter that reports none',
  async (scenario, { low, high }) => {
    const receiver = low.receiver!;
    const report = receiver.report.bind(receiver);
    receiver.report = (asker) => {
      const { candidacy: _omitted, ...older } = report(asker);
      return older;
    };
    // Only the third member gets this write, so it is elected.
    scenario.world.network.cut(high.index, low.index);
    assert.ok(await scenario.request(high, 'write'));
    scenario.powerOff(high);
    scenario.world.network.mend(high.index, low.index);
    await scenario.sleep(5000);
    const { term } = scenario;
    scenario.powerOn(high);
    await scenario.sleep(60_000);
    assert.equal(scenario.term, term);
  },
);

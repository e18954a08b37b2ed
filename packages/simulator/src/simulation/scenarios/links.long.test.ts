// The choice of a leader when links between whole members are broken.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Draw } from '../draw.ts';
import type { SimNode } from '../sim-node.ts';
import { runScenario, type Scenario } from './scenario.ts';

type Link = readonly [from: number, to: number];

const PREFERRED = [{ leaderPriority: 2 }, { leaderPriority: 1 }];
const SAMPLES_OF_FIVE = 8;

function linksAmong(members: number): Link[] {
  const machines = [...Array(members).keys()];
  return machines.flatMap((from) => machines.filter((to) => to !== from).map((to): Link => [from, to]));
}

/** @returns the repair */
function disconnect({ world: { network } }: Scenario, a: SimNode, b: SimNode): () => void {
  network.cut(a.index, b.index);
  network.cut(b.index, a.index);
  return () => {
    network.mend(a.index, b.index);
    network.mend(b.index, a.index);
  };
}

const leads = (scenario: Scenario, node: SimNode, withinMs: number): Promise<number> =>
  scenario.until(`${node.name} to lead`, withinMs, () => scenario.world.leader() === node);

async function expectBestLeader(scenario: Scenario, broken: readonly Link[]): Promise<void> {
  const { world } = scenario;
  const { nodes, network } = world;
  const servedBy = (leader: SimNode | undefined): SimNode[] => {
    const served = nodes.filter(
      (node) => leader && network.upSinceMs(leader.index, node.index) !== undefined,
    );
    return 2 * served.length > nodes.length ? served : [];
  };
  const keeps = (leader: SimNode, served: readonly SimNode[]): boolean =>
    served.every((node) => servedBy(leader).includes(node));
  for (const link of broken) network.cut(...link);
  let served = servedBy(scenario.leader);
  const [first, firstTerm] = [scenario.leader, scenario.term];
  for (let second = 0; second < 25; second++) {
    await scenario.sleep(1000);
    const leader = world.leader();
    if (leader === undefined) continue;
    assert.ok(keeps(leader, served), `${leader.name} took over and cut a member off`);
    served = servedBy(leader);
  }
  for (const node of nodes)
    assert.ok(
      !keeps(node, served) || servedBy(node).length === served.length,
      `${node.name} would serve more`,
    );
  for (const node of served) assert.ok(await scenario.request(node, 'write'), `${node.name} takes no writes`);
  if (world.leader() === first) assert.equal(scenario.term, firstTerm, 'a needless election');
}

for (const [name, flags] of Object.entries({ without: [], with: PREFERRED })) {
  const run = (members: number, seed: number, broken: readonly Link[]): Promise<void> =>
    runScenario({ seed, flags, settings: { members } }, (scenario) =>
      expectBestLeader(scenario, broken).catch((error) =>
        assert.fail(`${broken.join(' ')} broken: ${error}`),
      ),
    );

  test(`every set of broken links among three ends with the best leader, ${name} priorities`, async () => {
    const links = linksAmong(3);
    // One seed elects the same first leader, so the sets cover every position relative to it.
    for (let set = 0; set < 2 ** links.length; set++)
      await run(
        3,
        1,
        links.filter((_, at) => (set >> at) & 1),
      );
  });

  test(`drawn sets of broken links among five end with the best leader, ${name} priorities`, async () => {
    for (let seed = 1; seed <= SAMPLES_OF_FIVE; seed++) {
      const draw = new Draw(seed, 'links');
      await run(
        5,
        seed,
        linksAmong(5).filter(() => draw.chance(0.15)),
      );
    }
  });
}

test('a fault that follows the leader causes ever rarer transfers', () =>
  runScenario({}, async (scenario) => {
    const [victim] = scenario.followers;
    for (const delayMs of [6000, 6000, 12_000, 12_000, 24_000, 24_000]) {
      const next = scenario.followers.find((node) => node !== victim)!;
      const repair = disconnect(scenario, scenario.leader, victim);
      assert.ok((await leads(scenario, next, delayMs + 6000)) >= delayMs);
      repair();
      await scenario.sleep(5000);
    }
  }));

test('a preferred leader with a flapping link returns ever later, but always leaves promptly', () =>
  runScenario({ flags: PREFERRED }, async (scenario) => {
    const [preferred, victim, hub] = scenario.world.nodes as [SimNode, SimNode, SimNode];
    await leads(scenario, preferred, 25_000);
    for (const probationMs of [20_000, 40_000, 80_000]) {
      const repair = disconnect(scenario, preferred, victim);
      await leads(scenario, hub, 10_000);
      await scenario.sleep(31_000);
      assert.equal(scenario.leader, hub);
      assert.match(
        hub.member!.waits.lasting()[0]?.reason ?? '',
        /higher priority, but it does not reach member/,
      );
      repair();
      assert.ok((await leads(scenario, preferred, 2 * probationMs)) >= probationMs);
    }
  }));

test('after a link has healed, leadership returns in one transfer', () =>
  runScenario({ flags: PREFERRED }, async (scenario) => {
    const [preferred, second, hub] = scenario.world.nodes as [SimNode, SimNode, SimNode];
    await leads(scenario, preferred, 25_000);
    const repair = disconnect(scenario, preferred, second);
    await leads(scenario, hub, 10_000);
    await scenario.sleep(5000);
    const { term } = scenario;
    repair();
    await leads(scenario, preferred, 60_000);
    assert.equal(scenario.term, term + 1);
  }));

test('move-leader holds for ten minutes, although it cuts a member off', () =>
  runScenario({}, async (scenario) => {
    const { leader, followers } = scenario;
    disconnect(scenario, followers[0], followers[1]);
    await leader.member!.moveLeader(followers[0].memberId);
    assert.ok((await leads(scenario, leader, 610_000)) > 595_000);
  }));

test('a voter that dies and returns causes no transfer', () =>
  runScenario({}, async (scenario) => {
    const { term, followers } = scenario;
    scenario.powerOff(followers[0]);
    await scenario.sleep(20_000);
    scenario.powerOn(followers[0]);
    await scenario.sleep(20_000);
    assert.equal(scenario.term, term);
  }));

test('a stopping leader hands over to the best connected voter', () =>
  runScenario({ settings: { members: 5 } }, async (scenario) => {
    const { leader, followers } = scenario;
    for (const other of followers.slice(1, 3)) disconnect(scenario, followers[0], other);
    await scenario.sleep(5000);
    scenario.world.retire(leader);
    leader.stop();
    await leads(scenario, followers[3]!, 1000);
  }));

test('a broken link moves nothing beside a voter that reports no links', () =>
  runScenario({}, async (scenario) => {
    const { leader, followers, term } = scenario;
    const receiver = followers[0].receiver!;
    const report = receiver.report.bind(receiver);
    receiver.report = (asker) => ({
      ...report(asker),
      candidacy: { priority: 0, isHealthy: true, syncMs: 0 },
    });
    disconnect(scenario, leader, followers[0]);
    await scenario.sleep(30_000);
    assert.equal(scenario.term, term);
  }));

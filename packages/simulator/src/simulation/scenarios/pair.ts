// Scenarios for a pair with a witness that has no faults of its own.
import assert from 'node:assert/strict';
import type { Member } from '@quorate/server/internal';
import type { SimNode } from '../sim-node.ts';
import type { SimWitness } from '../sim-witness.ts';
import { runScenario, type Scenario, type ScenarioOptions } from './scenario.ts';

export class Pair {
  readonly scenario: Scenario;
  readonly witness: SimWitness;
  /** The leader when the script began, and its peer. */
  readonly first: SimNode;
  readonly second: SimNode;

  constructor(scenario: Scenario) {
    this.scenario = scenario;
    this.witness = scenario.world.witness!;
    this.first = scenario.leader;
    [this.second] = scenario.followers;
  }

  statusOf(node: SimNode): ReturnType<Member['witnessStatus']> {
    return node.member?.witnessStatus();
  }

  async untilProtected(withinMs = 10_000): Promise<void> {
    const { nodes } = this.scenario.world;
    const isProtected = (node: SimNode): boolean => this.statusOf(node)?.state === 'protected';
    await this.scenario.until('a protected pair', withinMs, () => nodes.every(isProtected));
  }

  /** Retries a write as a client does. */
  async expectWrite(node: SimNode, withinMs = 3000): Promise<void> {
    const { scenario } = this;
    const deadlineMs = scenario.nowMs + withinMs;
    while (!(await scenario.request(node, 'write')) && scenario.nowMs < deadlineMs) await scenario.sleep(50);
    assert.ok(
      scenario.nowMs < deadlineMs,
      `${node.name} took no write in time: ${this.statusOf(node)?.text}`,
    );
  }

  /** The member must serve nothing for a minute, and say why. */
  async expectWaiting(node: SimNode, why: object): Promise<void> {
    await this.scenario.sleep(60_000);
    assert.equal(node.member?.leaderId(), 0n);
    assert.deepEqual({ ...this.statusOf(node), ...why }, this.statusOf(node));
  }

  /** Ends the process, which stays down until `start`. */
  kill(node: SimNode): void {
    this.scenario.world.retire(node);
    node.kill();
  }

  start(node: SimNode): void {
    this.scenario.world.employ(node);
    node.start();
  }

  /** @returns a function that mends the link */
  cutLink(): () => void {
    return this.scenario.world.network.cutBetween(this.first.index, this.second.index);
  }
}

export function runPair(options: ScenarioOptions, script: (pair: Pair) => Promise<void>): Promise<void> {
  const settings = { members: 2, witness: true, ...options.settings };
  return runScenario({ ...options, settings }, async (scenario) => {
    const pair = new Pair(scenario);
    await pair.untilProtected();
    await script(pair);
  });
}

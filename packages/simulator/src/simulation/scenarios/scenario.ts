// Runs a script against a quiet cluster, for states that drawn faults do not reach and for outcomes that need a known cause.
// All checkers run as usual.
import assert from 'node:assert/strict';
import { EtcdError } from '@quorate/base';
import { services } from '@quorate/proto';
import type { RaftOp, ServerConfig } from '@quorate/server/internal';
import { deletion, range } from '../requests.ts';
import type { GivenSettings } from '../settings.ts';
import { SimClient } from '../sim-client.ts';
import type { SimNode } from '../sim-node.ts';
import { simulate } from '../simulate.ts';
import type { World } from '../world.ts';

const QUIET: GivenSettings = {
  members: 3,
  durationMs: 3_600_000,
  restMs: 0,
  networkMinMs: 0.2,
  networkMeanMs: 0.1,
  loss: 0,
  duplication: 0,
  reordering: false,
  cutsHold: false,
  syncMeanMs: 0,
  walSegmentBytes: 1 << 20,
  snapshotCount: 10_000,
  snapshotCatchUpEntries: 5000,
  preVote: true,
  limits: {},
  prefixQuotaKeys: 0,
  clockDrift: 0,
  clients: 0,
  watchers: 0,
  v2Watchers: 0,
  corruptCheckMs: 0,
  quotaBytes: 0,
  otherSettings: 0,
  faults: {},
};
/** The delay before the script starts. By then the members have been connected for long enough to accept a membership change. */
const SETTLE_MS = 6000;
export const WRITE_BYTES = 1000;
const ABSENT_KEY = 'x'.repeat(WRITE_BYTES);

export class Scenario {
  readonly world: World;
  readonly #client: SimClient;

  constructor(world: World) {
    this.world = world;
    this.#client = new SimClient(world, 'scenario', { retries: 'never', credentials: 'certificate' });
  }

  get nowMs(): number {
    return this.world.scheduler.nowMs;
  }

  get leader(): SimNode {
    return this.world.leader() ?? assert.fail('there is no leader');
  }

  get followers(): [SimNode, SimNode, ...SimNode[]] {
    return this.world.nodes.filter((node) => node !== this.leader) as [SimNode, SimNode];
  }

  get term(): number {
    return Math.max(...this.world.nodes.map(({ receiver }) => receiver?.report().term ?? 0));
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.world.after(durationMs, resolve));
  }

  /** @returns how long it took */
  async until(what: string, withinMs: number, holds: () => boolean, stepMs = 50): Promise<number> {
    const startMs = this.nowMs;
    while (!holds()) {
      assert.ok(this.nowMs - startMs < withinMs, `expected ${what} within ${withinMs} ms`);
      await this.sleep(stepMs);
    }
    return this.nowMs - startMs;
  }

  /** Hands a request to a member without waiting for its result. */
  propose(node: SimNode, request: RaftOp): void {
    this.world.onNode(node, () =>
      node.member?.propose(request, { cancelled: false, done() {}, failed() {} }),
    );
  }

  /** A client's request. A write deletes an absent key, which the checkers need not know of. @returns whether it succeeded */
  request(node: SimNode, kind: 'read' | 'write'): Promise<boolean> {
    return new Promise((resolve) => {
      const options = { node, respond: (outcome: unknown) => resolve(!(outcome instanceof EtcdError)) };
      if (kind === 'read') this.#client.request(services.KV.Range, range('x'), options);
      else this.#client.request(services.KV.DeleteRange, deletion(ABSENT_KEY), options);
    });
  }

  /** The machine loses power and stays off. */
  powerOff(node: SimNode): void {
    this.world.retire(node);
    node.losePower();
  }

  powerOn(node: SimNode): void {
    this.world.employ(node);
    node.reboot('keep-all');
    node.start();
  }
}

export interface ScenarioOptions {
  readonly seed?: number;
  readonly settings?: GivenSettings;
  /** Extra flags for each machine, by its index. */
  readonly flags?: readonly Partial<ServerConfig>[];
}

/** @throws AssertionError with the end of the timeline, if the script throws or a checker fails */
export async function runScenario(
  { seed = 1, settings, flags = [] }: ScenarioOptions,
  script: (scenario: Scenario) => Promise<void>,
): Promise<void> {
  let isDone = false;
  const { violation, timeline } = await simulate(seed, {
    settings: { ...QUIET, ...settings },
    script(world) {
      world.witness?.calm();
      for (const node of world.nodes) node.flags = flags[node.index] ?? {};
      world.after(SETTLE_MS, () => {
        script(new Scenario(world)).then(
          () => {
            isDone = world.isScriptOver = true;
          },
          (error: unknown) => world.report('scenario', String(error)),
        );
      });
    },
  });
  if (violation !== undefined)
    assert.fail(
      `seed ${seed}, ${violation.checker}: ${violation.message}\n${timeline.slice(-30).join('\n')}`,
    );
  assert.ok(isDone, 'the script did not finish');
}

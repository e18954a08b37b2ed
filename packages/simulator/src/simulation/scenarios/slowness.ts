// Makes one resource of some machines slow, and measures what clients get.
import { Draw } from '../draw.ts';
import type { SimNode } from '../sim-node.ts';
import { type Scenario, WRITE_BYTES } from './scenario.ts';

/** A throttled process runs this long between two pauses. */
const CPU_SLICE_MS = 20;
const THINK_MS = 300;

type SlowDown = (scenario: Scenario, nodes: readonly SimNode[], delayMs: number) => void;

const includes = (nodes: readonly SimNode[], ...machines: number[]): boolean =>
  nodes.some(({ index }) => machines.includes(index));

export const RESOURCES = {
  sync(_scenario, nodes, delayMs) {
    for (const node of nodes) node.scriptedSyncMs = () => delayMs;
  },
  /** Each sync takes between a tenth of the delay and all of it. */
  'uneven sync'({ world }, nodes, delayMs) {
    const draw = new Draw(world.seed, 'uneven sync');
    for (const node of nodes) node.scriptedSyncMs = () => delayMs * draw.between(0.1, 1);
  },
  /** The process pauses for the delay, as under a CPU quota. */
  CPU({ world }, nodes, delayMs) {
    const throttle = (): void => {
      if (world.isScriptOver) return;
      for (const { clock } of nodes) clock.standStill(delayMs);
      world.after(delayMs + CPU_SLICE_MS, throttle);
    };
    throttle();
  },
  /**
   * Limits each link so that one write of each client takes `delayMs` in total. Heartbeats have their own connection, and do not
   * queue.
   */
  bandwidth({ world }, nodes, delayMs) {
    const freeAtMs = new Map<string, number>();
    world.network.delayMs = (from, to, type, bytes) => {
      if (!includes(nodes, from, to)) return 0;
      const { nowMs } = world.scheduler;
      const queue = `${from} ${to} ${type}`;
      const startMs = Math.max(nowMs, freeAtMs.get(queue) ?? 0);
      const endMs = startMs + (delayMs * bytes) / (WRITE_BYTES * world.nodes.length);
      freeAtMs.set(queue, endMs);
      return endMs - nowMs;
    };
  },
  'round trip'({ world }, nodes, delayMs) {
    world.network.delayMs = (from, to) => (includes(nodes, from, to) ? delayMs / 2 : 0);
  },
  /** Every request outside the open Raft streams waits for a lookup. The resolver itself is not simulated. */
  DNS({ world }, nodes, delayMs) {
    world.network.delayMs = (from, _to, type) => (type < 0 && includes(nodes, from) ? delayMs : 0);
  },
} satisfies Record<string, SlowDown>;

export const GROUPS = {
  'a follower': ({ followers }) => [followers[0]],
  'the leader': ({ leader }) => [leader],
  'both followers': ({ followers }) => followers,
  'the leader and a follower': ({ leader, followers }) => [leader, followers[0]],
  all: ({ world }) => world.nodes,
} satisfies Record<string, (scenario: Scenario) => readonly SimNode[]>;

/** Runs one writer and one reader on each member. */
export async function measure(scenario: Scenario, durationMs: number) {
  const { world, term, nowMs } = scenario;
  const draw = new Draw(world.seed, 'slowness');
  const failed: SimNode[] = [];
  const sick = new Set<SimNode>();
  const run = async (node: SimNode, kind: 'read' | 'write'): Promise<void> => {
    while (scenario.nowMs < nowMs + durationMs) {
      if (!(await scenario.request(node, kind))) failed.push(node);
      if (node.member?.fitness.sickness !== undefined) sick.add(node);
      await scenario.sleep(draw.between(0, 2 * THINK_MS));
    }
  };
  await Promise.all(world.nodes.flatMap((node) => [run(node, 'write'), run(node, 'read')]));
  return { failed, sick: [...sick], elections: scenario.term - term };
}

// Crashes and partitions while an incident heals. None of them loses data by itself.
import type { HealWorld } from './heal-world.ts';
import type { Machine } from './machine.ts';

const MEAN_INTERVAL_MS = 2500;
/** The share of the steps of --self-heal that are followed by a crash. */
const CRASH_SHARE = 0.25;

export class Troubles {
  readonly #world: HealWorld;
  #untilMs = 0;

  constructor(world: HealWorld) {
    this.#world = world;
    this.#next();
  }

  get remainingMs(): number {
    return Math.max(0, this.#untilMs - this.#world.scheduler.nowMs);
  }

  last(durationMs: number): void {
    this.#untilMs = this.#world.scheduler.nowMs + durationMs;
  }

  /** The machine has completed a step, or has sent a membership change. */
  stepped(machine: Machine): void {
    const { draw, scheduler } = this.#world;
    if (this.remainingMs === 0 || !draw.chance(CRASH_SHARE)) return;
    this.#world.count('crashes at a step');
    if (draw.chance(0.5)) this.#losePowerSoon(machine);
    else scheduler.after(draw.pick([0, 1, 30]), () => this.#kill(machine));
  }

  /** Cuts both directions between a machine and all others. */
  isolate({ node }: Machine, durationMs: number): void {
    const { machines, network, scheduler } = this.#world;
    const others = machines.map((one) => one.node.index).filter((index) => index !== node.index);
    const links = others.flatMap((index) => [[index, node.index] as const, [node.index, index] as const]);
    this.#world.trace('fault', `isolates ${node.name} for ${durationMs.toFixed(0)} ms`);
    for (const link of links) network.cut(...link);
    scheduler.after(durationMs, () => {
      for (const link of links) network.mend(...link);
    });
  }

  #next(): void {
    const { draw, scheduler } = this.#world;
    scheduler.after(draw.exponential(MEAN_INTERVAL_MS), () => {
      this.#next();
      const machine = draw.pick(this.#world.machines);
      if (this.remainingMs === 0 || !machine.isRunning) return;
      const kind = draw.pick(['kill', 'power', 'isolate']);
      if (kind === 'kill') this.#kill(machine);
      else if (kind === 'power') this.#losePowerSoon(machine);
      else this.isolate(machine, draw.between(0, this.remainingMs));
    });
  }

  #kill(machine: Machine): void {
    this.#world.trace('fault', `kills ${machine.node.name}`);
    machine.kill();
  }

  #losePowerSoon({ node: { disk } }: Machine): void {
    disk.crashAt = disk.operations + this.#world.draw.whole(1, 12);
    this.#world.scheduler.after(1000, () => {
      disk.crashAt = 0;
    });
  }
}

// Runs one drawn program: a few replicas of an application, with arriving work, deployments, crashes and outages.
// Whenever no fault is in effect, nothing that could go on may wait for longer than STALL_LIMIT_MS.

import { crc32 } from 'node:zlib';
import { seededRandom } from '@quorate/base';
import { MemoryCluster } from '../memory-cluster.ts';
import type { Build } from './build.ts';
import { Instance, type Task } from './instance.ts';
import { OUTAGE_KINDS, type Outage, type Refusal, Replica } from './replica.ts';

const STALL_LIMIT_MS = 3000;
const TICK_MS = 1000;
/** New faults start only before the first of these times, and new work arrives only before the second. */
const FAULTS_END_MS = 90_000;
const ARRIVALS_END_MS = 150_000;
const END_MS = 240_000;
/** The time that the instances get to stop after a run. It is enough for the slowest handler and the longest lease. */
const SHUTDOWN_MS = 120_000;

export type Pick = <T>(values: readonly T[]) => T;

export interface Application {
  start(instance: Instance): Task;
  /** New work, which arrives at this instance. */
  arrive?(name: string, instance: Instance): void;
  /** Describes what is waiting although it could go on. A stall lasts while its description stays the same. */
  stalls(): string[];
  finishedWork(): number;
}

export interface Outcome {
  readonly finishedWork: number;
  /** The first violation, with the events before it. */
  readonly violation: string | undefined;
}

export class World {
  readonly build: Build;
  readonly cluster: MemoryCluster;
  /** Including those that have ended. */
  readonly instances: Instance[] = [];
  readonly options: { readonly ttlSeconds: number; onError(error: unknown): void };
  /** The number of handlers that have started. */
  starts = 0;
  /** When an instance last started or stopped, or a fault was in effect. */
  disturbedMs = 0;
  readonly #seed: number;
  readonly #application: Application;
  readonly #trace: string[] = [];
  /** The current instance of each of the application's replicas. */
  readonly #current: Instance[] = [];
  #clusterOutage: Outage = { kind: 'noLeader', endMs: 0 };
  #refusal: Refusal | undefined;
  #stalledSinceMs = new Map<string, number>();
  #violation: string | undefined;

  static async run(build: Build, create: (world: World) => Application, seed: number): Promise<Outcome> {
    const restorers: (() => void)[] = [];
    const cluster = new MemoryCluster({ after: (restore) => restorers.push(restore) });
    try {
      return await new World(build, cluster, create, seed).#run();
    } finally {
      for (const restore of restorers) restore();
    }
  }

  private constructor(
    build: Build,
    cluster: MemoryCluster,
    create: (world: World) => Application,
    seed: number,
  ) {
    this.build = build;
    this.cluster = cluster;
    this.#seed = seed;
    this.options = {
      ttlSeconds: this.picker('lease')([5, 10, 30]),
      onError: (error) => this.note(`reported: ${error}`),
    };
    this.#application = create(this);
  }

  get hasFaults(): boolean {
    return performance.now() < FAULTS_END_MS;
  }

  /** Its draws depend only on the seed and the topic, and not on the order in which a build runs the program. */
  picker(topic: string): Pick {
    const random = seededRandom(crc32(`${this.#seed} ${topic}`));
    return (values) => values[random.nextBelow(values.length)]!;
  }

  note(event: string): void {
    this.#trace.push(`${performance.now()} ${event}`);
  }

  disturb(event: string): void {
    this.note(event);
    this.disturbedMs = performance.now();
  }

  /** Work may stall during a refusal, but `stop()` must still return. */
  refuse(refusal: Refusal): void {
    this.disturb(`the cluster refuses with ${refusal.reason} until ${refusal.endMs}`);
    this.#refusal = refusal;
    for (const { replica } of this.instances) replica.refusal = refusal;
  }

  fail(problem: string): void {
    this.#violation ??= `seed ${this.#seed}, at ${performance.now()} ms: ${problem}\n${this.#trace.slice(-60).join('\n')}`;
  }

  async #run(): Promise<Outcome> {
    this.#plan();
    while (performance.now() < END_MS) await this.#tick();
    const finishedWork = this.#application.finishedWork();
    for (const instance of this.instances) void instance.stop({ drain: false });
    const isBusy = ({ pendingStops, replica }: Instance): boolean =>
      !replica.hasCrashed && (pendingStops > 0 || replica.isRenewing);
    do await this.#tick();
    while (this.instances.some(isBusy) && performance.now() < END_MS + SHUTDOWN_MS);
    if (this.instances.some(isBusy) || this.cluster.watches.size > 0)
      this.fail('a stop, a lease or a watch is left at the end');
    return { finishedWork, violation: this.#violation };
  }

  #plan(): void {
    const pick = this.picker('plan');
    const { clock } = this.cluster;
    const slots = [0, 1, 2].slice(0, pick([1, 2, 2, 3, 3]));
    const pauses = [7, 130, 1100, 3700, 9100];
    for (const slot of slots) this.#deploy(slot, 0);
    for (let atMs = pick(pauses); atMs < ARRIVALS_END_MS; atMs += pick(pauses)) {
      const slot = pick(slots);
      clock.setTimer(atMs, () => this.#application.arrive?.(`work-${atMs}`, this.#current[slot]!));
    }
    const kinds = pick([
      ['drain', 'stop', 'stop'],
      OUTAGE_KINDS,
      ['drain', 'stop', 'crash', ...OUTAGE_KINDS],
    ] as const);
    for (let atMs = pick(pauses); atMs < FAULTS_END_MS; atMs += 3 * pick(pauses)) {
      const [slot, kind, lastsMs] = [pick(slots), pick(kinds), pick([500, 3000, 3000, 7000, 20_000])];
      clock.setTimer(atMs, () => {
        const instance = this.#current[slot]!;
        if (kind === 'drain' || kind === 'stop') {
          void instance.stop({ drain: kind === 'drain' });
          clock.setTimer(lastsMs, () => void instance.stop({ drain: false }));
        } else if (kind === 'crash') {
          this.disturb(`${instance.name} crashes`);
          instance.replica.crash();
        } else {
          const outage = { kind, endMs: atMs + lastsMs };
          this.disturb(`${instance.name} has ${kind} for ${lastsMs} ms`);
          if (kind === 'noLeader') this.#clusterOutage = outage;
          for (const { replica } of kind === 'noLeader' ? this.instances : [instance])
            replica.disconnect(outage);
        }
      });
    }
  }

  #deploy(slot: number, atMs: number): void {
    const name = `${'abc'[slot]}${atMs / TICK_MS}`;
    const pick = this.picker(name);
    const link = { latencyMs: pick([1, 3, 20]), timeoutMs: pick([undefined, 1000]) };
    const instance = new Instance(this, name, new Replica(this.build, this.cluster, link));
    instance.replica.disconnect(this.#clusterOutage);
    if (this.#refusal !== undefined) instance.replica.refusal = this.#refusal;
    this.disturb(`${name} is deployed`);
    this.instances.push(instance);
    this.#current[slot] = instance;
    instance.task = this.#application.start(instance);
  }

  async #tick(): Promise<void> {
    await this.cluster.pass(TICK_MS);
    const nowMs = performance.now();
    for (const { replica } of this.instances) replica.tick();
    for (const [slot, { isActive }] of this.#current.entries())
      if (!isActive && nowMs < END_MS) this.#deploy(slot, nowMs);
    const isFaulty = this.instances.some(
      ({ replica }) => nowMs < replica.outage.endMs || replica.hasLostLease,
    );
    if (isFaulty) this.disturbedMs = nowMs;
    const isRefusing = nowMs < (this.#refusal?.endMs ?? 0);
    const stalls = [...(isRefusing ? [] : this.#application.stalls()), ...this.#stalledStops()];
    this.#stalledSinceMs = new Map(
      isFaulty ? [] : stalls.map((stall) => [stall, this.#stalledSinceMs.get(stall) ?? nowMs]),
    );
    for (const [stall, sinceMs] of this.#stalledSinceMs)
      if (nowMs - sinceMs >= STALL_LIMIT_MS) this.fail(stall);
  }

  #stalledStops(): string[] {
    return this.instances
      .filter(({ pendingStops, replica }) => pendingStops > 0 && !replica.hasCrashed)
      .filter(({ running }) => running.every(({ awaitsStop }) => awaitsStop))
      .map(({ name, running }) => `stop() of ${name} does not return, with ${running.length} handlers in it`);
  }
}

// One replica's task, as its application sees it: the handlers that it runs, and the calls that stop it.

import { sleep } from '@quorate/base';
import { abortable } from '../../common/abort.ts';
import type { Keyspace } from '../../keyspace.ts';
import type { DrainableTask } from '../../recipes/background-task.ts';
import type { Replica } from './replica.ts';
import type { World } from './world.ts';

export type Task = Pick<DrainableTask, 'stop'>;

/** One call of a handler. */
export interface Run {
  readonly name: string;
  readonly startMs: number;
  /** The task no longer waits for it after this time. */
  readonly timeoutAtMs: number;
  awaitsStop?: boolean;
}

export class Instance {
  readonly name: string;
  readonly replica: Replica;
  readonly etcd: Keyspace<string>;
  task: Task | undefined;
  isStopping = false;
  /** When it was first stopped, and when that first happened without a drain. */
  stoppedMs = Infinity;
  abortedMs = Infinity;
  /** The calls of `stop()` that have not returned. */
  pendingStops = 0;
  readonly #world: World;
  readonly #runs = new Set<Run>();
  /** The promise that every caller awaits, if the application memoizes its drain. */
  #sharedDrain: Promise<void> | undefined;

  constructor(world: World, name: string, replica: Replica) {
    const { Keyspace, Scope, textCodec } = world.build;
    this.#world = world;
    this.name = name;
    this.replica = replica;
    this.etcd = new Keyspace(new Scope(() => replica.client, textCodec));
  }

  /** Whether it should take new work. */
  get isActive(): boolean {
    return !this.isStopping && !this.replica.hasCrashed;
  }

  /** The handlers that the task is waiting for. */
  get running(): Run[] {
    if (this.replica.hasCrashed) return [];
    return [...this.#runs].filter(({ timeoutAtMs }) => performance.now() < timeoutAtMs);
  }

  /** The body of every handler. Its name decides what it does, so that it does the same with each build. */
  async handle(
    name: string,
    signal: AbortSignal,
    { timeoutMs = Infinity, mayStop = true }: { timeoutMs?: number | undefined; mayStop?: boolean } = {},
  ): Promise<void> {
    const world = this.#world;
    const pick = world.picker(name);
    const run: Run = { name, startMs: performance.now(), timeoutAtMs: performance.now() + timeoutMs };
    this.#runs.add(run);
    world.starts++;
    world.note(`${this.name} starts ${name}`);
    try {
      const work = sleep(world.cluster.clock, pick([0, 0, 50, 50, 2000, 2000, 8000, 45_000]));
      await abortable(pick([signal, signal, signal, undefined]), work);
      if (pick([true, false, false, false])) throw new Error('the handler failed');
      if (!mayStop || !world.hasFaults) return;
      const joinsDrain = this.#sharedDrain !== undefined && world.picker(`${name} joins`)([true, false]);
      if (!joinsDrain && !pick([true, ...Array<boolean>(9).fill(false)])) return;
      run.awaitsStop = true;
      await this.stop({ drain: joinsDrain || pick([true, false]) });
    } finally {
      this.#runs.delete(run);
      world.note(`${this.name} ends ${name}`);
    }
  }

  async stop({ drain }: { readonly drain: boolean }): Promise<void> {
    this.#world.disturb(`${this.name} ${drain ? 'drains' : 'stops'}`);
    this.isStopping = true;
    this.stoppedMs = Math.min(this.stoppedMs, performance.now());
    if (!drain) this.abortedMs = Math.min(this.abortedMs, performance.now());
    this.pendingStops++;
    if (drain && this.#world.picker('shared drain')([true, false])) {
      this.#sharedDrain ??= this.task?.stop({ drain });
      await this.#sharedDrain;
    } else await this.task?.stop({ drain });
    this.pendingStops--;
    const cutOff = this.running.find(({ awaitsStop }) => !awaitsStop);
    if (cutOff !== undefined) this.#world.fail(`stop() of ${this.name} did not wait for ${cutOff.name}`);
  }
}

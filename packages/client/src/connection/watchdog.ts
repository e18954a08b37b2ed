/** Notices what a waiting task cannot: an outage, a clock that was set back, and the passing of time. It sends no requests. */
import { GrpcCode } from '@quorate/base';
import { GrpcError } from '@quorate/wire';
import { CLOCK_JUMP_MS, MAX_WARNINGS, OUTAGE_SAMPLES, WATCHDOG_INTERVAL_MS } from '../common/limits.ts';
import type { Caller } from './caller.ts';
import { NotAppliedError } from './request-error.ts';

export interface Observation {
  readonly outage: Error | undefined;
  /** 0 unless the clock has jumped back. */
  readonly clockSetBackMs: number;
}

export interface Watched {
  readonly label: string;
  /** Returns whether the outage needs a process warning, which all tasks share. */
  review(observation: Observation): boolean;
}

export function warn(message: string): void {
  process.emitWarning(message, { code: 'QUORATE_TASK' });
}

const clockOffsetMs = (): number => Date.now() - performance.now();

export class Watchdog {
  readonly #caller: Caller;
  readonly #tasks = new Set<Watched>();
  #timer: NodeJS.Timeout | undefined;
  /**
   * Whether each recent sample showed an outage. A majority decides, because some show none while the client moves between
   * members without a leader.
   */
  #samples: boolean[] = [];
  #clockOffsetMs = 0;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  add(task: Watched): void {
    if (this.#tasks.add(task).size > 1) return;
    this.#samples = [];
    this.#clockOffsetMs = clockOffsetMs();
    this.#timer = setInterval(() => this.#review(), WATCHDOG_INTERVAL_MS);
    // In a sandbox with jsdom's globals, a timer is a number.
    this.#timer.unref?.();
  }

  remove(task: Watched): void {
    this.#tasks.delete(task);
    if (this.#tasks.size === 0) clearInterval(this.#timer);
  }

  #review(): void {
    const setBackMs = this.#clockOffsetMs - clockOffsetMs();
    this.#clockOffsetMs -= setBackMs;
    const observation = { outage: this.#outage(), clockSetBackMs: setBackMs > CLOCK_JUMP_MS ? setBackMs : 0 };
    const labels = [...this.#tasks].filter((task) => task.review(observation)).map(({ label }) => label);
    if (labels.length === 0) return;
    const others = labels.length > MAX_WARNINGS ? ` and ${labels.length - MAX_WARNINGS} more` : '';
    warn(`${labels.slice(0, MAX_WARNINGS).join(', ')}${others} cannot make progress: ${observation.outage}`);
  }

  #outage(): Error | undefined {
    const { obstacle } = this.#caller.connection;
    const failure =
      obstacle === undefined ? this.#caller.lastOutage : new GrpcError(GrpcCode.Unavailable, obstacle);
    // Failures that retries overcome keep no task from working, however often they occur.
    const status = this.#caller.hasRecovered && failure?.code === GrpcCode.Unavailable ? undefined : failure;
    this.#caller.lastOutage = undefined;
    this.#caller.hasRecovered = false;
    this.#samples = [...this.#samples, status !== undefined].slice(-OUTAGE_SAMPLES);
    const isLasting = this.#samples.filter(Boolean).length > OUTAGE_SAMPLES / 2;
    return status !== undefined && isLasting ? new NotAppliedError(status) : undefined;
  }
}

/**
 * Runs a task on one replica for each tick of a cron expression. Its keys, under `name/`:
 * - `leader/LEASE` is the election of the replica that runs the ticks.
 * - `last` records which ticks were started; see `tick-record.ts`.
 *
 * The leader advances `last` before it starts a tick, so no clock decides whether a tick has run.
 */
import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { linkedController } from '../common/abort.ts';
import { warnOfIgnoredOptions } from '../common/ignored-options.ts';
import {
  CLOCK_CHECK_MS,
  CLOCK_JUMP_MS,
  DEFAULT_MAX_LATENESS_MS,
  MAX_TICK_GAPS,
  MAX_TIMER_MS,
  MIN_LATENESS_MS,
} from '../common/limits.ts';
import type { Bytes } from '../common/range.ts';
import { labelOf, Reporter } from '../connection/reporter.ts';
import { textCodec } from '../keyspace/codec.ts';
import { atMost, duration, type Scope } from '../keyspace/scope.ts';
import {
  type DrainableTask,
  isCausedByAbort,
  type StopOptions,
  TASK_OPTIONS,
  type TaskOptions,
  waitForStop,
  withTimeout,
} from './background-task.ts';
import type { Claim } from './claim.ts';
import { campaign, queueOf } from './coordination.ts';
import { Ticks } from './cron.ts';
import { SkippedTicks } from './skipped-ticks.ts';
import { keepHolding } from './standing-claim.ts';
import { type Gap, type Position, TickRecord } from './tick-record.ts';

export interface Tick {
  /** The time that the expression matched. It is the same on every replica, and identifies the tick. */
  readonly scheduledAt: Date;
  /** Aborts when the tick times out, or this replica loses the schedule or is stopped without draining. */
  readonly signal: AbortSignal;
  /** For `ifHeld`. */
  readonly claim: Claim;
}

export type ScheduledTask = (tick: Tick) => unknown;

export interface ScheduleOptions extends TaskOptions {
  /** The IANA time zone of the expression. Default: `UTC`. */
  readonly timeZone?: string | undefined;
  /** A tick that cannot start within this time is skipped. At least 1000. Default: 60 000. */
  readonly maxLatenessMs?: number | undefined;
  /** A tick that runs longer has failed. Its task is aborted and no longer awaited. Default: no limit. */
  readonly tickTimeoutMs?: number | undefined;
}

export interface Schedule extends DrainableTask {
  /** The leadership, while this replica is the one that runs the ticks. */
  readonly claim: Claim | undefined;
}

const KNOWN_OPTIONS: Readonly<Record<keyof ScheduleOptions, true>> = {
  timeZone: true,
  maxLatenessMs: true,
  tickTimeoutMs: true,
  ...TASK_OPTIONS,
};

const STILL_RUNNING = 'an earlier tick was still running, which tickTimeoutMs can limit';
const UNKNOWN_RECORD =
  'its record had an unknown outcome, and another replica runs it only if that write failed';
const NO_REPLICA = 'no replica was ready in time, or the clock jumped ahead';

export function schedule(
  parent: Scope<unknown, never>,
  name: Bytes,
  expression: string,
  task: ScheduledTask,
  options: ScheduleOptions,
): Schedule {
  const scope = parent.derive(textCodec, queueOf(name));
  const label = labelOf('schedule', name);
  // A misspelled `timeZone`, such as other schedulers' `timezone` or `tz`, would otherwise run the task in UTC without notice.
  warnOfIgnoredOptions(label, options, KNOWN_OPTIONS);
  const reporter = new Reporter(scope.client, label, options.onError);
  const onObstacle = (error: unknown): void => reporter.obstacle(error);
  const runner = new Runner(scope, reporter, new Ticks(expression, options.timeZone ?? 'UTC'), task, options);
  const { ttlSeconds } = options;
  const standing = keepHolding(
    scope,
    options,
    reporter,
    (signal) =>
      campaign(scope, 'leader', `${hostname()}:${process.pid}`, { ttlSeconds, signal }, { onObstacle }),
    (signal, claim) => runner.lead(signal, claim).finally(() => runner.skipped.flush()),
  );
  return {
    done: standing.done,
    get claim() {
      return standing.claim;
    },
    stop(how?: StopOptions) {
      if (how?.drain !== true) return standing.stop();
      return waitForStop(reporter, runner.drain().then(standing.stop));
    },
    [Symbol.asyncDispose]: standing.stop,
  };
}

class Runner {
  readonly skipped: SkippedTicks;
  readonly #scope: Scope<string, Bytes>;
  readonly #key: Uint8Array;
  readonly #reporter: Reporter;
  readonly #ticks: Ticks;
  readonly #task: ScheduledTask;
  readonly #timeoutMs: number | undefined;
  readonly #maxLatenessMs: number;
  #running: Promise<void> | undefined;
  #isDraining = false;

  constructor(
    scope: Scope<string, Bytes>,
    reporter: Reporter,
    ticks: Ticks,
    task: ScheduledTask,
    options: ScheduleOptions,
  ) {
    if (typeof task !== 'function') throw new TypeError('the task of schedule() must be a function');
    this.#scope = scope;
    this.#key = scope.key('last');
    this.#reporter = reporter;
    // Without `tickTimeoutMs`, a skipped tick is only a warning, because programs written for 0.4 expect no error here. One that
    // exits in `onError` would meet the same missed tick on each start.
    this.skipped = new SkippedTicks(ticks, reporter, (error) =>
      options.tickTimeoutMs === undefined
        ? reporter.notice(String(error))
        : reporter.report(reporter.label, error),
    );
    this.#ticks = ticks;
    this.#task = task;
    this.#timeoutMs = options.tickTimeoutMs;
    if (this.#timeoutMs !== undefined) atMost('tickTimeoutMs', this.#timeoutMs, MAX_TIMER_MS);
    this.#maxLatenessMs = duration('maxLatenessMs', options.maxLatenessMs ?? DEFAULT_MAX_LATENESS_MS);
    if (this.#maxLatenessMs < MIN_LATENESS_MS)
      throw new RangeError(`maxLatenessMs must be at least ${MIN_LATENESS_MS}`);
  }

  /** Starts no more ticks, and waits for the one that is running. */
  async drain(): Promise<void> {
    this.#isDraining = true;
    await this.#running?.catch(() => {});
  }

  async lead(signal: AbortSignal, claim: Claim): Promise<void> {
    const record = new TickRecord(this.#scope.client, this.#key, claim, (error) =>
      this.#reporter.obstacle(error),
    );
    let last = await record.read(signal);
    /** When this leader noticed that its clock is more than `CLOCK_JUMP_MS` behind the last recorded tick. */
    let behindSinceMs: number | undefined;
    while (!this.#isDraining) {
      signal.throwIfAborted();
      const nowMs = Date.now();
      if (last.timeMs <= nowMs) behindSinceMs = undefined;
      else if (last.timeMs > nowMs + CLOCK_JUMP_MS) behindSinceMs = Math.min(behindSinceMs ?? nowMs, nowMs);
      // If the clock is behind the record, it is unknown which clock was wrong. The ticks in a recorded gap never started, so
      // they can run in either case.
      const gap = last.gaps.find(
        ({ fromMs, toMs }) => behindSinceMs !== undefined && fromMs <= nowMs && nowMs < toMs,
      );
      if (behindSinceMs !== undefined && (gap === undefined || behindSinceMs === nowMs))
        this.#reportClock(last, gap);
      const tickMs = this.#due(gap?.fromMs ?? last.timeMs, nowMs, NO_REPLICA);
      if (tickMs !== undefined) {
        last = this.#advanced(last, gap, tickMs);
        const onUnknown = (): void => this.skipped.add(tickMs - 1, tickMs, UNKNOWN_RECORD);
        this.#running = record.write(last, signal, onUnknown).then(() => this.#run(tickMs, claim, signal));
        await this.#running;
        continue;
      }
      const waitMs = this.#ticks.after(nowMs) - nowMs;
      await delay(Math.min(waitMs, CLOCK_CHECK_MS), undefined, { signal });
      if (last.timeMs > Date.now()) last = await record.read(signal);
    }
  }

  /** The one tick after `afterMs` that may start now. Reports the others. */
  #due(afterMs: number, nowMs: number, why: string): number | undefined {
    const tickMs = this.#ticks.latest(Math.max(afterMs, nowMs - this.#maxLatenessMs), nowMs);
    this.skipped.add(afterMs, tickMs === undefined ? nowMs : tickMs - 1, why);
    return tickMs;
  }

  #advanced({ timeMs, gaps }: Position, gap: Gap | undefined, tickMs: number): Position {
    if (gap !== undefined)
      return { timeMs, gaps: gaps.map((each) => (each === gap ? { ...gap, fromMs: tickMs } : each)) };
    const leavesGap = tickMs - timeMs > CLOCK_JUMP_MS && this.#ticks.after(timeMs) < tickMs;
    return {
      timeMs: tickMs,
      gaps: leavesGap ? [...gaps, { fromMs: timeMs, toMs: tickMs }].slice(-MAX_TICK_GAPS) : gaps,
    };
  }

  #reportClock({ timeMs }: Position, gap: Gap | undefined): void {
    const time = new Date(timeMs).toISOString();
    if (gap !== undefined) {
      const text = `the clock is behind the last tick, ${time}; continuing with the ticks that have not run`;
      this.#reporter.failure(this.#reporter.label, new Error(text));
      return;
    }
    const advice = `check the clocks. This replica's says ${new Date(Date.now()).toISOString()}; only if that is right, delete the key ${JSON.stringify(Buffer.from(this.#key).toString())} to resume earlier`;
    this.#reporter.obstacle(
      new Error(`no tick runs before ${time}, the time of the last one; ${advice}`),
      'clock',
    );
  }

  async #run(tickMs: number, claim: Claim, leading: AbortSignal): Promise<void> {
    // After a pause of this process, a successor may be running the next tick.
    if (!claim.held) {
      this.skipped.add(tickMs - 1, tickMs, 'this replica lost its leadership');
      throw claim.signal.reason;
    }
    const scheduledAt = new Date(tickMs);
    const { controller, unlink } = linkedController([leading]);
    const signal = this.#timeoutMs === undefined ? leading : controller.signal;
    const noteSkipped = (): void => {
      if (claim.held) this.#due(tickMs, Date.now(), STILL_RUNNING);
    };
    const stopPolling = this.#reporter.poll(noteSkipped);
    try {
      await withTimeout(
        this.#reporter,
        `the tick of ${scheduledAt.toISOString()}`,
        this.#timeoutMs,
        controller,
        () => this.#task({ scheduledAt, signal, claim }),
      );
    } catch (error) {
      if (!isCausedByAbort(error, leading))
        this.#reporter.failure(`a tick of ${this.#reporter.label} failed`, error);
    } finally {
      stopPolling();
      unlink();
    }
    noteSkipped();
  }
}

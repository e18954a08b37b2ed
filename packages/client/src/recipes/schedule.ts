/**
 * Runs a task on one replica for each tick of a cron expression. Its keys, under `name/`:
 * - `leader/LEASE` is the election of the replica that runs the ticks.
 * - `last` holds the time of the last tick that was started, and the lease of the leader that started it.
 *
 * The leader advances `last` before it starts a tick, so no clock decides whether a tick has run.
 */
import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { CompareTarget } from '@quorate/proto';
import { warnOfIgnoredOptions } from '../common/ignored-options.ts';
import { CLOCK_CHECK_MS, DEFAULT_MAX_LATENESS_MS, MIN_LATENESS_MS } from '../common/limits.ts';
import type { Bytes } from '../common/range.ts';
import { isTransient } from '../connection/request-error.ts';
import { textCodec, ValidationError } from '../keyspace/codec.ts';
import { duration, revisionOf, type Scope } from '../keyspace/scope.ts';
import { stillHeld } from '../keyspace/transaction.ts';
import { persevere } from './acquire.ts';
import {
  type DrainableTask,
  isCausedByAbort,
  labelOf,
  report,
  type StopOptions,
  type TaskOptions,
} from './background-task.ts';
import { type Claim, ClaimLostError } from './claim.ts';
import { campaign, queueOf } from './coordination.ts';
import { Ticks } from './cron.ts';
import { keepHolding } from './standing-claim.ts';

export interface Tick {
  /** The time that the expression matched. It is the same on every replica, and identifies the tick. */
  readonly scheduledAt: Date;
  /** Aborts when this replica loses the schedule, or is stopped without draining. */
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
}

export interface Schedule extends DrainableTask {
  /** The leadership, while this replica is the one that runs the ticks. */
  readonly claim: Claim | undefined;
}

const KNOWN_OPTIONS: Readonly<Record<keyof ScheduleOptions, true>> = {
  timeZone: true,
  maxLatenessMs: true,
  ttlSeconds: true,
  signal: true,
  onError: true,
};

interface Position {
  readonly timeMs: number;
  readonly modRevision: number;
}

export function schedule(
  parent: Scope<unknown, never>,
  name: Bytes,
  expression: string,
  task: ScheduledTask,
  options: ScheduleOptions,
): Schedule {
  const scope = parent.derive(textCodec, queueOf(name));
  const label = labelOf('schedule', name);
  // Other schedulers spell it `timezone` or `tz`, which would run the task in UTC without notice.
  warnOfIgnoredOptions(label, options, KNOWN_OPTIONS);
  const runner = new Runner(scope, label, new Ticks(expression, options.timeZone ?? 'UTC'), task, options);
  const { ttlSeconds } = options;
  const standing = keepHolding(
    scope,
    options,
    label,
    (signal) => campaign(scope, 'leader', `${hostname()}:${process.pid}`, { ttlSeconds, signal }),
    (signal, claim) => runner.lead(signal, claim),
  );
  return {
    done: standing.done,
    get claim() {
      return standing.claim;
    },
    async stop(how?: StopOptions) {
      if (how?.drain === true) await runner.drain();
      return standing.stop();
    },
    [Symbol.asyncDispose]: standing.stop,
  };
}

class Runner {
  readonly #scope: Scope<string, Bytes>;
  readonly #key: Uint8Array;
  readonly #label: string;
  readonly #ticks: Ticks;
  readonly #task: ScheduledTask;
  readonly #options: ScheduleOptions;
  readonly #maxLatenessMs: number;
  #running: Promise<Position> | undefined;
  #isDraining = false;

  constructor(
    scope: Scope<string, Bytes>,
    label: string,
    ticks: Ticks,
    task: ScheduledTask,
    options: ScheduleOptions,
  ) {
    if (typeof task !== 'function') throw new TypeError('the task of schedule() must be a function');
    this.#scope = scope;
    this.#key = scope.key('last');
    this.#label = label;
    this.#ticks = ticks;
    this.#task = task;
    this.#options = options;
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
    let last = await this.#read(claim, signal);
    if (last.timeMs > Date.now() + DEFAULT_MAX_LATENESS_MS) {
      const time = new Date(last.timeMs).toISOString();
      const advice = `check the clocks, and delete the key ${JSON.stringify(Buffer.from(this.#key).toString())} to resume earlier`;
      report(
        this.#options,
        this.#label,
        new Error(`no tick runs before ${time}, the time of the last one; ${advice}`),
      );
    }
    while (!this.#isDraining) {
      signal.throwIfAborted();
      const nowMs = Date.now();
      const tickMs = this.#ticks.latest(Math.max(last.timeMs, nowMs - this.#maxLatenessMs), nowMs);
      if (tickMs !== undefined) {
        this.#running = this.#run(last, tickMs, claim, signal);
        last = await this.#running;
        continue;
      }
      const waitMs = this.#ticks.after(Math.max(last.timeMs, nowMs)) - nowMs;
      await delay(Math.min(waitMs, CLOCK_CHECK_MS), undefined, { signal });
      if (last.timeMs > Date.now()) last = await this.#read(claim, signal);
    }
  }

  async #run(last: Position, tickMs: number, claim: Claim, signal: AbortSignal): Promise<Position> {
    const position = await this.#advance(last.modRevision, tickMs, claim, signal);
    // After a pause of this process, a successor may be running the next tick.
    if (!claim.held) throw claim.signal.reason;
    try {
      await this.#task({ scheduledAt: new Date(tickMs), signal, claim });
    } catch (error) {
      if (!isCausedByAbort(error, signal)) report(this.#options, `a tick of ${this.#label} failed`, error);
    }
    return position;
  }

  async #read(claim: Claim, signal: AbortSignal): Promise<Position> {
    const stored = await this.#scope.client.kv.get(this.#key, { signal });
    // A new schedule starts now. Recording that lets a successor catch up on the first tick.
    if (stored === undefined) return this.#advance(0, Date.now(), claim, signal);
    const timeMs = Date.parse(Buffer.from(stored.value).toString().split(' ')[0] ?? '');
    if (Number.isNaN(timeMs)) throw new ValidationError(this.#key, [{ message: 'not the time of a tick' }]);
    return { timeMs, modRevision: stored.modRevision };
  }

  /** Throws ClaimLostError unless this leader has recorded the time. */
  async #advance(modRevision: number, timeMs: number, claim: Claim, signal: AbortSignal): Promise<Position> {
    const { client } = this.#scope;
    const key = this.#key;
    const value = Buffer.from(`${new Date(timeMs).toISOString()} ${claim.lease.toString(16)}`);
    const request = {
      compare: [stillHeld(claim), { key, target: CompareTarget.MOD, modRevision }],
      success: [{ requestPut: { key, value } }],
      failure: [{ requestRange: { key } }],
    };
    const response = await persevere(
      client,
      signal,
      () => client.kv.txn(request, { signal, idempotent: true }),
      isTransient,
    );
    if (response.succeeded) return { timeMs, modRevision: revisionOf(response) };
    // A resent request finds its own write.
    const stored = response.responses[0]?.responseRange?.kvs[0];
    if (stored !== undefined && value.equals(stored.value))
      return { timeMs, modRevision: stored.modRevision };
    throw new ClaimLostError(
      claim.key,
      'it ended, or the last tick was changed, before the next was recorded',
    );
  }
}

/** Every background task either works or reports why it cannot, to `onError` or else as a process warning, without flooding. */

import { inspect } from 'node:util';
import { CallerContext, isError } from '@quorate/base';
import { callBack } from '@quorate/wire';
import { MAX_WARNINGS, OBSTACLE_GONE_MS, REPORT_INTERVAL_MS } from '../common/limits.ts';
import { type Bytes, quoted } from '../common/range.ts';
import { Background } from './background.ts';
import { RequestError } from './request-error.ts';
import type { Services } from './services.ts';
import { type Observation, warn } from './watchdog.ts';

export function labelOf(method: string, name: Bytes): string {
  return `${method}(${quoted(name)})`;
}

/** The text of anything that can be thrown. */
export function describe(error: unknown): string {
  return isError(error) || typeof error === 'string' ? String(error) : inspect(error);
}

export class Reporter {
  readonly label: string;
  readonly #context = new CallerContext();
  readonly #client: Services;
  readonly #onError: ((error: unknown) => void) | undefined;
  readonly #checks = new Set<(observation: Observation) => void>();
  readonly #obstacles = new Map<string, { readonly reportedMs: number; readonly seenMs: number }>();
  readonly #noticed = new Set<string>();
  /** The failures that were warned of since `#warnedSinceMs`, and the number of those that were not. */
  readonly #warned = new Set<string>();
  #warnedSinceMs = 0;
  #omitted = 0;

  constructor(client: Services, label: string, onError: ((error: unknown) => void) | undefined) {
    this.#client = client;
    this.label = label;
    this.#onError = onError;
  }

  /** Reports outages and runs the checks until `stop`. */
  start(): void {
    if (!this.#client.closeSignal.aborted) Background.of(this.#client).watchdog.add(this);
    // Deferred, because `onError` may use the task's handle.
    else queueMicrotask(() => this.report(`${this.label} cannot start`, new Error('the client is closed')));
  }

  stop(): void {
    Background.of(this.#client).watchdog.remove(this);
    this.#summarize();
  }

  /** For errors that happen once, or whose source limits their rate. */
  report(what: string, error: unknown): void {
    this.#context.run(() => {
      if (this.#onError !== undefined) callBack(this.#onError, error);
      else warn(`${what}: ${describe(error)}`);
    });
  }

  /** For events that a healthy application may see. It bypasses `onError`, which may exit or page someone. */
  notice(text: string): void {
    this.#context.run(() => warn(`${this.label}: ${text}`));
  }

  noticeOnce(text: string): void {
    if (!this.#noticed.has(text)) this.notice(text);
    this.#noticed.add(text);
  }

  /** A single event, such as a failed job. `onError` receives each, and warnings are limited. */
  failure(what: string, error: unknown): void {
    if (this.#onError === undefined) {
      const text = describe(error);
      if (this.#warned.has(text) || this.#warned.size >= MAX_WARNINGS) {
        this.#omitted++;
        return;
      }
      if (this.#warned.add(text).size === 1) this.#warnedSinceMs = performance.now();
    }
    this.report(what, error);
  }

  /** A state that keeps the task from working. Call it as often as the state is seen. */
  obstacle(error: unknown, kind = kindOf(error)): void {
    if (this.#isDue(kind)) this.report(`${this.label} cannot make progress`, error);
  }

  /** Calls `check` every second, until the returned function is called. */
  poll(check: (observation: Observation) => void): () => void {
    this.#checks.add(check);
    return () => this.#checks.delete(check);
  }

  /** Warns of application code that has kept the task waiting for `limitMs`, until the returned function is called. */
  expect(what: string, limitMs: number, isAwaited = (): boolean => true): () => void {
    let sinceMs = performance.now();
    return this.poll(() => {
      const nowMs = performance.now();
      if (!isAwaited()) sinceMs = nowMs;
      else if (nowMs - sinceMs >= limitMs && this.#isDue('handler'))
        this.notice(`${what} has not returned for ${Math.round((nowMs - sinceMs) / 1000)} s`);
    });
  }

  review(observation: Observation): boolean {
    for (const check of this.#checks) check(observation);
    if (performance.now() - this.#warnedSinceMs >= REPORT_INTERVAL_MS) this.#summarize();
    const { outage } = observation;
    if (outage === undefined || !this.#isDue(kindOf(outage))) return false;
    this.#context.run(() => callBack(this.#onError, outage));
    return this.#onError === undefined;
  }

  #isDue(kind: string): boolean {
    const nowMs = performance.now();
    const last = this.#obstacles.get(kind);
    const isDue =
      last === undefined ||
      nowMs - last.seenMs > OBSTACLE_GONE_MS ||
      nowMs - last.reportedMs >= REPORT_INTERVAL_MS;
    this.#obstacles.set(kind, { reportedMs: isDue ? nowMs : last.reportedMs, seenMs: nowMs });
    return isDue;
  }

  #summarize(): void {
    if (this.#omitted > 0)
      warn(`${this.label} had further failures: ${this.#omitted}; set onError to receive each`);
    this.#omitted = 0;
    this.#warned.clear();
  }
}

/** Messages vary with the endpoint, so they cannot identify an obstacle. */
function kindOf(error: unknown): string {
  if (error instanceof RequestError) return error.reason;
  return isError(error) ? error.name : 'other';
}

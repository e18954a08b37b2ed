/**
 * Finds a wait that cannot end, because the application's handler that it waits for is awaiting it.
 *
 * V8's async stack trace lists the functions that await the running one, so each handler is called from a function with a
 * unique name. `AsyncLocalStorage` would not tell an awaited call from one that the handler only started, and before
 * Node.js 24 it slows every promise of the process. The trace ends at a promise that has several consumers, so a circular
 * wait can be missed, but none is reported wrongly.
 */
import { systemClock } from '@quorate/base';
import { AWAITER_CHECK_MS } from './limits.ts';

const frameNames = new WeakMap<object, string>();
let frameCount = 0;

/** Calls a handler of the application on behalf of `owner`, which is a task's reporter or a claim. */
export function runHandler<Result>(owner: object, handler: () => Result | Promise<Result>): Promise<Result> {
  return frameOf(owner, handler)();
}

/** Like `runHandler`, for an owner that may stop waiting for the handler. After `abandon`, its waits are not circular. */
export function startHandler(
  owner: object,
  handler: () => unknown,
): { result: Promise<unknown>; abandon(): void } {
  const frame = frameOf(owner, handler);
  return {
    result: frame(),
    abandon: () => void Object.defineProperty(frame, 'name', { value: 'abandoned' }),
  };
}

export function hasHandler(owner: object): boolean {
  return frameNames.has(owner);
}

function frameOf<Result>(owner: object, handler: () => Result | Promise<Result>): () => Promise<Result> {
  const name = frameNames.get(owner) ?? `quorateHandler${++frameCount}`;
  frameNames.set(owner, name);
  // Without the `await`, the function would not be in the trace.
  const frame = async (): Promise<Result> => await handler();
  return Object.defineProperty(frame, 'name', { value: name });
}

/**
 * Waits until the promise settles, and does not throw its error. Meanwhile it calls `mayLeave` at intervals, and returns
 * early if that returns true. `isAwaitedBy` tells whether a handler of that owner awaits this call.
 */
export async function waitChecking(
  promise: Promise<unknown>,
  mayLeave: (isAwaitedBy: (owner: object) => boolean, waitedMs: number) => boolean,
): Promise<void> {
  const startMs = performance.now();
  let isSettled = false;
  let wake = (): void => {};
  const settle = (): void => {
    isSettled = true;
    wake();
  };
  promise.then(settle, settle);
  while (!isSettled) {
    const timer = systemClock.setTimer(AWAITER_CHECK_MS, () => wake());
    await new Promise<void>((resolve) => {
      wake = resolve;
    });
    timer.cancel();
    let awaiters: ReadonlySet<unknown> | undefined;
    const isAwaitedBy = (owner: object): boolean => {
      if (!hasHandler(owner)) return false;
      awaiters ??= namesInTrace();
      return awaiters.has(frameNames.get(owner));
    };
    if (!isSettled && mayLeave(isAwaitedBy, performance.now() - startMs)) return;
  }
}

function namesInTrace(): ReadonlySet<unknown> {
  const { prepareStackTrace, stackTraceLimit } = Error;
  // Source maps rename the functions in a formatted trace. `Reflect.set` does not throw under `--frozen-intrinsics`.
  Reflect.set(Error, 'stackTraceLimit', Number.POSITIVE_INFINITY);
  Reflect.set(Error, 'prepareStackTrace', (_error: Error, sites: readonly NodeJS.CallSite[]) =>
    sites.map((site) => site.getFunctionName()),
  );
  const names: unknown = new Error().stack;
  Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  return new Set(Array.isArray(names) ? names : []);
}

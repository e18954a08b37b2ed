/**
 * Detects a circular wait: a call waits for one of the application's handlers, while that handler awaits the call.
 *
 * V8's async stack trace lists the functions that await the running one, so each handler is called from a wrapper function of its
 * own. All wrappers have one name, so that equal errors have equal traces. A check tells them apart by renaming one for a moment.
 * `AsyncLocalStorage` would not tell an awaited call from one that the handler only started. The trace ends at a callback, at
 * compiled `await` and at a promise that has several consumers, so a circular wait can be missed.
 */
import { systemClock } from '@quorate/base';
import { AWAITER_CHECK_MS } from './limits.ts';

const FRAME_NAME = 'quorateHandler';
const PROBED_NAME = 'quorateProbedHandler';

/** The function that calls a handler once, and awaits it. */
export type Frame = () => Promise<unknown>;

const framesByOwner = new WeakMap<object, Set<Frame>>();

/** Calls a handler of the application on behalf of `owner`, which is a task's reporter or a claim. */
export function runHandler<Result>(owner: object, handler: () => Result | Promise<Result>): Promise<Result> {
  return startHandler(owner, handler).result;
}

/** Like `runHandler`, for an owner that may stop waiting for the handler. After `abandon`, its waits are not circular. */
export function startHandler<Result>(
  owner: object,
  handler: () => Result | Promise<Result>,
): { result: Promise<Result>; abandon(): void } {
  const frames = framesByOwner.get(owner) ?? new Set<Frame>();
  const abandon = (): void => void frames.delete(frame);
  const frame = async (): Promise<Result> => {
    try {
      return await handler();
    } finally {
      abandon();
    }
  };
  rename(frame, FRAME_NAME);
  framesByOwner.set(owner, frames.add(frame));
  return { result: frame(), abandon };
}

/** The frames of the handlers that the owner is waiting for. */
export function framesOf(owner: object): Frame[] {
  return [...(framesByOwner.get(owner) ?? [])];
}

/**
 * Waits until the promise settles, and does not throw its error. Meanwhile it calls `mayLeave` at intervals, and returns
 * early if that returns true. `isAwaitedBy` tells whether that handler awaits this call.
 */
export async function waitChecking(
  promise: Promise<unknown>,
  mayLeave: (isAwaitedBy: (frame: Frame) => boolean, waitedMs: number) => boolean,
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
    let sites: readonly NodeJS.CallSite[] | undefined;
    const isAwaitedBy = (frame: Frame): boolean => {
      sites ??= handlersInTrace();
      return sites.some((site) => isSiteOf(frame, site));
    };
    if (!isSettled && mayLeave(isAwaitedBy, performance.now() - startMs)) return;
  }
}

function rename(frame: Frame, name: string): void {
  Object.defineProperty(frame, 'name', { value: name });
}

/** In strict mode a call site does not reveal its function, but it reports that function's current name. */
function isSiteOf(frame: Frame, site: NodeJS.CallSite): boolean {
  rename(frame, PROBED_NAME);
  const name = site.getFunctionName();
  rename(frame, FRAME_NAME);
  return name === PROBED_NAME;
}

function handlersInTrace(): readonly NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  // Take the raw call sites, because source maps rename the functions in a formatted trace. `Reflect.set` does not throw under
  // `--frozen-intrinsics`.
  Reflect.set(Error, 'stackTraceLimit', Number.POSITIVE_INFINITY);
  Reflect.set(Error, 'prepareStackTrace', (_error: Error, sites: readonly NodeJS.CallSite[]) =>
    sites.filter((site) => site.getFunctionName() === FRAME_NAME),
  );
  const sites: unknown = new Error().stack;
  Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  return Array.isArray(sites) ? sites : [];
}

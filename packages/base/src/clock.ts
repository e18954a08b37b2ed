// The clock interface. All code that waits or reads the time takes a Clock, so that a simulation can control it.

/** A pending timer; opaque to its owner. */
export interface Timer {
  /** Cancels the timer; harmless when it has fired. */
  cancel(): void;
}

/** Source of time and of delayed calls. */
export interface Clock {
  /** Monotonic milliseconds, fractional; only differences have a meaning. */
  nowMs(): number;
  /** Wall-clock time, milliseconds since the Unix epoch. */
  wallMs(): number;
  /** Like `nowMs`, but it advances only while this thread waits for events. Without it, all time counts as idle. */
  idleMs?(): number;
  /** Calls `fn` once after `delayMs` milliseconds. */
  setTimer(delayMs: number, fn: () => void): Timer;
  /** Calls `fn` once in a later turn of the event loop, after pending I/O has been polled. */
  defer(fn: () => void): void;
}

/** The longest delay that setTimeout supports, about 25 days. With a longer one, it fires immediately. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** The process's own clock. Timers do not keep the process alive. */
export const systemClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  // Other runtimes than Node.js lack the function, or report zero. Under fake timers, it returns nothing.
  idleMs: () => performance.eventLoopUtilization?.()?.idle || performance.now(),
  setTimer(delayMs, fn) {
    if (delayMs > MAX_TIMEOUT_MS) return startLongTimer(delayMs, fn);
    const handle = setTimeout(fn, delayMs);
    handle.unref();
    return { cancel: () => clearTimeout(handle) };
  },
  defer(fn) {
    setImmediate(fn);
  },
};

function startLongTimer(delayMs: number, fn: () => void): Timer {
  let timer = systemClock.setTimer(MAX_TIMEOUT_MS, () => {
    timer = systemClock.setTimer(delayMs - MAX_TIMEOUT_MS, fn);
  });
  return { cancel: () => timer.cancel() };
}

/** Cancels a timer that may not exist. */
export function clearTimer(timer: Timer | undefined): void {
  timer?.cancel();
}

/** Timers that keep the process alive. Unlike `node:timers/promises`, they follow an application's fake timers. */
export const keepAliveTimers: Pick<Clock, 'setTimer'> = {
  setTimer(delayMs, fn) {
    const handle = setTimeout(fn, delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
};

/** Waits on a clock. Commands and tests that wait in real time use `node:timers/promises`. */
export function sleep(clock: Pick<Clock, 'setTimer'>, delayMs: number): Promise<void> {
  return new Promise((resolve) => clock.setTimer(delayMs, resolve));
}

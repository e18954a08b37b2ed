// A clock for tests that shortens long waits and records them.
import { type Clock, systemClock } from '@quorate/base';

export interface HurriedClock extends Clock {
  /** The requested waits of a second or more. */
  readonly waitsMs: number[];
}

export function hurriedClock(): HurriedClock {
  const waitsMs: number[] = [];
  return {
    waitsMs,
    nowMs: () => systemClock.nowMs(),
    wallMs: () => systemClock.wallMs(),
    defer: (fn) => systemClock.defer(fn),
    setTimer(delayMs, fn) {
      if (delayMs >= 1000) waitsMs.push(delayMs);
      const handle = setTimeout(fn, Math.min(delayMs, 2));
      return { cancel: () => clearTimeout(handle) };
    },
  };
}

/** The system's clock, but with timers that keep a test alive. */
export const steadyClock: Clock = {
  ...systemClock,
  setTimer(delayMs, fn) {
    const handle = setTimeout(fn, delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
};

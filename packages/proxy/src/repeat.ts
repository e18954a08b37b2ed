import { systemClock, type Timer } from '@quorate/base';

/** Runs `task` now, and again after the delay in milliseconds that it returns. `task` must not reject. */
export function repeat(task: () => Promise<number>): Timer {
  let timer: Timer | undefined;
  let cancelled = false;
  const run = async (): Promise<void> => {
    const delayMs = await task();
    if (!cancelled) timer = systemClock.setTimer(delayMs, () => void run());
  };
  void run();
  return {
    cancel: () => {
      cancelled = true;
      timer?.cancel();
    },
  };
}

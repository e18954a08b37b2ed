// A timeout for waiting on another process. It excludes the time during which this process is paused. While the event loop is
// blocked, no request is sent and no response is read, and afterwards Node.js runs the overdue timers before it reads its
// sockets.
import type { Clock, Timer } from '@quorate/base';

/**
 * The timeout is divided into steps, and a pause of any length consumes only one. A TLS connection and a request need about six
 * turns of the event loop.
 */
const MIN_STEPS = 16;
const MAX_STEP_MS = 250;
/** A step that ends later than this was delayed by a pause. */
const MIN_PAUSE_MS = 25;

/** @param onPause called after each pause, with the time by which it extended the timeout */
export function setPausableTimeout(
  clock: Clock,
  timeoutMs: number,
  onTimeout: () => void,
  onPause?: (pauseMs: number) => void,
): Timer {
  let stepsLeft = Math.max(MIN_STEPS, Math.ceil(timeoutMs / MAX_STEP_MS));
  const stepMs = Number.isFinite(timeoutMs) ? timeoutMs / stepsLeft : MAX_STEP_MS;
  let dueMs = clock.nowMs() + stepMs;
  const step = (): void => {
    const nowMs = clock.nowMs();
    const lateMs = nowMs - dueMs;
    const wasPaused = lateMs > MIN_PAUSE_MS;
    // After a pause in the last step, add one more step, so that the sockets are read before the timeout fires.
    if (--stepsLeft < (wasPaused ? 0 : 1)) {
      onTimeout();
      return;
    }
    dueMs = (wasPaused ? nowMs : dueMs) + stepMs;
    // Clamp the delay to one step, because an embedding application's fake timers may run ahead of the clock.
    timer = clock.setTimer(Math.ceil(Math.max(0, Math.min(dueMs - nowMs, stepMs))), step);
    if (wasPaused) onPause?.(lateMs);
  };
  let timer = clock.setTimer(Math.ceil(stepMs), step);
  return { cancel: () => timer.cancel() };
}

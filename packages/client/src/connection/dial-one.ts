/** Dials one endpoint until it accepts a connection. */
import { Backoff, keepAliveTimers, sleep, systemClock } from '@quorate/base';
import { type GrpcChannel, setPausableTimeout } from '@quorate/wire';
import { NO_DEADLINE_CONNECT_MS, RECONNECT_MAX_MS, RECONNECT_MIN_MS } from '../common/limits.ts';

interface Attempts {
  readonly open: (leftMs: number) => GrpcChannel;
  readonly onFailure: (error: unknown) => void;
  readonly signal: AbortSignal;
}

/** Resolves with undefined if the time runs out or the signal aborts. Without a deadline, the pauses of this process do not count. */
export async function dialOne(
  deadlineMs: number,
  { open, onFailure, signal }: Attempts,
): Promise<GrpcChannel | undefined> {
  const backoff = new Backoff(RECONNECT_MIN_MS, RECONNECT_MAX_MS);
  const hasDeadline = deadlineMs !== Number.POSITIVE_INFINITY;
  let giveUpMs = hasDeadline ? deadlineMs : performance.now() + NO_DEADLINE_CONNECT_MS;
  const extend = (pauseMs: number): void => {
    giveUpMs += pauseMs;
  };
  const pauses = hasDeadline
    ? undefined
    : setPausableTimeout(systemClock, NO_DEADLINE_CONNECT_MS, () => {}, extend);
  try {
    for (let attempt = 0; !signal.aborted; attempt++) {
      const channel = open(giveUpMs - performance.now());
      try {
        await channel.ready();
        return channel;
      } catch (error) {
        const leftMs = giveUpMs - performance.now();
        // An attempt that the deadline cut short would hide why the earlier ones failed.
        if (attempt === 0 || leftMs > RECONNECT_MIN_MS) onFailure(error);
        if (signal.aborted || leftMs <= 0) break;
        await sleep(keepAliveTimers, Math.min(backoff.nextMs(), leftMs));
      }
    }
    return undefined;
  } finally {
    pauses?.cancel();
  }
}

/**
 * A NAT or a load balancer may forget an idle connection without closing it. A read on it is simply retried, but a write would
 * have an unknown outcome. So the first write after a long idle time waits for a health check.
 */
import { GrpcCode, systemClock } from '@quorate/base';
import { type GrpcChannel, GrpcError } from '@quorate/wire';
import { onAbort } from '../common/abort.ts';
import { LastUse } from '../common/last-use.ts';
import { HEALTH_CHECK_TIMEOUT_MS, IDLE_CHECK_MIN_MS } from '../common/limits.ts';
import { checkHealth } from './health.ts';

/** The round trips to allow for: a check and a write with a margin, or both with a reconnection between them. */
const ROUND_TRIPS = { checked: 3, reconnected: 8 };

const openings = new WeakMap<GrpcChannel, LastUse>();

/** Starts a channel's idle time when it opens, because a failover can open it long before its first request. */
export function noteOpening(channel: GrpcChannel): void {
  openings.set(channel, new LastUse());
}

export class IdleCheck {
  readonly channel: GrpcChannel;
  #lastUse: LastUse;
  #fastestCallMs: number | undefined;
  #isSuspect = false;
  #running: Promise<void> | undefined;
  #releaseWaiters = (): void => {};

  constructor(channel: GrpcChannel) {
    this.channel = channel;
    this.#lastUse = openings.get(channel) ?? new LastUse();
  }

  /**
   * Notes a use of the channel, and returns whether the request must call `wait`. A read waits only so as not to overtake a
   * waiting write.
   */
  use(kind: 'read' | 'write', deadlineMs: number): boolean {
    this.#isSuspect ||= this.#lastUse.isLongAgo;
    this.#lastUse = new LastUse();
    return (
      this.#isSuspect && (this.#running !== undefined || (kind === 'write' && this.#fitsBefore(deadlineMs)))
    );
  }

  noteCall(durationMs: number): void {
    this.#fastestCallMs = Math.min(this.#fastestCallMs ?? durationMs, durationMs);
  }

  /** On a slow link, the check must not make a write miss a deadline that it would meet without it. */
  #fitsBefore(deadlineMs: number): boolean {
    const callMs = this.#fastestCallMs ?? 0;
    const roundTrips = 2 * callMs < HEALTH_CHECK_TIMEOUT_MS ? ROUND_TRIPS.checked : ROUND_TRIPS.reconnected;
    return performance.now() + roundTrips * callMs <= deadlineMs;
  }

  /** Resolves when the member has responded or the channel takes no more calls. Rejects at the deadline or on an abort. */
  wait(deadlineMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.#running ??= new Promise((resolve) => {
      this.#releaseWaiters = resolve;
      void this.#check();
    });
    const running = this.#running;
    return new Promise((resolve, reject) => {
      const leftMs = Math.max(0, deadlineMs - performance.now());
      // Give up on this connection after half of the time, which leaves the rest for a new one, unless half is too short for the
      // check.
      const timer =
        leftMs / 2 >= IDLE_CHECK_MIN_MS
          ? systemClock.setTimer(leftMs / 2, () => this.#abandon())
          : systemClock.setTimer(leftMs, () =>
              reject(new GrpcError(GrpcCode.DeadlineExceeded, 'context deadline exceeded')),
            );
      const unsubscribe = onAbort([signal], () =>
        reject(new GrpcError(GrpcCode.Canceled, 'context canceled')),
      );
      void running.then(() => {
        timer.cancel();
        unsubscribe();
        resolve();
      });
    });
  }

  /** All waiting requests move to the next channel together, or later ones would overtake them. */
  #abandon(): void {
    this.channel.close();
    this.#releaseWaiters();
  }

  async #check(): Promise<void> {
    await checkHealth(this.channel).catch((error: unknown) => {
      // Close the channel only on a timeout. A gRPC status comes either from the member, or from a channel that has already closed.
      if (!(error instanceof GrpcError)) this.channel.close();
    });
    this.#isSuspect = false;
    this.#running = undefined;
    this.#releaseWaiters();
  }
}

// Pauses time-sliced work (see turn-budget.ts) to let new connections in. libuv accepts only one in each turn of the event loop,
// so a backlog of them needs many short turns. While every turn accepts one, time-sliced work alternates between one turn and a
// pause. A single connection causes no pause.
import type { Clock } from './clock.ts';

/** A pause lasts this multiple of the previous turn's length, and at most MAX_ACCEPT_MS. */
const ACCEPT_FACTOR = 3;
const MAX_ACCEPT_MS = 100;
/**
 * Pauses draw on a credit, which refills at PAUSE_SHARE of the elapsed time. It covers a burst of connections, but not clients
 * that reconnect endlessly.
 */
const MAX_PAUSE_CREDIT_MS = 3000;
const PAUSE_SHARE = 0.1;

export class AcceptPacer {
  readonly #clock: Pick<Clock, 'nowMs' | 'defer'>;
  /** True if this turn has accepted a connection, false if only the previous turn has, and otherwise undefined. */
  #hasAccepted: boolean | undefined;
  /** The end of the current pause, during which no time slice begins. The pause ends with the turn that reaches this time. */
  #pausedUntilMs: number | undefined;
  /** When the credit for pauses will be full again. */
  #refilledMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'nowMs' | 'defer'>) {
    this.#clock = clock;
  }

  /** A pause also expires by itself, because a test's fake timers can drop the call that ends it, and move the clock either way. */
  get isPaused(): boolean {
    const untilMs = this.#pausedUntilMs;
    return untilMs !== undefined && Math.abs(this.#clock.nowMs() - untilMs) < 2 * MAX_ACCEPT_MS;
  }

  /** Reports a new connection. */
  accepted(): void {
    if (this.#hasAccepted === undefined) this.#clock.defer(() => this.#endTurn());
    this.#hasAccepted = true;
  }

  #endTurn(startMs?: number): void {
    const nowMs = this.#clock.nowMs();
    if (this.#hasAccepted !== true) {
      this.#hasAccepted = undefined;
      this.#pausedUntilMs = undefined;
      return;
    }
    this.#hasAccepted = false;
    this.#clock.defer(() => this.#endTurn(nowMs));
    if (startMs === undefined) return;
    if (this.#pausedUntilMs !== undefined) {
      // The cap keeps the time that a process was frozen from being charged to the credit in full.
      const spentMs = Math.min(nowMs - startMs, MAX_PAUSE_CREDIT_MS);
      this.#refilledMs = Math.max(this.#refilledMs, startMs) + spentMs / PAUSE_SHARE;
      if (nowMs >= this.#pausedUntilMs) this.#pausedUntilMs = undefined;
      return;
    }
    const creditMs = MAX_PAUSE_CREDIT_MS - (this.#refilledMs - nowMs) * PAUSE_SHARE;
    const pauseMs = Math.min((nowMs - startMs) * ACCEPT_FACTOR, MAX_ACCEPT_MS, creditMs);
    if (pauseMs > 0) this.#pausedUntilMs = nowMs + pauseMs;
  }
}

// Lets one of Quorate's worker threads pause the application's thread between two turns of its event loop, so that the
// application cannot start a child process meanwhile.
import { parentPort } from 'node:worker_threads';

/**
 * The longest time that either thread waits for the other, so that a busy application or a slow disk does not cause an election.
 */
const MAX_WAIT_MS = 250;
const State = { requested: 0, paused: 1, over: 2 } as const;

interface PauseRequest {
  readonly pauseState: Int32Array;
}

export function isPauseRequest(message: unknown): message is PauseRequest {
  return (message as Partial<PauseRequest> | undefined)?.pauseState !== undefined;
}

/** The application's side. */
export function pauseFor({ pauseState }: PauseRequest): void {
  Atomics.compareExchange(pauseState, 0, State.requested, State.paused);
  Atomics.notify(pauseState, 0);
  Atomics.wait(pauseState, 0, State.paused, MAX_WAIT_MS);
}

/** The worker's side. */
export function withApplicationPaused<T>(action: () => T): T {
  const pauseState = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  parentPort?.postMessage({ pauseState } satisfies PauseRequest);
  Atomics.wait(pauseState, 0, State.requested, MAX_WAIT_MS);
  try {
    return action();
  } finally {
    Atomics.store(pauseState, 0, State.over);
    Atomics.notify(pauseState, 0);
  }
}

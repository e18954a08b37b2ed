// Kills the `etcd` process if its main thread is stuck in a busy loop. A timer on that thread counts beats, and the sync thread
// adds up the main thread's CPU time between two beats. A thread that is blocked, throttled or stopped uses none. Only Linux
// shows another thread's CPU time.
import { createRequire } from 'node:module';
import { INTERVAL_MS, type SpinOrder, type WatchdogMemory, Word } from './spin-sampler.ts';
import { onStackRequest } from './spin-stack.ts';
import { threadOwner } from './thread-parking.ts';

export type { SpinOrder };

const MAX_ORDER_BYTES = 64 * 1024;

let memory: WatchdogMemory | undefined;

/** Undefined where nothing can be watched, and in an application's process. */
export function watchdogMemory(): WatchdogMemory | undefined {
  if (process.platform !== 'linux' || threadOwner() !== 'command') return undefined;
  memory ??= {
    words: new Int32Array(new SharedArrayBuffer(Object.keys(Word).length * Int32Array.BYTES_PER_ELEMENT)),
    order: new Uint8Array(new SharedArrayBuffer(MAX_ORDER_BYTES)),
  };
  return memory;
}

/** Starts the watchdog; call it on the main thread. It is disabled under Node.js's inspector, whose commands run on that thread. */
export function watchForSpin(order: SpinOrder): void {
  const shared = watchdogMemory();
  const bytes = Buffer.from(JSON.stringify(order));
  if (shared === undefined || bytes.length > MAX_ORDER_BYTES || isInspected()) return;
  onStackRequest((stack) => {
    Atomics.store(shared.words, Word.stackBytes, Buffer.from(shared.order.buffer).write(stack));
    Atomics.notify(shared.words, Word.stackBytes);
  });
  shared.order.set(bytes);
  Atomics.store(shared.words, Word.orderBytes, bytes.length);
  setInterval(() => Atomics.add(shared.words, Word.beats, 1), INTERVAL_MS).unref();
}

/** Runs work whose turns may be long, such as the start of a member. */
export async function exemptFromWatchdog<T>(work: () => Promise<T>): Promise<T> {
  const words = watchdogMemory()?.words;
  if (words === undefined) return work();
  Atomics.add(words, Word.exemptions, 1);
  try {
    return await work();
  } finally {
    Atomics.sub(words, Word.exemptions, 1);
  }
}

function isInspected(): boolean {
  return process.features.inspector && createRequire(import.meta.url)('node:inspector').url() !== undefined;
}

// Ends a command whose main thread spins. A timer on that thread counts beats, and the sync thread adds up the CPU time that it uses
// between two of them. A thread that is blocked, throttled or stopped uses none. Only Linux shows another thread's CPU time.
import { createRequire } from 'node:module';
import { threadOwner } from './thread-parking.ts';

const INTERVAL_MS = 1000;
/** USER_HZ is 100 on every architecture that Node.js runs on. */
const MS_PER_TICK = 10;
const LOG_WAIT_MS = 500;
const MAX_ORDER_BYTES = 64 * 1024;

/** Indexes into the shared words. The order's length is 0 while nothing is watched. */
const Word = { beats: 0, exemptions: 1, orderBytes: 2 } as const;

export interface SpinOrder {
  readonly limitMs: number;
  /** The last line for each descriptor or path of the log. `{time}` stands for an ISO time, and `{clock}` for its time of day. */
  readonly lines: readonly { readonly output: number | string; readonly text: string }[];
}

let memory: { readonly words: Int32Array; readonly order: Uint8Array } | undefined;

/** Undefined where nothing can be watched, and in an application's process. */
export function watchdogMemory(): typeof memory {
  if (process.platform !== 'linux' || threadOwner() !== 'command') return undefined;
  memory ??= {
    words: new Int32Array(new SharedArrayBuffer(Object.keys(Word).length * Int32Array.BYTES_PER_ELEMENT)),
    order: new Uint8Array(new SharedArrayBuffer(MAX_ORDER_BYTES)),
  };
  return memory;
}

/** For the main thread. It does nothing under Node.js's inspector, which runs its commands on that thread. */
export function watchForSpin(order: SpinOrder): void {
  const shared = watchdogMemory();
  const bytes = Buffer.from(JSON.stringify(order));
  if (shared === undefined || bytes.length > MAX_ORDER_BYTES || isInspected()) return;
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

/**
 * The source of a function that takes `watchdogMemory()`, and returns the check to run before each wait. The check returns the
 * longest time to wait.
 * - One sample counts for at most two intervals, because a hypervisor's pause can be charged to the thread that was running.
 * - The log is written in the thread pool, because it may be blocked.
 * - The kernel drops a SIGKILL that pid 1 sends to itself, but `exitOnSignalsAsPid1` has given SIGQUIT a handler in C.
 */
export const WATCHDOG_SOURCE: string = `(memory) => {
  if (memory === undefined) return () => Infinity;
  const { words, order } = memory, fs = require('node:fs');
  const readMain = (name) => fs.readFileSync('/proc/self/task/' + fs.readlinkSync('/proc/self') + '/' + name, 'latin1');
  let dueSeconds = 0, lastBeats = -1, lastCpuMs, spentMs = 0;
  function sample() {
    const beats = Atomics.load(words, ${Word.beats}), orderBytes = Atomics.load(words, ${Word.orderBytes});
    const isExempt = orderBytes === 0 || Atomics.load(words, ${Word.exemptions}) > 0;
    if (beats !== lastBeats || isExempt || /TracerPid:\\s*[1-9]/.test(readMain('status'))) {
      [lastBeats, lastCpuMs, spentMs] = [beats, undefined, 0];
      return;
    }
    const [userTicks, systemTicks] = readMain('stat').split(') ').pop().split(' ').slice(11, 13).map(Number);
    const cpuMs = (userTicks + systemTicks) * ${MS_PER_TICK};
    spentMs += Math.min(cpuMs - (lastCpuMs ?? cpuMs), ${2 * INTERVAL_MS});
    lastCpuMs = cpuMs;
    const { limitMs, lines } = JSON.parse(Buffer.from(order.buffer, 0, orderBytes).toString());
    if (spentMs >= limitMs && Atomics.exchange(words, ${Word.orderBytes}, 0) > 0) end(lines);
  }
  function end(lines) {
    const time = new Date().toISOString();
    for (const { output, text } of lines) {
      try {
        const { O_WRONLY, O_APPEND, O_NONBLOCK } = fs.constants;
        const descriptor = typeof output === 'number' ? output : fs.openSync(output, O_WRONLY | O_APPEND | O_NONBLOCK);
        fs.write(descriptor, text.replace('{time}', time).replace('{clock}', time.slice(11, 23)), () => {});
      } catch {}
    }
    Atomics.wait(words, ${Word.orderBytes}, 0, ${LOG_WAIT_MS});
    process.kill(process.pid, process.pid === 1 ? 'SIGQUIT' : 'SIGKILL');
  }
  return () => {
    if (process.uptime() >= dueSeconds) {
      dueSeconds = process.uptime() + ${INTERVAL_MS / 1000};
      try { sample(); } catch {}
    }
    return ${INTERVAL_MS};
  };
}`;

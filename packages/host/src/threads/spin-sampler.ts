// The half of spin-watchdog.ts that runs on the sync thread. It adds up the main thread's CPU time since the last beat of that
// thread's timer.
import { constants, openSync, readFileSync, readlinkSync, write } from 'node:fs';
import { requestStack } from './spin-stack.ts';

export const INTERVAL_MS = 1000;
/** USER_HZ is 100 on every architecture that Node.js runs on. */
const MS_PER_TICK = 10;
const LOG_WAIT_MS = 500;
const STACK_WAIT_MS = 1000;

/** Indexes into the shared words. `orderBytes`, the length of the encoded `SpinOrder`, is 0 while nothing is watched. */
export const Word = { beats: 0, exemptions: 1, orderBytes: 2, stackBytes: 3 } as const;

export interface SpinOrder {
  readonly limitMs: number;
  /** The fatal line for each descriptor or path of the log. `{time}` stands for an ISO time, and `{clock}` for its time of day. */
  readonly lines: readonly { readonly output: number | string; readonly text: string }[];
  /** Logged after `lines` if the main thread reports its stack, which replaces `{stack}`. */
  readonly stackLines?: SpinOrder['lines'];
}

export interface WatchdogMemory {
  readonly words: Int32Array;
  /**
   * The `SpinOrder` (the limit and the log lines) as JSON. Once a sync thread has claimed it, the main thread's stack replaces
   * it.
   */
  readonly order: Uint8Array;
}

export class SpinSampler {
  readonly #memory: WatchdogMemory;
  #dueSeconds = 0;
  #lastBeats = -1;
  #lastCpuMs: number | undefined;
  #spentMs = 0;

  constructor(memory: WatchdogMemory) {
    this.#memory = memory;
  }

  /** Takes a sample if one is due. @returns the longest time until the next call */
  check(): number {
    if (process.uptime() < this.#dueSeconds) return INTERVAL_MS;
    this.#dueSeconds = process.uptime() + INTERVAL_MS / 1000;
    try {
      this.#sample();
    } catch {
      // The thread must go on syncing where /proc is unreadable.
    }
    return INTERVAL_MS;
  }

  #sample(): void {
    const { words, order } = this.#memory;
    const beats = Atomics.load(words, Word.beats);
    const orderBytes = Atomics.load(words, Word.orderBytes);
    const isExempt = orderBytes === 0 || Atomics.load(words, Word.exemptions) > 0;
    if (beats !== this.#lastBeats || isExempt || /TracerPid:\s*[1-9]/.test(readMainThread('status'))) {
      this.#lastBeats = beats;
      this.#lastCpuMs = undefined;
      this.#spentMs = 0;
      return;
    }
    const cpuMs = mainThreadCpuMs();
    // A hypervisor's pause can be charged to the thread that was running, so one sample counts for at most two intervals.
    this.#spentMs += Math.min(cpuMs - (this.#lastCpuMs ?? cpuMs), 2 * INTERVAL_MS);
    this.#lastCpuMs = cpuMs;
    const parsed: SpinOrder = JSON.parse(Buffer.from(order.buffer, 0, orderBytes).toString());
    // With several sync threads, only the one that clears `orderBytes` logs and ends the process.
    if (this.#spentMs >= parsed.limitMs && Atomics.exchange(words, Word.orderBytes, 0) > 0)
      this.#endProcess(parsed);
  }

  /** Logs the fatal lines and kills the process. Both happen even if the stack cannot be obtained. */
  #endProcess({ lines, stackLines = [] }: SpinOrder): void {
    const { words, order } = this.#memory;
    try {
      this.#log(lines, '');
      requestStack();
      Atomics.wait(words, Word.stackBytes, 0, STACK_WAIT_MS);
      const stack = Buffer.from(order.buffer, 0, Atomics.load(words, Word.stackBytes)).toString();
      if (stack !== '') this.#log(stackLines, stack);
    } finally {
      // As pid 1, use SIGQUIT, for which `exitOnSignalsAsPid1` has installed a native handler. The kernel drops a SIGKILL that
      // pid 1 sends to itself.
      process.kill(process.pid, process.pid === 1 ? 'SIGQUIT' : 'SIGKILL');
    }
  }

  #log(lines: SpinOrder['lines'], stack: string): void {
    const time = new Date().toISOString();
    const flags = constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK;
    for (const { output, text } of lines) {
      try {
        const descriptor = typeof output === 'number' ? output : openSync(output, flags);
        const line = text.replace('{time}', time).replace('{clock}', time.slice(11, 23));
        // Write through the thread pool, because the log may be blocked.
        write(
          descriptor,
          line.replace('{stack}', () => stack),
          () => {},
        );
      } catch {
        // The other outputs still get their lines.
      }
    }
    Atomics.wait(this.#memory.words, Word.orderBytes, 0, LOG_WAIT_MS);
  }
}

function readMainThread(file: 'stat' | 'status'): string {
  return readFileSync(`/proc/self/task/${readlinkSync('/proc/self')}/${file}`, 'latin1');
}

function mainThreadCpuMs(): number {
  const afterName = readMainThread('stat').split(') ').pop() as string;
  const [userTicks, systemTicks] = afterName.split(' ').slice(11, 13);
  return (Number(userTicks) + Number(systemTicks)) * MS_PER_TICK;
}

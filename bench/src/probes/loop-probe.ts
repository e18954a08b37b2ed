// Loaded into the server under measurement (`node --import`) to observe its event loop from inside. At SIGUSR2 it appends its
// observations since the last signal, as a line of JSON, to the file that BENCH_PROBE_FILE names.
//
// A gap is the time between two samples, which are 2 ms apart on an idle loop. The kernel also reports how long the thread ran
// during a gap and how long it waited for a core, which distinguishes a stall of the program from a busy machine.
import { appendFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { threadTimes } from './thread-times.ts';

/** What was seen between two signals, in ms. */
export interface LoopReport {
  /** The longest gap. */
  gapMs: number;
  /** The time that the thread ran, and that it waited for a core, during the longest gap. */
  gapRanMs: number;
  gapWaitedMs: number;
  /** The longest time on a core within one gap. */
  ranMs: number;
}

const LOOK_EVERY_MS = 2;
const report: LoopReport = { gapMs: 0, gapRanMs: 0, gapWaitedMs: 0, ranMs: 0 };
let lastMs = performance.now();
let last = threadTimes();

function look(): void {
  const nowMs = performance.now();
  const times = threadTimes();
  const gapMs = nowMs - lastMs;
  const ranMs = times.ranMs - last.ranMs;
  if (gapMs > report.gapMs) {
    report.gapMs = gapMs;
    report.gapRanMs = ranMs;
    report.gapWaitedMs = times.waitedMs - last.waitedMs;
  }
  if (ranMs > report.ranMs) report.ranMs = ranMs;
  lastMs = nowMs;
  last = times;
  setTimeout(look, LOOK_EVERY_MS).unref();
}

const { BENCH_PROBE_FILE: path } = process.env;
if (isMainThread && path !== undefined) {
  look();
  process.on('SIGUSR2', () => {
    appendFileSync(path, `${JSON.stringify(report)}\n`);
    Object.assign(report, { gapMs: 0, gapRanMs: 0, gapWaitedMs: 0, ranMs: 0 });
  });
}

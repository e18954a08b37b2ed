// Loaded into a member (`node --import`): attributes each stall of 10 ms or more, as a line in the file that BENCH_STALLS names.
// A stall is a gap in the event loop or a slow disk operation. The kernel tells how much of a gap the thread ran or waited for a
// core. The rest of it was spent blocked, such as in a system call.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { PerformanceObserver } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';
import { threadTimes } from './thread-times.ts';

const STALL_MS = 10;
const LOOK_EVERY_MS = 2;
const WRITE_EVERY_MS = 200;
const DISK_CALLS = ['fdatasync', 'fsync', 'write', 'ftruncate', 'rename', 'unlink', 'close'] as const;

type Call = (...args: unknown[]) => unknown;

const lines: string[] = [];

function report(startMs: number, durationMs: number, cause: () => string): void {
  if (durationMs < STALL_MS) return;
  const time = new Date(performance.timeOrigin + startMs).toISOString().slice(11, -1);
  lines.push(`${time} ${process.pid} ${durationMs.toFixed(0)} ms ${cause()}\n`);
}

function watchLoop(previous = { atMs: performance.now(), ...threadTimes() }): void {
  const now = { atMs: performance.now(), ...threadTimes() };
  const [ranMs, waitedMs] = [now.ranMs - previous.ranMs, now.waitedMs - previous.waitedMs].map(Math.round);
  report(previous.atMs, now.atMs - previous.atMs, () => `loop: ran ${ranMs}, waited for a core ${waitedMs}`);
  setTimeout(watchLoop, LOOK_EVERY_MS, now).unref();
}

function fileName(file: unknown): string {
  try {
    return typeof file === 'number' ? fs.readlinkSync(`/proc/self/fd/${file}`) : String(file);
  } catch {
    return 'a closed file';
  }
}

/** Returns the function to call when the operation has ended. */
function begin(name: string, file: unknown): () => void {
  const startMs = performance.now();
  return () => report(startMs, performance.now() - startMs, () => `${name}: ${fileName(file)}`);
}

function watchDisk(): void {
  const calls = fs as unknown as Record<string, Call>;
  for (const name of DISK_CALLS) {
    const [blocking, asynchronous] = [calls[`${name}Sync`] as Call, calls[name] as Call];
    calls[`${name}Sync`] = (...args) => {
      const end = begin(`${name}Sync`, args[0]);
      const result = blocking(...args);
      end();
      return result;
    };
    calls[name] = (...args) => {
      const [end, done] = [begin(name, args[0]), args.pop() as Call];
      asynchronous(...args, (...results: unknown[]) => {
        end();
        done(...results);
      });
    };
  }
  syncBuiltinESMExports();
}

const { BENCH_STALLS: path } = process.env;
if (isMainThread && path !== undefined) {
  new PerformanceObserver((list) => {
    for (const { startTime, duration } of list.getEntries()) report(startTime, duration, () => 'collector');
  }).observe({ type: 'gc' });
  watchLoop();
  watchDisk();
  setInterval(() => fs.appendFileSync(path, lines.splice(0).join('')), WRITE_EVERY_MS).unref();
}

// Loaded into the member under measurement (`node --import`). At SIGUSR2 it writes the resident size of each thread's
// JavaScript heap to the file that BENCH_PROBE_FILE names.
import { renameSync, writeFileSync } from 'node:fs';
import { getHeapSpaceStatistics } from 'node:v8';
import { isMainThread, type Worker } from 'node:worker_threads';

/** In bytes. */
export interface HeapReport {
  /** The main thread's heap spaces, by V8's name for each. */
  readonly spaces: Readonly<Record<string, number>>;
  readonly workers: Readonly<Record<string, number>>;
}

const running = new Set<Worker>();

async function report(): Promise<void> {
  const spaces = getHeapSpaceStatistics().map((space) => [space.space_name, space.physical_space_size]);
  const workers = await Promise.all(
    [...running].map(async (one) => [one.threadName, (await one.getHeapStatistics()).total_physical_size]),
  );
  const result: HeapReport = { spaces: Object.fromEntries(spaces), workers: Object.fromEntries(workers) };
  const path = process.env['BENCH_PROBE_FILE'] as string;
  writeFileSync(`${path}.new`, JSON.stringify(result));
  renameSync(`${path}.new`, path);
}

if (isMainThread) {
  process.on('worker', (worker) => {
    running.add(worker);
    worker.once('exit', () => running.delete(worker));
  });
  process.on('SIGUSR2', () => void report());
}

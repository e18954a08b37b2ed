// process_*, nodejs_* (from prom-client, which knows the event loop and the garbage collector) and etcd's os_fd_*.
import { readdirSync } from 'node:fs';
// Bun's global `performance` lacks `eventLoopUtilization`.
import { performance } from 'node:perf_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { loadLibrary } from '@quorate/host';
import type { Counter, Gauge, Registry } from 'prom-client';
import { limitOf } from '../process-limits.ts';
import type { Exposition } from './exposition.ts';

/** The sampling interval for event loop delay. */
const LOOP_LOOK_MS = 200;

/** Shared by the whole process, which may run several members in succession. */
let collected: Promise<Registry> | undefined;

/** Renders prom-client's part of the page. */
export function addProcessMetrics(page: Exposition): () => Promise<string> {
  page.gauge('os_fd_used', 'Open file descriptors.', openDescriptors);
  page.gauge('os_fd_limit', 'Maximum number of open file descriptors.', () => limitOf('Max open files'));
  page.gauge('process_virtual_memory_max_bytes', 'Maximum virtual memory in bytes.', () =>
    limitOf('Max address space'),
  );
  page.counter(
    'quorate_event_loop_busy_seconds_total',
    'Time in which the main thread was not idle.',
    () => performance.eventLoopUtilization().active / 1000,
  );
  return async () => {
    collected ??= startCollecting();
    try {
      return await (await collected).metrics();
    } catch (error) {
      // If a sandbox denies one of prom-client's system calls, omit only this part of the page, and still serve the member's own
      // metrics.
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
      return '';
    }
  };
}

/** Runs on the first scrape, because loading prom-client would delay every start. */
async function startCollecting(): Promise<Registry> {
  const library = loadLibrary('prom-client') as typeof import('prom-client');
  await nextTurn();
  const register = new library.Registry();
  const { user, system } = process.cpuUsage();
  // prom-client's default is to sample the event loop every 10 ms, which would be most of an idle member's work.
  library.collectDefaultMetrics({ register, eventLoopMonitoringPrecision: LOOP_LOOK_MS });
  // prom-client counts CPU time only from now on, so add what the process has already used.
  for (const [name, micros] of Object.entries({ cpu_user: user, cpu_system: system, cpu: user + system }))
    (register.getSingleMetric(`process_${name}_seconds_total`) as Counter).inc(micros / 1e6);
  for (const statistic of ['min', 'max', 'mean', 'p50', 'p90', 'p99'])
    subtractInterval(register.getSingleMetric(`nodejs_eventloop_lag_${statistic}_seconds`) as Gauge);
  await nextTurn();
  return register;
}

/** Node.js records the time between two samples, of which only the excess over the interval is lag. */
function subtractInterval(gauge: Gauge): void {
  const set = gauge.set.bind(gauge);
  gauge.set = (_labels: unknown, seconds: number = 0): void => {
    // Without a sample, the mean is NaN and the minimum is 2^63 ns.
    set(seconds < process.uptime() ? Math.max(0, seconds - LOOP_LOOK_MS / 1000) : 0);
  };
}

/** Open descriptors of this process where the system lists them, else 0. */
function openDescriptors(): number {
  try {
    return readdirSync('/proc/self/fd').length;
  } catch {
    return 0;
  }
}

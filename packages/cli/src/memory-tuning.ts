// Keeps the resident memory of the `etcd` command close to what it uses. These measures affect the whole process, so an
// embedded member does not take them.
import { constants, type PerformanceEntry, PerformanceObserver, performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { releaseFreeMemory } from '@quorate/base';

/** The young generation is collected this often, */
const SCAVENGE_INTERVAL_MS = 200;
/** if it holds this much. */
const MIN_SCAVENGE_BYTES = 3 * 2 ** 20;

/** V8 frees buffers on another thread after a collection has ended. */
const RELEASE_DELAY_MS = 2000;
/** A main thread that is busier than this would soon need the memory again. Waiting for the WAL's sync counts as busy. */
const MAX_UTILIZATION_FOR_RELEASE = 0.5;
/** A member that stays busy releases memory after this many delays. */
const MAX_RELEASE_DELAYS = 5;

type Collection = PerformanceEntry & { readonly detail: { readonly kind: number } };

/**
 * V8 doubles the young generation whenever enough objects have survived in it, however long that took. Every write leaves
 * some, so at any rate it would fill its maximum of 64 MiB, and keep dead buffers for as much longer. If it is collected by
 * the clock, only the pages that one interval needs become resident.
 */
function scavengePeriodically(): void {
  // Only contexts that are created after `setV8Flags` have the function.
  const collect = runInNewContext('globalThis.gc') as ((options: { type: 'minor' }) => void) | undefined;
  if (collect === undefined) return;
  setInterval(() => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
    if ((young?.space_used_size ?? 0) >= MIN_SCAVENGE_BYTES) collect({ type: 'minor' });
  }, SCAVENGE_INTERVAL_MS).unref();
}

/**
 * Buffers come from the C allocator, which keeps their memory after V8 has freed them. V8 also collects when it has been idle
 * for some seconds, so this returns the memory of a burst.
 */
function releaseMemoryAfterFullCollections(): void {
  let isScheduled = false;
  const schedule = (delays: number): void => {
    const before = performance.eventLoopUtilization();
    isScheduled = true;
    setTimeout(() => {
      isScheduled = false;
      const isBusy = performance.eventLoopUtilization(before).utilization > MAX_UTILIZATION_FOR_RELEASE;
      if (isBusy && delays < MAX_RELEASE_DELAYS) schedule(delays + 1);
      else releaseFreeMemory();
    }, RELEASE_DELAY_MS).unref();
  };
  const isFull = (entry: PerformanceEntry): boolean =>
    (entry as Collection).detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
  new PerformanceObserver((list) => {
    if (!isScheduled && list.getEntries().some(isFull)) schedule(1);
  }).observe({ type: 'gc' });
  // Reading the WAL and building the index have left free memory too.
  schedule(1);
}

/** Call when the service has started. */
export function tuneMemory(): void {
  if ('bun' in process.versions || 'deno' in process.versions) return;
  scavengePeriodically();
  releaseMemoryAfterFullCollections();
}

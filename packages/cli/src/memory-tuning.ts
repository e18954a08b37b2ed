// Keeps the resident memory of the `etcd` command close to what it uses. These measures affect the whole process, so an
// embedded member does not take them.
import { constants, type PerformanceEntry, PerformanceObserver, performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { releaseFreeMemory } from '@quorate/base';

/** The flag was checked up to Node.js 26. V8 reports an unknown flag on standard error. */
const FIRST_UNCHECKED_V8 = 15;
/** Up to this size, the young generation grows as V8 sees fit. */
const SMALL_YOUNG_GENERATION_BYTES = 8 * 2 ** 20;
/** A larger one saves time only if its collections are closer together than this, */
const FREQUENT_SCAVENGES_MS = 100;
/** on average over this many. */
const SCAVENGES_AVERAGED = 8;

/** V8 frees buffers on another thread after a collection has ended. */
const RELEASE_DELAY_MS = 2000;
/** A main thread that is busier than this would soon need the memory again. */
const MAX_UTILIZATION_FOR_RELEASE = 0.5;

type Collection = PerformanceEntry & { readonly detail: { readonly kind: number } };

function youngGenerationBytes(): number {
  return getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0;
}

/**
 * V8 doubles the young generation whenever enough objects have survived in it, however long that took. Every write leaves
 * some, so at any rate it would reach its maximum of 64 MiB, and keep dead buffers for as much longer.
 * @returns the function to call after each scavenge
 */
function sizeYoungGenerationByLoad(): (startMs: number) => void {
  const recentStartsMs: number[] = [];
  let mayGrow = true;
  return (startMs) => {
    recentStartsMs.push(startMs);
    const earliestMs = recentStartsMs.length > SCAVENGES_AVERAGED ? recentStartsMs.shift() : undefined;
    const isFrequent =
      earliestMs !== undefined && startMs - earliestMs < SCAVENGES_AVERAGED * FREQUENT_SCAVENGES_MS;
    const shouldGrow = isFrequent || youngGenerationBytes() < SMALL_YOUNG_GENERATION_BYTES;
    if (shouldGrow !== mayGrow) setFlagsFromString(`--semi-space-growth-factor=${shouldGrow ? 2 : 1}`);
    mayGrow = shouldGrow;
  };
}

/**
 * Buffers come from the C allocator, which keeps their memory after V8 has freed them. V8 also collects when it has been idle
 * for some seconds, so this returns the memory of a burst.
 * @returns the function to call after each full collection
 */
function releaseMemoryWhenCalm(): () => void {
  let timer: NodeJS.Timeout | undefined;
  const schedule = (): void => {
    const before = performance.eventLoopUtilization();
    clearTimeout(timer);
    timer = setTimeout(() => {
      if (performance.eventLoopUtilization(before).utilization > MAX_UTILIZATION_FOR_RELEASE) schedule();
      else releaseFreeMemory();
    }, RELEASE_DELAY_MS).unref();
  };
  return schedule;
}

/** Call after start-up: a changed flag invalidates the code cache of Node.js's own modules. */
export function tuneMemory(): void {
  if ('bun' in process.versions || 'deno' in process.versions) return;
  const isChecked = Number.parseInt(process.versions.v8, 10) < FIRST_UNCHECKED_V8;
  const afterScavenge = isChecked ? sizeYoungGenerationByLoad() : undefined;
  const afterFullCollection = releaseMemoryWhenCalm();
  const collected = (entry: PerformanceEntry): void => {
    const {
      detail: { kind },
      startTime,
    } = entry as Collection;
    if (kind === constants.NODE_PERFORMANCE_GC_MINOR) afterScavenge?.(startTime);
    else if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) afterFullCollection();
  };
  new PerformanceObserver((list) => list.getEntries().forEach(collected)).observe({ type: 'gc' });
  // Reading the WAL and building the index have left free memory too.
  afterFullCollection();
}

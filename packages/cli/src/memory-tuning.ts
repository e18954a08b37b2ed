// Keeps the resident memory of the `etcd` command close to what it uses. These measures affect the whole process, so an
// embedded member does not take them.
import { constants, type PerformanceEntry, PerformanceObserver, performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { releaseFreeMemory } from '@quorate/base';

/** The flags were checked up to Node.js 26. V8 reports an unknown flag on standard error. */
const FIRST_UNCHECKED_V8 = 15;
/** Up to this size, the young generation grows as V8 sees fit. */
const SMALL_YOUNG_GENERATION_BYTES = 8 * 2 ** 20;
/** A larger one saves time only if its collections are closer together than this, */
const FREQUENT_SCAVENGES_MS = 100;
/** on average over this many. */
const SCAVENGES_AVERAGED = 8;

/** The old generation gets more room while full collections are closer together than this, */
const FREQUENT_FULL_COLLECTIONS_MS = 1000;
/** on average over this many, */
const FULL_COLLECTIONS_AVERAGED = 3;
/** and until two are this far apart. */
const RARE_FULL_COLLECTIONS_MS = 5000;
const SMALL_HEAP_BYTES = 128 * 2 ** 20;
const MAX_GROWTH_FACTOR = 4;
/** With a lower heap limit, as in a small container, memory matters more than collections. */
const MIN_HEAP_LIMIT_BYTES = 2 ** 30;

/** V8 frees buffers on another thread after a collection has ended. */
const RELEASE_DELAY_MS = 2000;
/** A main thread that is busier than this would soon need the memory again. */
const MAX_UTILIZATION_FOR_RELEASE = 0.5;

type Collection = PerformanceEntry & { readonly detail: { readonly kind: number } };

/** @returns a function that takes each collection's start, and gives the mean of the last `count` intervals */
function meanInterval(count: number): (startMs: number) => number {
  const startsMs = new Array<number>(count).fill(Number.NEGATIVE_INFINITY);
  return (startMs) => {
    startsMs.push(startMs);
    return (startMs - (startsMs.shift() as number)) / count;
  };
}

function youngGenerationBytes(): number {
  return getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0;
}

/**
 * V8 doubles the young generation whenever enough objects have survived in it, however long that took. Every write leaves
 * some, so at any rate it would reach its maximum of 64 MiB, and keep dead buffers for as much longer.
 * @returns the function to call after each scavenge
 */
function sizeYoungGenerationByLoad(): (startMs: number) => void {
  const intervalMs = meanInterval(SCAVENGES_AVERAGED);
  let mayGrow = true;
  return (startMs) => {
    const isFrequent = intervalMs(startMs) < FREQUENT_SCAVENGES_MS;
    // Node.js 26 reports a little less than a power of two.
    const shouldGrow = isFrequent || 2 * youngGenerationBytes() <= SMALL_YOUNG_GENERATION_BYTES;
    if (shouldGrow !== mayGrow) setFlagsFromString(`--semi-space-growth-factor=${shouldGrow ? 2 : 1}`);
    mayGrow = shouldGrow;
  };
}

/** Follows the size of the buffers. A large heap, such as a v2 tree, keeps V8's own policy, which is 0 here. */
function growthPercent(): number {
  const {
    used_heap_size: heapBytes,
    external_memory: bufferBytes,
    heap_size_limit: limitBytes,
  } = getHeapStatistics();
  if (heapBytes >= SMALL_HEAP_BYTES || limitBytes < MIN_HEAP_LIMIT_BYTES) return 0;
  return 100 * Math.min(MAX_GROWTH_FACTOR, Math.max(1, Math.floor(bufferBytes / heapBytes)));
}

/**
 * V8 counts new buffers against the growth that it allows the heap. The v3 store is outside the heap, so that allowance is
 * a few megabytes and large values cause constant full collections.
 * @returns the function to call after each full collection
 */
function sizeOldGenerationByLoad(): (startMs: number) => void {
  const intervalMs = meanInterval(FULL_COLLECTIONS_AVERAGED);
  const lastIntervalMs = meanInterval(1);
  let current = 0;
  return (startMs) => {
    const isFrequent = intervalMs(startMs) < FREQUENT_FULL_COLLECTIONS_MS;
    const isRare = lastIntervalMs(startMs) > RARE_FULL_COLLECTIONS_MS;
    const percent = isFrequent || (current > 0 && !isRare) ? growthPercent() : 0;
    if (percent !== current) setFlagsFromString(`--heap-growing-percent=${percent}`);
    current = percent;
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
  const afterFullCollection = isChecked ? sizeOldGenerationByLoad() : undefined;
  const releaseMemory = releaseMemoryWhenCalm();
  const collected = (entry: PerformanceEntry): void => {
    const {
      detail: { kind },
      startTime,
    } = entry as Collection;
    if (kind === constants.NODE_PERFORMANCE_GC_MINOR) afterScavenge?.(startTime);
    else if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) {
      afterFullCollection?.(startTime);
      releaseMemory();
    }
  };
  new PerformanceObserver((list) => list.getEntries().forEach(collected)).observe({ type: 'gc' });
  // Reading the WAL and building the index have left free memory too.
  releaseMemory();
}

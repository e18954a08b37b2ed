// Keeps the resident memory of the `etcd` command close to what it uses. These measures affect the whole process, so an
// embedded member does not take them.
import { constants, PerformanceObserver, performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { runInNewContext } from 'node:vm';
import {
  type AllocatorThresholds,
  releaseFreeMemory,
  setAllocatorThresholds,
} from '../native/unix-process.ts';

const MIB = 2 ** 20;

/** The interval between collections of the young generation. */
const SCAVENGE_INTERVAL_MS = 200;
/** A collection is skipped if the young generation holds less than this. */
const MIN_SCAVENGE_BYTES = 3 * MIB;

/**
 * Above this utilization of the main thread, the process counts as busy and keeps its free memory, which it would soon need
 * again. Even a saturated thread idles during some syncs.
 */
const BUSY_UTILIZATION = 0.75;
/**
 * A process also counts as busy above this many page faults between two checks. Large values cause faults while the main thread
 * is idle.
 */
const BUSY_PAGE_FAULTS = 8000;
const BUSY_ALLOCATOR: AllocatorThresholds = { trimBytes: 64 * MIB, mmapBytes: 32 * MIB };
const QUIET_ALLOCATOR: AllocatorThresholds = { trimBytes: MIB / 8, mmapBytes: 2 * MIB };
const RELEASE_CHECK_MS = 1000;
/** A member that is not busy releases free memory as soon as its buffers have shrunk by this much. */
const MIN_RELEASE_BYTES = MIB;
/** Even a busy member releases free memory after this many checks, because compilers and other threads free memory too. */
const MAX_CHECKS_PER_RELEASE = 10;

/** A full collection runs after startup if buffers then take at least this many bytes. An empty member has 23 MiB. */
const MIN_START_BUFFER_BYTES = 64 * MIB;
/** That collection is skipped for a larger heap, as with a large v2 store, because the pause could cost a leader its term. */
const MAX_START_HEAP_BYTES = 64 * MIB;

type Collector = (options?: { type: 'minor' }) => void;
let context: { readonly gc?: Collector } | undefined;

/** Undefined in an embedded member, unless its application has exposed the collector. */
export function loadCollector(): Collector | undefined {
  // Only contexts that are created after `setV8Flags` have the function.
  context ??= runInNewContext('({ gc: globalThis.gc })') as { gc?: Collector };
  return context.gc;
}

/** Sorting the index leaves 20 bytes of dead buffers for each key, and an idle member may never collect them. */
function collectAfterStart(): void {
  const { external_memory, used_heap_size } = getHeapStatistics();
  if (external_memory >= MIN_START_BUFFER_BYTES && used_heap_size <= MAX_START_HEAP_BYTES)
    loadCollector()?.();
}

/** @returns a function that tells whether a full collection has begun in the background, and not yet ended */
function watchMarking(): () => boolean {
  let isMarking = false;
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { kind } = (entry as unknown as { detail: { kind: number } }).detail;
      isMarking = kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL;
    }
  }).observe({ type: 'gc' });
  return () => isMarking;
}

/**
 * Collects the young generation on a timer. V8 doubles it whenever enough objects have survived, however long that took. Every
 * write leaves some survivors, so at any write rate it would grow to its maximum of 64 MiB, and keep dead buffers correspondingly
 * longer. With a timer, only the pages that one interval needs become resident.
 */
function scavengePeriodically(): void {
  const isMarking = watchMarking();
  setInterval(() => {
    // During incremental marking, a scavenge would make V8 finish the full collection in one pause.
    if (isMarking()) return;
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
    if ((young?.space_used_size ?? 0) >= MIN_SCAVENGE_BYTES) loadCollector()?.({ type: 'minor' });
  }, SCAVENGE_INTERVAL_MS).unref();
}

/** @returns 0 if a sandbox denies `getrusage` */
function pageFaults(): number {
  try {
    return process.resourceUsage().minorPageFault;
  } catch {
    return 0;
  }
}

/** @returns a function that tells whether the process has been busy since its previous call */
function watchLoad(): () => boolean {
  let loop = performance.eventLoopUtilization();
  let faults = pageFaults();
  return () => {
    const { utilization } = performance.eventLoopUtilization(loop);
    const newFaults = pageFaults() - faults;
    loop = performance.eventLoopUtilization();
    faults += newFaults;
    return utilization > BUSY_UTILIZATION || newFaults > BUSY_PAGE_FAULTS;
  };
}

/** Buffers come from the C allocator, which keeps their memory after V8 has freed them. */
function releaseMemoryPeriodically(): void {
  const hasBeenBusy = watchLoad();
  let checksSinceRelease = 0;
  // The most memory in use since the last release. It starts at infinity to force a first release, because reading the WAL and
  // building the index have left free memory too.
  let peakBytes = Number.POSITIVE_INFINITY;
  setInterval(() => {
    const isBusy = hasBeenBusy();
    setAllocatorThresholds(isBusy ? BUSY_ALLOCATOR : QUIET_ALLOCATOR);
    const usedBytes = getHeapStatistics().external_memory;
    peakBytes = Math.max(peakBytes, usedBytes);
    checksSinceRelease++;
    const hasShrunk = peakBytes - usedBytes >= MIN_RELEASE_BYTES;
    if ((isBusy || !hasShrunk) && checksSinceRelease < MAX_CHECKS_PER_RELEASE) return;
    releaseFreeMemory();
    peakBytes = usedBytes;
    checksSinceRelease = 0;
  }, RELEASE_CHECK_MS).unref();
}

/** Call when the service has started. */
export function tuneMemory(): void {
  if ('bun' in process.versions || 'deno' in process.versions) return;
  collectAfterStart();
  scavengePeriodically();
  releaseMemoryPeriodically();
}

// V8's flags for the `etcd` command. They affect the whole process, so an embedded member does not set them.
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

/**
 * The major version of V8 that is tuned. Compilers, heuristics and flags differ between versions, and V8 reports an unknown
 * flag on standard error.
 */
const V8_OF_NODE_26 = 14;

/** Calls before Maglev compiles a function, and calls after its type feedback last changed. The defaults are 400 and 500. */
const CALLS_BEFORE_MAGLEV = 100;

/**
 * How far the heap and its buffers may grow between full collections. V8's own choice swings with the load: too high after a
 * burst, which keeps dead buffers resident, and too low under large values, which then cause constant collections.
 */
const HEAP_AND_BUFFER_GROWTH_PERCENT = 45;
/** With a lower heap limit, as in a small container, the collector keeps its defaults. */
const MIN_HEAP_LIMIT_BYTES = 2 ** 30;

/** V8 weighs a call by the share of the function that it ran, so code with many rare branches waits far longer than these counts. */
const COMPILER_FLAGS = [
  `--invocation-count-for-maglev=${CALLS_BEFORE_MAGLEV}`,
  `--minimum-invocations-after-ic-update=${CALLS_BEFORE_MAGLEV}`,
];

/**
 * By default, V8 counts new buffers against the growth that it allows the heap. The v3 store is outside the heap, so that
 * allowance is a few megabytes, and large values cause constant full collections.
 */
function collectorFlags(): string[] {
  if (getHeapStatistics().heap_size_limit < MIN_HEAP_LIMIT_BYTES) return [];
  return [
    // The allowance then follows the size of the live buffers, so a light load also leaves fewer dead ones.
    '--external-memory-accounted-in-global-limit',
    `--heap-growing-percent=${HEAP_AND_BUFFER_GROWTH_PERCENT}`,
    // Free pages of the heap stay resident for this many seconds, in place of 8.
    '--memory-pool-timeout=1',
  ];
}

/**
 * Call once, before any data is opened or any worker thread starts: Node.js warns that changing a flag can crash a running
 * program. Load modules first, because a changed flag invalidates the code cache of Node.js's built-in modules.
 */
export function setV8Flags(): void {
  if ('bun' in process.versions || 'deno' in process.versions) return;
  const isTuned = Number.parseInt(process.versions.v8, 10) === V8_OF_NODE_26;
  const tuning = isTuned ? [...COMPILER_FLAGS, ...collectorFlags()] : [];
  for (const flag of ['--expose-gc', ...tuning]) setFlagsFromString(flag);
}

// V8 settings for the `etcd` command. They affect the whole process, so an embedded member does not set them.
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

/** The settings were measured on Node.js 20. Later versions have other compilers and heuristics. */
const FIRST_UNTUNED_V8 = 12;
/** Bytecode that a function runs before V8 considers optimizing it. The default is 132 KiB. */
const INTERRUPT_BUDGET_BYTES = 20_000;
/** CPU time in which V8 has optimized the code that runs for every request. */
const FIRST_WAVE_CPU_MICROSECONDS = 2_000_000;
const CPU_CHECK_MS = 250;
/** Bytecode inlined into one function. With the default of 920, compiling takes a third of a new member's CPU time. */
const INLINING_BUDGET_BYTES = 200;

const SMALL_HEAP_BYTES = 128 * 2 ** 20;
const MAX_GROWTH_FACTOR = 4;
/** With a lower heap limit, as in a small container, memory matters more than collections. */
const MIN_HEAP_LIMIT_BYTES = 2 ** 30;
const HEAP_CHECK_MS = 1000;

/**
 * V8 counts new buffers against the growth that it allows the heap. The v3 store is outside the heap, so that allowance is
 * a few megabytes and large values cause constant full collections. The allowance therefore follows the size of the
 * buffers. A large heap, such as a v2 tree, keeps V8's own policy, which is 0 here.
 */
function growthPercent(): number {
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  if (heapBytes >= SMALL_HEAP_BYTES) return 0;
  return 100 * Math.min(MAX_GROWTH_FACTOR, Math.max(1, Math.floor(bufferBytes / heapBytes)));
}

function adaptHeapGrowth(): void {
  let current = 0;
  setInterval(() => {
    const percent = growthPercent();
    if (percent !== current) setFlagsFromString(`--heap-growing-percent=${percent}`);
    current = percent;
  }, HEAP_CHECK_MS).unref();
}

/**
 * With the default budget, code that runs once per batch stays unoptimized for long. With a low one from the start, the
 * compiler's threads take on everything at once and delay the first requests. So the hottest code goes first.
 */
function optimizeInTwoWaves(): void {
  const atStart = process.cpuUsage();
  const timer = setInterval(() => {
    if (process.cpuUsage(atStart).user < FIRST_WAVE_CPU_MICROSECONDS) return;
    setFlagsFromString(`--interrupt-budget=${INTERRUPT_BUDGET_BYTES}`);
    clearInterval(timer);
  }, CPU_CHECK_MS).unref();
}

/** Call after start-up: a changed flag invalidates the code cache of Node.js's own modules. */
export function tuneV8(): void {
  if (Number.parseInt(process.versions.v8, 10) >= FIRST_UNTUNED_V8) return;
  optimizeInTwoWaves();
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${INLINING_BUDGET_BYTES}`);
  if (getHeapStatistics().heap_size_limit >= MIN_HEAP_LIMIT_BYTES) adaptHeapGrowth();
}

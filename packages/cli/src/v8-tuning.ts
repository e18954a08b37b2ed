// Settings of V8's compilers for the `etcd` command. They affect the whole process, so an embedded member does not set them.
import { setFlagsFromString } from 'node:v8';

/** Each version has other compilers, heuristics and flags, so only those that were measured are tuned. */
const V8_OF_NODE_20 = 11;
const V8_OF_NODE_26 = 14;

/** Bytecode that a function runs before V8 considers optimizing it. The default is 132 KiB. */
const INTERRUPT_BUDGET_BYTES = 20_000;
/** CPU time in which V8 has optimized the code that runs for every request. */
const FIRST_WAVE_CPU_MICROSECONDS = 2_000_000;
const CPU_CHECK_MS = 250;
/** Bytecode inlined into one function. With the default of 920, compiling takes a third of a new member's CPU time. */
const INLINING_BUDGET_BYTES = 200;

/** Calls before Maglev compiles a function, and calls after its type feedback last changed. The defaults are 400 and 500. */
const CALLS_BEFORE_MAGLEV = 100;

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
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${INLINING_BUDGET_BYTES}`);
}

/** V8 weighs a call by the share of the function that it ran, so code with many rare branches waits far longer than these counts. */
function compileSooner(): void {
  setFlagsFromString(`--invocation-count-for-maglev=${CALLS_BEFORE_MAGLEV}`);
  setFlagsFromString(`--minimum-invocations-after-ic-update=${CALLS_BEFORE_MAGLEV}`);
}

/** Call after start-up: a changed flag invalidates the code cache of Node.js's own modules. */
export function tuneV8(): void {
  if ('bun' in process.versions || 'deno' in process.versions) return;
  const version = Number.parseInt(process.versions.v8, 10);
  if (version === V8_OF_NODE_20) optimizeInTwoWaves();
  else if (version === V8_OF_NODE_26) compileSooner();
}

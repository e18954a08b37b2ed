// V8's profilers for the member's thread. The inspector session is in-process, and opens no port.
import type { Session } from 'node:inspector/promises';
import { getHeapStatistics } from 'node:v8';

/** Both intervals are those of Go. */
const CPU_INTERVAL_MS = 10;
const HEAP_INTERVAL_BYTES = 512 * 1024;
/** CPU time per MiB of heap. Heaps of 150 and 400 MiB of small objects took up to 4.4 ms per MiB. */
const PAUSE_MS_PER_MIB = 5;
/** How long `measureSlowdown` spins. It is the default period of a cgroup's CPU quota. */
const SLOWDOWN_PROBE_MS = 100;

export interface Profiler {
  /** Set by the request that is being served. */
  isBusy: boolean;
  /**
   * How long a profile would block the thread. V8 walks the heap to start a CPU profile, and runs a garbage collection for a heap
   * profile.
   */
  expectedPauseMs(): number;
  /** Samples until `wait` settles. @returns a gzipped pprof message, as `heap` does */
  cpu(wait: () => Promise<void>): Promise<Buffer>;
  /** What was allocated since the profiler was opened, and is still in use. */
  heap(): Promise<Buffer>;
}

/** By what factor a busy host or a CPU quota stretches the thread's work now. */
function measureSlowdown(): number {
  const [startedMs, before] = [performance.now(), process.cpuUsage()];
  while (performance.now() - startedMs < SLOWDOWN_PROBE_MS);
  const { user, system } = process.cpuUsage(before);
  return Math.max(1, (performance.now() - startedMs) / Math.max(1, (user + system) / 1000));
}

class InspectorProfiler implements Profiler {
  isBusy = false;
  readonly #session: Session;
  readonly #encoders: typeof import('./encode.ts');

  constructor(session: Session, encoders: typeof import('./encode.ts')) {
    this.#session = session;
    this.#encoders = encoders;
  }

  expectedPauseMs(): number {
    return Math.ceil((getHeapStatistics().used_heap_size / 2 ** 20) * PAUSE_MS_PER_MIB * measureSlowdown());
  }

  async cpu(wait: () => Promise<void>): Promise<Buffer> {
    const session = this.#session;
    await session.post('Profiler.enable');
    try {
      await session.post('Profiler.setSamplingInterval', { interval: CPU_INTERVAL_MS * 1000 });
      await session.post('Profiler.start');
      await wait();
      const { profile } = await session.post('Profiler.stop');
      return await this.#encoders.encodeCpuProfile(profile, CPU_INTERVAL_MS);
    } finally {
      await session.post('Profiler.disable');
    }
  }

  async heap(): Promise<Buffer> {
    const { profile } = await this.#session.post('HeapProfiler.getSamplingProfile');
    return this.#encoders.encodeHeapProfile(profile, HEAP_INTERVAL_BYTES);
  }

  close(): void {
    this.#session.disconnect();
  }
}

async function connect(): Promise<InspectorProfiler> {
  // Not an import, which a bundler could hoist: the module throws in a Node.js that was built without it.
  const session = new (process.getBuiltinModule('node:inspector/promises').Session)();
  const { encodeCpuProfile, encodeHeapProfile } = await import('./encode.ts');
  session.connect();
  await session.post('HeapProfiler.startSampling', { samplingInterval: HEAP_INTERVAL_BYTES });
  return new InspectorProfiler(session, { encodeCpuProfile, encodeHeapProfile });
}

/** A thread has one heap sampler, so the members that are embedded in it share one profiler. */
let shared: Promise<InspectorProfiler> | undefined;
let users = 0;

/** Starts to sample allocations. @throws Error (rejects) if the runtime has no inspector */
export async function openProfiler(): Promise<{ readonly profiler: Profiler; close(): void }> {
  shared ??= connect();
  users++;
  const profiler = await shared;
  let isOpen = true;
  const close = (): void => {
    if (!isOpen) return;
    isOpen = false;
    if (--users > 0) return;
    shared = undefined;
    profiler.close();
  };
  return { profiler, close };
}

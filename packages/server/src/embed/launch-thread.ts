// Starts the server of an embedded member in a worker thread.
import { addAbortListener, FatalError, removeAbortListener } from '@quorate/base';
import { addAdvice, ManagedWorker, skippedPreloads, workerUrl } from '@quorate/host';
import type { LaunchedServer, LaunchOptions } from './launch.ts';
import { PAIR_STATES, type ThreadData, type ThreadMessage, unpackError } from './thread-messages.ts';

export async function launchThread({
  config,
  logger,
  onFatal,
  signal,
}: LaunchOptions): Promise<LaunchedServer> {
  signal?.throwIfAborted();
  const leadership = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const pairState = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const workerData: ThreadData = { config, hasLogger: logger !== undefined, leadership, pairState };
  const worker = new ManagedWorker(workerUrl('member-worker', import.meta.url), {
    workerData,
    name: 'member',
  });
  const skipped = skippedPreloads();
  const requestStop = (): void => worker.postMessage('stop');

  let hasEnded = false;
  let failure: Error | undefined;
  const exited = new Promise<false>((resolve) => worker.once('exit', () => resolve(false)));
  const started = new Promise<true>((resolve) => {
    worker.on('message', (message: ThreadMessage) => {
      if (message.kind === 'log') logger?.[message.level](message.message, message.fields);
      else if (message.kind === 'started') resolve(true);
      else if (message.kind === 'fatal') onFatal(unpackError(message.error));
      else {
        hasEnded = true;
        failure = message.error && unpackError(message.error);
        void worker.terminate();
      }
    });
  });
  worker.on('error', (cause) => {
    failure ??= new FatalError(`the member's thread crashed: ${String(cause)}`, { cause });
  });
  const crash = (): Error => failure ?? new FatalError("the member's thread exited unexpectedly");

  addAbortListener(signal, requestStop);
  const hasStarted = await Promise.race([started, exited]);
  removeAbortListener(signal, requestStop);
  if (signal?.aborted === true) {
    await exited;
    throw signal.reason;
  }
  if (!hasStarted) throw namePreloadsIn(crash(), skipped);
  void exited.then(() => hasEnded || onFatal(crash()));
  return {
    isLeader: () => Atomics.load(leadership, 0) === 1,
    pairState: () => PAIR_STATES[Atomics.load(pairState, 0)],
    async stop() {
      requestStop();
      await exited;
      if (hasEnded && failure !== undefined) throw failure;
    },
  };
}

/** Adds advice about skipped preloads to any failure, because nothing shows whether one, such as a DNS resolver, was needed. */
function namePreloadsIn(error: Error, skipped: readonly string[]): Error {
  if (skipped.length === 0) return error;
  return addAdvice(
    error,
    `the member's thread has skipped ${skipped.join(' and ')}; if the member needs a preload, remove the option "thread"`,
  );
}

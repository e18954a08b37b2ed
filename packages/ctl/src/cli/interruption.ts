/**
 * Handles SIGINT and SIGTERM for commands that must release a resource before they exit. Such a command starts listening before
 * it acquires the resource. Until then, and in all other commands, a signal terminates the process as usual.
 */
import { ExitCode, ExitError } from './exit.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

let controller: AbortController | undefined;

/** Fires at the first SIGINT or SIGTERM since the first call of this function. */
export function interruption(): AbortSignal {
  if (controller === undefined) {
    const created = new AbortController();
    controller = created;
    for (const signal of SIGNALS) {
      process.once(signal, () => created.abort(new ExitError(ExitCode.Error, 'context canceled')));
    }
  }
  return controller.signal;
}

/** Resolves at the signal after the first, which would otherwise terminate the process. */
export async function secondInterruption(): Promise<void> {
  await fired(interruption());
  await new Promise((resolve) => {
    for (const signal of SIGNALS) process.once(signal, resolve);
  });
}

/** Resolves when the signal fires. */
export function fired(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

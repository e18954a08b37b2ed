// Reaches the real process from inside a sandbox of a test runner.
import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { runInThisContext } from 'node:vm';

/** Jest gives each test file a copy of `process`, which never emits `exit`. */
export function hostProcess(): NodeJS.Process {
  return runInThisContext('process') as NodeJS.Process;
}

/** Runs `action` with process warnings suppressed. It is for experimental APIs, whose warnings users cannot act on. */
export function withoutWarnings<T>(action: () => T): T {
  const host = hostProcess();
  const { emitWarning } = host;
  host.emitWarning = () => {};
  try {
    return action();
  } finally {
    host.emitWarning = emitWarning;
  }
}

/**
 * Starts a detached program with an empty environment and a pipe for its standard input. A test's mock of `node:child_process`, or
 * its spy on `spawn`, does not see the call.
 */
export function spawnUnmocked(file: string, args: readonly string[]): ChildProcess {
  const real = hostProcess().getBuiltinModule('node:child_process');
  const options: SpawnOptions = { stdio: ['pipe', 'ignore', 'ignore'], detached: true, windowsHide: true };
  if ('bun' in process.versions || 'deno' in process.versions)
    return real.spawn(file, args, { ...options, env: {} });
  const child = new real.ChildProcess() as ChildProcess & { spawn(options: object): void };
  child.spawn({ ...options, file, args: [file, ...args], envPairs: [] });
  return child;
}

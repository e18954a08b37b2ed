// Node.js cannot start a worker thread in a working directory that has been deleted, as an installer's unpacked folder often is.
import { isMainThread } from 'node:worker_threads';
import { realPath } from '../disk/real-path.ts';

/** The working directory to use in place of a deleted one. Nobody can create a file there, so relative paths still fail. */
const UNWRITABLE_DIRECTORY = '/sys';

/**
 * A new thread dies if its first `process.cwd()` fails. Preloading any module makes that call earlier, where Node.js ignores the
 * error and caches an empty path.
 */
const EARLY_CWD_FLAG = '--require=node:process';

let mayLeave = false;

/**
 * Allows the process to leave a deleted working directory. Only a command may call this, because it owns its process. If a
 * setting has a path with `..`, the process stays, because such a path still works in a deleted directory.
 * @param settings contains every path that the command uses
 */
export function tolerateDeletedDirectory(settings: string): void {
  mayLeave = !/(?<![\w.])\.\.(?![\w.])/.test(settings);
  leaveDeletedDirectory();
}

/** Call it before starting a worker thread. */
export function leaveDeletedDirectory(): void {
  if (!mayLeave || !isDeleted()) return;
  try {
    process.chdir(UNWRITABLE_DIRECTORY);
  } catch {
    // The worker reports the deleted directory.
  }
}

/** The `execArgv` with which a worker thread survives a deletion between `leaveDeletedDirectory` and its start. */
export function deletedDirectoryFlags(): string[] {
  if ('bun' in process.versions || 'deno' in process.versions) return [];
  return (isMainThread ? mayLeave : process.execArgv.includes(EARLY_CWD_FLAG)) ? [EARLY_CWD_FLAG] : [];
}

function isDeleted(): boolean {
  try {
    // Ask the kernel, because `process.cwd()` is cached.
    realPath('.');
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
}

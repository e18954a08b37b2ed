import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';

const WORKING_DIRECTORY = '/proc/self/cwd';

/**
 * The absolute path without symbolic links. A relative path starts at the real working directory, not at `process.cwd()`, which may be
 * mocked, or cached from before a rename.
 * @throws the system's error
 */
export function realPath(path: string): string {
  if (typeof realpathSync.native === 'function') return realpathSync.native(path);
  // A tracing agent has wrapped the function, and dropped its properties.
  return realpathSync(existsSync(WORKING_DIRECTORY) ? resolve(realpathSync(WORKING_DIRECTORY), path) : path);
}

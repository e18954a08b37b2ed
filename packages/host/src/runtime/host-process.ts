// Reaches the real process from inside a sandbox of a test runner.
import { runInThisContext } from 'node:vm';

/** Jest gives each test file a copy of `process`, which never emits `exit`. */
export function hostProcess(): NodeJS.Process {
  return runInThisContext('process') as NodeJS.Process;
}

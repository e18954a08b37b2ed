import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const untilExit: string[] = [];

/** Returns false if Windows refuses, because a file is still open. A test's later hooks may close it. */
function remove(path: string): boolean {
  try {
    rmSync(path, { recursive: true, force: true });
    return true;
  } catch (error) {
    if (process.platform === 'win32') return false;
    throw error;
  }
}

function removeAtExit(path: string): void {
  if (untilExit.push(path) === 1) process.on('exit', () => untilExit.forEach(remove));
}

/**
 * Makes an empty temporary directory.
 * @param scope a test's context, or `{ after }` for a whole file. Without one, the directory lasts until the process exits.
 */
export function testDirectory(scope?: { after(hook: () => void): void }): string {
  const path = mkdtempSync(join(tmpdir(), 'quorate-test-'));
  if (scope !== undefined) scope.after(() => remove(path) || removeAtExit(path));
  else removeAtExit(path);
  return path;
}

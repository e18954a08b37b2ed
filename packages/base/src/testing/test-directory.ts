import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const untilExit: string[] = [];

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });

/**
 * Makes an empty temporary directory.
 * @param scope a test's context, or `{ after }` for a whole file. Without one, the directory lasts until the process exits.
 */
export function testDirectory(scope?: { after(hook: () => void): void }): string {
  const path = mkdtempSync(join(tmpdir(), 'quorate-test-'));
  if (scope !== undefined) scope.after(() => remove(path));
  else if (untilExit.push(path) === 1) process.on('exit', () => untilExit.forEach(remove));
  return path;
}

// Creates temporary directories, with fallbacks because a container with a read-only root may have no /tmp.
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FatalError } from '@quorate/base';

/** Creates a private directory in the temporary directory, or else in the first fallback that allows it. @throws FatalError */
export function makeScratchDirectory(prefix: string, fallbacks: readonly string[]): string {
  const failures: string[] = [];
  for (const parent of [tmpdir(), ...fallbacks]) {
    try {
      return mkdtempSync(join(parent, prefix));
    } catch (error) {
      failures.push(`${parent} (${(error as NodeJS.ErrnoException).code})`);
    }
  }
  throw new FatalError(
    `cannot create a temporary directory in ${failures.join(', ')}; set TMPDIR to a writable directory`,
  );
}

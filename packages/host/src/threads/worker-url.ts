// Finds the entry file of a worker thread.
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { singleFile } from '../runtime/single-file.ts';
import { leaveDeletedDirectory } from './working-directory.ts';

/** The file is beside the module at `base`, or one level up if that is a CommonJS chunk. */
export function workerUrl(name: string, base: string): URL {
  leaveDeletedDirectory();
  const embedded = singleFile()?.workerUrl(name);
  if (embedded !== undefined) return embedded;
  const beside = new URL(`./${name}.js`, base);
  return existsSync(fileURLToPath(beside)) ? beside : new URL(`../${name}.js`, base);
}

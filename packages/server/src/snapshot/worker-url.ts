// Where the entry file of a worker thread lies.
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** Beside the module `base` in a plain build; beside the commands, one level up, when bundled into chunks. */
export function workerUrl(name: string, base = import.meta.url): URL {
  const beside = new URL(`./${name}.js`, base);
  return existsSync(fileURLToPath(beside)) ? beside : new URL(`../${name}.js`, base);
}

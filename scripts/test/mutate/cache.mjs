// Keeps each result as soon as it is known, so that an interrupted run continues where it stopped.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../setup.mjs';
import { digest } from './candidates.mjs';

const CACHE = join(root, '.cache', 'mutate');
const results = new Map();

/**
 * Runs `compute` once for each key. A result of undefined is not kept for later runs.
 * @type {<T>(key: string, compute: () => Promise<T>, options?: { refresh?: boolean }) => Promise<T>}
 */
export function cached(key, compute, { refresh = false } = {}) {
  const path = join(CACHE, `${digest(key)}.json`);
  const load = async () => {
    if (!refresh && existsSync(path)) return JSON.parse(readFileSync(path, 'utf8'));
    const result = await compute();
    if (result === undefined) return result;
    mkdirSync(CACHE, { recursive: true });
    writeFileSync(`${path}.${process.pid}`, JSON.stringify(result));
    renameSync(`${path}.${process.pid}`, path);
    return result;
  };
  if (!results.has(key)) results.set(key, load());
  return results.get(key);
}

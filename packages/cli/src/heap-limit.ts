// The v2 tree lives on the JavaScript heap, which Node.js limits to 4 GiB however large the machine is. V8 takes its limit only
// at startup. So if a member's data may need a larger heap, the process re-executes itself with a heap limit of half the memory.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import { memoryLimitBytes, restartProcess } from '@quorate/host';
import type { Logger } from '@quorate/server';
import type { ServerConfig } from '@quorate/server/internal';

/**
 * Heap bytes per stored byte: a v2 tree of short keys takes twice the size of its snapshot, and the collector needs as much
 * again.
 */
const HEAP_PER_STORED_BYTE = 4;
const MIB = 2 ** 20;

/** The sizes of the matching files, sorted by name, which puts the oldest first. */
function fileSizes(directory: string, extension: string): number[] {
  try {
    const names = readdirSync(directory).filter((name) => name.endsWith(extension));
    return names.sort().map((name) => statSync(join(directory, name)).size);
  } catch {
    // Member startup creates the directory, or reports why it cannot be read.
    return [];
  }
}

/** The files that the v2 tree is rebuilt from. */
function storedBytes({ dataDir, walDir }: ServerConfig): number {
  const snapshotBytes = fileSizes(join(dataDir, 'member', 'snap'), '.snap').at(-1) ?? 0;
  const segments = fileSizes(walDir || join(dataDir, 'member', 'wal'), '.wal');
  return segments.reduce((sum, bytes) => sum + bytes, snapshotBytes);
}

/** Whether the process uses a descriptor from its parent, which a restart would lose. */
function usesInheritedFiles(): boolean {
  const settings = [...process.argv, process.env['ETCD_CONFIG_FILE']].join(' ');
  return process.channel !== undefined || /\/dev\/(fd|stdin)\b|\/proc\/self\/fd/.test(settings);
}

/**
 * Restarts the process with a larger heap if needed, and then does not return. If it cannot restart, it logs a warning. A limit
 * that the user set is never changed. Call it while no member is running.
 */
export function raiseHeapLimitIfNeeded(config: ServerConfig, logger: Logger): void {
  if (/--max[-_]old[-_]space[-_]size/.test([process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')))
    return;
  const limitBytes = getHeapStatistics().heap_size_limit;
  const wantedBytes = memoryLimitBytes() / 2;
  if (wantedBytes <= limitBytes || storedBytes(config) * HEAP_PER_STORED_BYTE <= limitBytes) return;
  const flag = `--max-old-space-size=${Math.floor(wantedBytes / MIB)}`;
  try {
    if (process.platform !== 'win32' && !usesInheritedFiles()) {
      logger.info('restarting with a larger heap', { flag });
      restartProcess([flag]);
    }
  } catch (error) {
    logger.warn('failed to restart with a larger heap', { error: (error as Error).message });
  }
  logger.warn(`a large v2 store may not fit the heap; set NODE_OPTIONS=${flag}`);
}

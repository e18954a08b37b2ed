/** The directories that `snapshot restore` fills. Any that exist may be mount points or symbolic links, and are kept. */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { makeDirectoryDurable } from '@quorate/base';
import { nodeDisk, rmSync } from '@quorate/host';
import { RECORD_FILES } from '@quorate/storage';
import type { Observer } from '../observer.ts';
import { keepOwnership } from '../ownership.ts';
import { RecoveryError } from '../recovery-error.ts';

export interface RestoreTarget {
  readonly dataDir: string;
  readonly snapDir: string;
  readonly walDir: string;
}

/** @param givenWalDir empty for the default @throws RecoveryError unless the directories are missing or hold no data */
export function findRestoreTarget(dataDir: string, givenWalDir: string): RestoreTarget {
  const snapDir = join(dataDir, 'member', 'snap');
  const walDir = givenWalDir || join(dataDir, 'member', 'wal');
  if (!holdsOnlyPathsTo(dataDir, [snapDir, walDir])) {
    throw new RecoveryError(`data-dir ${JSON.stringify(dataDir)} not empty or could not be read`);
  }
  if (!holdsOnlyPathsTo(walDir, [snapDir])) {
    throw new RecoveryError(`wal-dir ${JSON.stringify(walDir)} exists and is not empty`);
  }
  return { dataDir, snapDir, walDir };
}

/**
 * Runs `fill` under the data directory's lock. After a failure it removes the new files, because a partial restore would look
 * like a complete member.
 */
export async function fillRestoreTarget(
  { dataDir, snapDir, walDir }: RestoreTarget,
  observer: Observer,
  fill: () => Promise<void>,
): Promise<void> {
  const handOver = keepOwnership(dataDir, walDir, observer);
  const missing = [snapDir, dirname(snapDir)].filter((directory) => !existsSync(directory));
  makeDirectoryDurable(nodeDisk, snapDir);
  const lock = nodeDisk.lockDirectory(snapDir);
  try {
    await fill();
  } catch (error) {
    // On Windows the lock is an open file, which cannot be removed.
    if (process.platform === 'win32') lock.release();
    const made = [
      ...contentsOf(walDir).filter((path) => /\.(wal|tmp)$/.test(path)),
      ...contentsOf(snapDir).filter((path) => !leadsTo(path, walDir)),
      ...RECORD_FILES.map((name) => join(dirname(snapDir), name)),
      ...missing,
    ];
    for (const path of made) rmSync(path, { recursive: true, force: true });
    throw error;
  } finally {
    lock.release();
    handOver();
  }
}

/** Whether a directory is empty except for directories on the way to `targets`. */
function holdsOnlyPathsTo(directory: string, targets: readonly string[]): boolean {
  return contentsOf(directory).every(
    (path) =>
      targets.some((target) => leadsTo(path, target)) &&
      statSync(path).isDirectory() &&
      holdsOnlyPathsTo(path, targets),
  );
}

function leadsTo(path: string, target: string): boolean {
  return (resolve(target) + sep).startsWith(path + sep);
}

/** The absolute paths in a directory. A freshly formatted disk counts as empty. */
function contentsOf(directory: string): string[] {
  const names = existsSync(directory) ? readdirSync(directory) : [];
  return names.filter((name) => name !== 'lost+found').map((name) => resolve(directory, name));
}

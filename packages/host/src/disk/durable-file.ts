// Durable file replacement: write under a temporary name, fsync, rename, then fsync the directory. After a crash, the
// final name holds either its old contents or all of the new ones.
//
// The simulator can run the functions that take a `Disk`. The others use the real file system.

import { fdatasync, fsync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { promisify } from 'node:util';
import {
  type Disk,
  type DiskCallback,
  DiskError,
  isDirectorySyncUnsupported,
  parentPath,
} from '@quorate/base';
import { rename, rm } from './busy-retry.ts';
import { nodeDisk } from './disk-node.ts';

export interface DurableRenameOptions {
  /** Succeed even if the directory cannot be synced, as on some network file systems. Never for a member's data. */
  readonly allowUnsyncedDirectory?: boolean;
}

export interface DurableWriteOptions extends DurableRenameOptions {
  /** Must be in the same directory as the final name. Default: that name plus `.tmp`. */
  readonly temporary?: string;
}

export interface AsyncDurableWriteOptions extends DurableWriteOptions {
  /** Fail if the temporary file exists, instead of overwriting it. */
  readonly exclusive?: boolean;
  /** Checks the synced temporary file. If it rejects, the final name is left unchanged. */
  readonly verify?: (temporary: string) => Promise<void>;
}

/** Syncs a file that was written by other means. It is opened for writing, which Windows requires. @throws DiskError */
export function syncFile(disk: Disk, path: string): void {
  const file = disk.open(path, 'update');
  try {
    file.dataSync();
  } finally {
    file.close();
  }
}

/** `syncFile` off the event loop. */
export async function syncFileAsync(path: string): Promise<void> {
  const file = await open(path, 'r+');
  try {
    await syncHandle(file);
  } finally {
    await file.close();
  }
}

/** Makes the names in a directory durable, off the event loop. @throws DiskError (rejects) */
export function syncDirectoryAsync(disk: Disk, path: string): Promise<void> {
  return completion((done) => disk.syncDirectoryAsync(path, done));
}

/** Renames an already synced file or directory, and syncs its new parent. @throws DiskError */
export function renameDurably(
  disk: Disk,
  from: string,
  to: string,
  options: DurableRenameOptions = {},
): void {
  disk.rename(from, to);
  try {
    disk.syncDirectory(parentPath(to));
  } catch (error) {
    if (!isAllowed(error, options)) throw error;
  }
}

/** `renameDurably` off the event loop. */
export async function renameDurablyAsync(
  from: string,
  to: string,
  options: DurableRenameOptions = {},
): Promise<void> {
  await rename(from, to);
  try {
    await syncDirectoryAsync(nodeDisk, parentPath(to));
  } catch (error) {
    if (!isAllowed(error, options)) throw error;
  }
}

/** Replaces `path` with the chunks, in mode 0600. A failure removes the temporary file. @throws DiskError */
export function writeFileDurably(
  disk: Disk,
  path: string,
  chunks: Iterable<Uint8Array>,
  options: DurableWriteOptions = {},
): void {
  const { temporary = `${path}.tmp` } = options;
  const file = disk.open(temporary, 'replace');
  try {
    try {
      let position = 0;
      for (const chunk of chunks) {
        file.write(chunk, 0, chunk.length, position);
        position += chunk.length;
      }
      file.dataSync();
    } finally {
      file.close();
    }
    renameDurably(disk, temporary, path, options);
  } catch (error) {
    removeIfPossible(disk, temporary);
    throw error;
  }
}

/** `writeFileDurably` off the event loop. `write` fills the temporary file and leaves it open. */
export async function writeFileDurablyAsync(
  path: string,
  write: (file: FileHandle) => Promise<void>,
  options: AsyncDurableWriteOptions = {},
): Promise<void> {
  const { temporary = `${path}.tmp` } = options;
  const file = await open(temporary, options.exclusive === true ? 'wx' : 'w', 0o600);
  try {
    try {
      await write(file);
      await syncHandle(file);
    } finally {
      await file.close();
    }
    await options.verify?.(temporary);
    await renameDurablyAsync(temporary, path, options);
  } catch (error) {
    // The first error is the one to report.
    await rm(temporary, { force: true }).catch(() => {});
    throw error;
  }
}

/** Removes a file and syncs its directory, off the event loop. @throws DiskError (rejects) */
export async function removeDurablyAsync(disk: Disk, path: string): Promise<void> {
  await completion((done) => disk.removeAsync(path, done));
  await syncDirectoryAsync(disk, parentPath(path));
}

function completion(start: (done: DiskCallback) => void): Promise<void> {
  return new Promise((resolve, reject) =>
    start((error) => (error === undefined ? resolve() : reject(error))),
  );
}

function isAllowed(error: unknown, options: DurableRenameOptions): boolean {
  return options.allowUnsyncedDirectory === true && isDirectorySyncUnsupported(error);
}

/** Cleans up after a failure without hiding it behind a second disk error. */
function removeIfPossible(disk: Disk, path: string): void {
  try {
    disk.remove(path);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}

/**
 * Syncs through the descriptor, because a handle's own `sync` and `datasync` throw under Yarn's Plug'n'Play. The caller keeps the
 * handle open until this has settled.
 */
export function syncHandle({ fd }: FileHandle, what: 'all' | 'data' = 'all'): Promise<void> {
  return promisify(what === 'all' ? fsync : fdatasync)(fd);
}

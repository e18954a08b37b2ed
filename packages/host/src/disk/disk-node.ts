// The process's own file system: node:fs behind the Disk interface.
import * as fs from 'node:fs';
import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskOpenMode,
  type DiskPriority,
  type DiskSpace,
  type DiskStat,
  type DiskWrite,
  FatalError,
  isError,
  parentPath,
} from '@quorate/base';
import { callOnSyncThread, MAX_CALL_BYTES, writeInPool, writeWithin } from './bounded-write.ts';
import { renameSync, retryWhileBusy, rmSync, unlinkSync } from './busy-retry.ts';
import { lockNodeDirectory } from './disk-lock.ts';
import { unreportedSpace, usableSpace } from './disk-space.ts';
import { withPoolThread } from './pool-share.ts';
import type { FileCall, FileCallback } from './sync-thread.ts';

const DIRECTORY_MODE = 0o700;
const FILE_MODE = 0o600;

const { O_RDONLY, O_RDWR, O_CREAT, O_TRUNC, O_EXCL } = fs.constants;

const OPEN_FLAGS: Readonly<Record<DiskOpenMode, number>> = {
  read: O_RDONLY,
  update: O_RDWR,
  replace: O_RDWR | O_CREAT | O_TRUNC,
  createNew: O_RDWR | O_CREAT | O_EXCL,
};

function diskError(cause: unknown, operation: string, path: string): DiskError {
  if (cause instanceof DiskError) return cause;
  const code = (cause as NodeJS.ErrnoException | null)?.code;
  const text = isError(cause) ? cause.message : String(cause);
  return new DiskError(typeof code === 'string' ? code : 'EUNKNOWN', operation, path, {
    detail: text,
    cause,
  });
}

/**
 * Creates a directory and its parents. Node.js's `recursive` option loops forever where mkdir fails with ENOENT although the
 * parent exists, as in /proc.
 */
function makeTree(path: string): void {
  try {
    fs.mkdirSync(path, DIRECTORY_MODE);
  } catch (error) {
    if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return;
    const parent = parentPath(path);
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || fs.existsSync(parent)) throw error;
    makeTree(parent);
    makeTree(path);
  }
}

/** Runs a system call, turning its failure into a DiskError. */
export function attempt<T>(operation: string, path: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    throw diskError(error, operation, path);
  }
}

/** `attempt` in the thread pool. */
function attemptAsync(
  operation: string,
  path: string,
  done: DiskCallback,
  call: (ended: (error: unknown) => void) => void,
): void {
  withPoolThread((release) =>
    call((error) => {
      release();
      done(error ? diskError(error, operation, path) : undefined);
    }),
  );
}

/** Makes an urgent call on a sync thread, and any other through `inPool`. */
function byPriority(
  priority: DiskPriority | undefined,
  call: FileCall,
  done: FileCallback,
  inPool: () => void,
): void {
  if (priority === 'urgent') callOnSyncThread(call, done, inPool);
  else inPool();
}

function withDiskError(operation: string, path: string, done: DiskCallback): (error: unknown) => void {
  return (error) => done(error ? diskError(error, operation, path) : undefined);
}

class NodeFile implements DiskFile {
  readonly path: string;
  readonly #fd: number;
  #open = true;

  constructor(path: string, fd: number) {
    this.path = path;
    this.#fd = fd;
  }

  read(into: Uint8Array, start: number, length: number, position: number): number {
    let done = 0;
    try {
      while (done < length) {
        const wanted = Math.min(length - done, MAX_CALL_BYTES);
        const count = fs.readSync(this.#fd, into, start + done, wanted, position + done);
        if (count === 0) break;
        done += count;
      }
    } catch (error) {
      throw diskError(error, 'read', this.path);
    }
    return done;
  }

  write(from: Uint8Array, start: number, length: number, position: number): void {
    let done = 0;
    try {
      while (done < length) {
        const wanted = Math.min(length - done, MAX_CALL_BYTES);
        done += fs.writeSync(this.#fd, from, start + done, wanted, position + done);
      }
    } catch (error) {
      throw diskError(error, 'write', this.path);
    }
  }

  writeAsync(from: Uint8Array, start: number, length: number, position: number, done: DiskCallback): void {
    const write = { bytes: from.subarray(start, start + length), position, sync: false };
    attemptAsync('write', this.path, done, (ended) => writeInPool(this.#fd, write, ended));
  }

  dataSync(): void {
    try {
      fs.fdatasyncSync(this.#fd);
    } catch (error) {
      throw diskError(error, 'fdatasync', this.path);
    }
  }

  dataSyncAsync(done: DiskCallback): void {
    attemptAsync('fdatasync', this.path, done, (ended) => fs.fdatasync(this.#fd, ended));
  }

  writeWithin(write: DiskWrite, waitMs: number, late: DiskCallback): boolean {
    return writeWithin(this.#fd, write, waitMs, (error) =>
      late(error && diskError(error, error.syscall ?? 'write', this.path)),
    );
  }

  truncate(size: number): void {
    attempt('truncate', this.path, () => fs.ftruncateSync(this.#fd, size));
  }

  truncateAsync(size: number, done: DiskCallback, priority?: DiskPriority): void {
    byPriority(priority, ['truncate', this.#fd, size], withDiskError('truncate', this.path, done), () =>
      attemptAsync('truncate', this.path, done, (ended) => fs.ftruncate(this.#fd, size, ended)),
    );
  }

  size(): number {
    return attempt('stat', this.path, () => fs.fstatSync(this.#fd).size);
  }

  close(): void {
    if (!this.#open) return;
    this.#open = false;
    attempt('close', this.path, () => fs.closeSync(this.#fd));
  }
}

class NodeDisk implements Disk {
  open(path: string, mode: DiskOpenMode): DiskFile {
    return attempt('open', path, () => new NodeFile(path, fs.openSync(path, OPEN_FLAGS[mode], FILE_MODE)));
  }

  openAsync(
    path: string,
    mode: DiskOpenMode,
    done: (error: DiskError | undefined, file?: DiskFile) => void,
    priority?: DiskPriority,
  ): void {
    const opened = (error: unknown, fd?: unknown): void =>
      error ? done(diskError(error, 'open', path)) : done(undefined, new NodeFile(path, fd as number));
    byPriority(priority, ['open', path, OPEN_FLAGS[mode], FILE_MODE], opened, () =>
      withPoolThread((release) =>
        fs.open(path, OPEN_FLAGS[mode], FILE_MODE, (error, fd) => {
          release();
          opened(error, fd);
        }),
      ),
    );
  }

  list(path: string): string[] {
    return attempt('readdir', path, () => fs.readdirSync(path).sort());
  }

  stat(path: string): DiskStat | undefined {
    const found = attempt('stat', path, () => fs.statSync(path, { throwIfNoEntry: false }));
    return found && { size: found.size, isDirectory: found.isDirectory(), modifiedMs: found.mtimeMs };
  }

  makeDirectory(path: string): void {
    attempt('mkdir', path, () => makeTree(path));
  }

  rename(from: string, to: string): void {
    attempt('rename', from, () => renameSync(from, to));
  }

  renameAsync(from: string, to: string, done: DiskCallback, priority?: DiskPriority): void {
    retryWhileBusy(
      (tried) =>
        byPriority(priority, ['rename', from, to], tried, () =>
          attemptAsync('rename', from, tried, (ended) => fs.rename(from, to, ended)),
        ),
      withDiskError('rename', from, done),
    );
  }

  remove(path: string): void {
    attempt('unlink', path, () => unlinkSync(path));
  }

  removeAsync(path: string, done: DiskCallback): void {
    attemptAsync('unlink', path, done, (ended) => retryWhileBusy((tried) => fs.unlink(path, tried), ended));
  }

  removeTree(path: string): void {
    attempt('remove', path, () => rmSync(path, { recursive: true, force: true }));
  }

  syncDirectory(path: string): void {
    if (process.platform === 'win32') return; // Windows journals names itself and refuses to sync a directory
    attempt('fsync', path, () => {
      const fd = fs.openSync(path, O_RDONLY);
      try {
        fs.fsyncSync(fd);
      } finally {
        fs.closeSync(fd);
      }
    });
  }

  /** Bypasses `withPoolThread`, so that a hung backup volume cannot use up the disk's share of the thread pool. */
  syncDirectoryAsync(path: string, done: DiskCallback, priority?: DiskPriority): void {
    if (process.platform === 'win32') {
      setImmediate(done, undefined);
      return;
    }
    const finish = withDiskError('fsync', path, done);
    byPriority(priority, ['syncDirectory', path], finish, () =>
      fs.open(path, O_RDONLY, (openError, fd) => {
        if (openError !== null) {
          finish(openError);
          return;
        }
        fs.fsync(fd, (syncError) => {
          fs.close(fd, (closeError) => finish(syncError ?? closeError));
        });
      }),
    );
  }

  lockDirectory(path: string): DiskLock {
    try {
      return lockNodeDirectory(path);
    } catch (error) {
      // A failure to load the addon is not a disk error, so it is rethrown unchanged.
      throw error instanceof FatalError ? error : diskError(error, 'lock', path);
    }
  }

  space(path: string): DiskSpace {
    try {
      return usableSpace(path, fs.statfsSync(path));
    } catch (error) {
      return attempt('statfs', path, () => unreportedSpace(error));
    }
  }

  spaceAsync(path: string, done: (space: DiskSpace | undefined) => void): void {
    const measured = (error: unknown, stats: unknown): void =>
      done(error ? undefined : usableSpace(path, stats as fs.StatsFs));
    callOnSyncThread(['statfs', path], measured, () => fs.statfs(path, measured));
  }
}

/** The file system of this process. */
export const nodeDisk: Disk = new NodeDisk();

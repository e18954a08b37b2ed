// The disk interface: the file system operations that the log, the snapshots and the file interchange need, in a form that a
// simulation can control (crash at any operation, lose or tear what was not synced, fail on demand).
//
// Rules every implementation keeps:
// - a synchronous call is complete when it returns; an asynchronous one when its callback runs, never earlier,
//   and the callback never runs inside the call that received it;
// - data is durable after `dataSync` of its file *and* `syncDirectory` of the directories that name it;
// - an error is always a DiskError; a failed write may have written any part of its bytes.
import { win32 } from 'node:path';
import { isError } from './is-error.ts';

/** A failed disk operation. `code` is the system's (`ENOENT`, `ENOSPC`, `EIO`, ...), or `ELOCKED`. */
export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: string;
  /** What was tried: `open`, `write`, `fdatasync`, ... */
  readonly operation: string;
  readonly path: string;
  constructor(
    code: string,
    operation: string,
    path: string,
    options: { detail?: string; cause?: unknown } = {},
  ) {
    super(
      `${operation} ${path}: ${options.detail ?? code}`,
      options.cause === undefined ? undefined : { cause: options.cause },
    );
    this.code = code;
    this.operation = operation;
    this.path = path;
  }
}

/** The error for a directory that `who` holds. */
export function lockedError(directory: string, who: string): DiskError {
  return new DiskError('ELOCKED', 'lock', directory, {
    detail: `the directory is in use by another process (${who}); stop it first, or use another directory`,
  });
}

/** Whether the disk failed a read, or such a failure caused the error. */
export function isBadSector(error: unknown): error is Error {
  if (error instanceof DiskError) return error.code === 'EIO' && error.operation === 'read';
  return isError(error) && isBadSector(error.cause);
}

/** Completion of an asynchronous operation: undefined on success. */
export type DiskCallback = (error: DiskError | undefined) => void;

/**
 * How a file is opened: `read` an existing one; `update` (read and write) an existing one; `replace`: create it or
 * empty it, read and write; `createNew`: like `replace`, but EEXIST if it is there. New files get mode 0600.
 */
export type DiskOpenMode = 'read' | 'update' | 'replace' | 'createNew';

/** A write that another thread makes. */
export interface DiskWrite {
  /** Must not change until the write has ended. */
  readonly bytes: Uint8Array;
  /** -1 for the descriptor's own position. */
  readonly position: number;
  /** Whether `dataSync` follows. */
  readonly sync: boolean;
  /** Set by a disk that measures it: the duration without the sync. */
  writeMs?: number;
  /** Likewise, the duration of the sync alone. */
  syncMs?: number;
}

/**
 * Client writes wait for an `urgent` operation, so such an operation avoids the thread pool, which an application may have
 * filled.
 */
export type DiskPriority = 'normal' | 'urgent';

/** An open file. Positions and lengths are bytes. @throws DiskError from every method */
export interface DiskFile {
  /** The path it was opened under (a later rename does not change it). */
  readonly path: string;
  /** Reads up to `length` bytes into `into` at `start`; returns how many: fewer only at the end of the file. */
  read(into: Uint8Array, start: number, length: number, position: number): number;
  /** Writes all of the bytes or throws (some of them may then be written). */
  write(from: Uint8Array, start: number, length: number, position: number): void;
  /** `write` off the event loop; `from` must not change until `done`. */
  writeAsync(from: Uint8Array, start: number, length: number, position: number, done: DiskCallback): void;
  /** Makes the file's data and length durable (fdatasync). After a failure nothing is known: do not try again. */
  dataSync(): void;
  dataSyncAsync(done: DiskCallback): void;
  /**
   * Writes and syncs in a single request to another thread, and blocks for at most `waitMs`. Returns true if both succeeded in
   * that time; otherwise `late` receives the outcome.
   */
  writeWithin(write: DiskWrite, waitMs: number, late: DiskCallback): boolean;
  /** Truncates or extends the file; an extension reads as zeros and reserves no space. */
  truncate(size: number): void;
  truncateAsync(size: number, done: DiskCallback, priority?: DiskPriority): void;
  size(): number;
  close(): void;
}

/** The result of `stat`. */
export interface DiskStat {
  readonly size: number;
  readonly isDirectory: boolean;
  /** Wall-clock milliseconds. */
  readonly modifiedMs: number;
}

/** Space of a file system, in bytes; `freeBytes` is what this process may use. */
export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** Absent if the file system has no such limit, or may misreport it. */
  readonly freeInodes?: number;
}

/** Exclusive ownership of a directory until released or the process ends, however it ends. */
export interface DiskLock {
  /** Releases the lock. Further calls do nothing. */
  release(): void;
  /** Extends the lock to a file that is about to become the last WAL segment. @throws DiskError */
  addSegment(path: string): void;
}

/** A file system. @throws DiskError from every method */
export interface Disk {
  /** What one process keeps in memory about these files is keyed by this object, or else by the disk. A wrapper passes it on. */
  readonly identity?: object;
  open(path: string, mode: DiskOpenMode): DiskFile;
  openAsync(
    path: string,
    mode: DiskOpenMode,
    done: (error: DiskError | undefined, file?: DiskFile) => void,
    priority?: DiskPriority,
  ): void;
  /** Names in a directory (not `.` and `..`), sorted by code unit. */
  list(path: string): string[];
  /** undefined if nothing is there. */
  stat(path: string): DiskStat | undefined;
  /** Creates a directory and its missing parents, mode 0700; an existing one is left as it is. */
  makeDirectory(path: string): void;
  /** Atomically gives a file or directory a new name, replacing a file that has it. */
  rename(from: string, to: string): void;
  renameAsync(from: string, to: string, done: DiskCallback, priority?: DiskPriority): void;
  /** Removes a file; ENOENT if there is none. */
  remove(path: string): void;
  /** `remove` off the event loop: freeing a large file's blocks takes a while. */
  removeAsync(path: string, done: DiskCallback): void;
  /** Removes a file, or a directory with its contents. A missing path is not an error. */
  removeTree(path: string): void;
  /** Makes the names in a directory durable. */
  syncDirectory(path: string): void;
  syncDirectoryAsync(path: string, done: DiskCallback, priority?: DiskPriority): void;
  /**
   * Takes exclusive ownership of an existing directory.
   * @throws DiskError ELOCKED, whose message names the holder if it is known
   */
  lockDirectory(path: string): DiskLock;
  space(path: string): DiskSpace;
  /** `space` off the event loop. The result is undefined if the file system does not report it. */
  spaceAsync(path: string, done: (space: DiskSpace | undefined) => void): void;
}

/** Reads a whole file. @throws DiskError */
export function readWholeFile(disk: Disk, path: string): Uint8Array {
  const file = disk.open(path, 'read');
  try {
    const bytes = Buffer.allocUnsafe(file.size());
    const length = file.read(bytes, 0, bytes.length, 0);
    return length === bytes.length ? bytes : bytes.subarray(0, length);
  } finally {
    file.close();
  }
}

/** Whether `syncDirectory` failed because this process may not sync the directory, or its file system cannot. */
export function isDirectorySyncUnsupported(error: unknown): boolean {
  return error instanceof DiskError && ['EACCES', 'EPERM', 'EINVAL', 'EROFS', 'ENOTSUP'].includes(error.code);
}

/** Creates a directory and its missing parents so that they survive a loss of power. @throws DiskError */
export function makeDirectoryDurable(disk: Disk, path: string): void {
  const parent = parentPath(path);
  if (disk.stat(path) === undefined) {
    if (parent !== path && parent !== '.') makeDirectoryDurable(disk, parent);
    disk.makeDirectory(path);
    disk.syncDirectory(parent);
    return;
  }
  try {
    // Sync the parent even though the directory exists, because its creator may have been killed before doing so.
    disk.syncDirectory(parent);
  } catch (error) {
    if (!isDirectorySyncUnsupported(error)) throw error;
  }
}

/** Joins path parts with `/`; a leading part that is empty is left out. */
export function joinPath(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join('/');
}

/** The directory part of a path (`.` if there is none), trailing slashes ignored. */
export function parentPath(path: string): string {
  if (process.platform === 'win32') return win32.dirname(path);
  const clean = path.replace(/\/+$/, '');
  const at = clean.lastIndexOf('/');
  if (at < 0) return '.';
  return at === 0 ? '/' : clean.slice(0, at);
}

// The disk of a running member. It changes the member's directories only while their paths lead to the member's own files.
//
// For example, the volume of --wal-dir is detached just before a segment is full. A new segment in the empty mount point would take
// acknowledged writes, and be hidden when the volume returns. Here its creation waits, as on a stalled disk.
import { statSync } from 'node:fs';
import { normalize } from 'node:path';
import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskOpenMode,
  type DiskPriority,
  parentPath,
} from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { isGone, Wal } from '@quorate/storage';
import { type DataPaths, hasStore } from './data-dir.ts';

/** Every method of the real disk. */
const real = nodeDisk;

/** A path, and the inode that it must lead to. The member holds that open, or a file in it, so its number is stable. */
interface Anchor {
  readonly path: string;
  readonly identity: string | undefined;
}

/** The identity is undefined if the path leads nowhere that this process can reach. */
function anchorAt(path: string): Anchor {
  try {
    const { dev, ino } = statSync(path, { bigint: true });
    return { path, identity: `${dev} ${ino}` };
  } catch {
    return { path, identity: undefined };
  }
}

const holds = ({ path, identity }: Anchor): boolean =>
  identity !== undefined && anchorAt(path).identity === identity;

const absence = (path: string): DiskError =>
  new DiskError('ENOENT', 'access', path, { detail: 'the files of this member are missing' });

/** Whether a start would find a WAL and a store. An error other than absence is left for that start to report. */
export function hasFiles(paths: DataPaths): boolean {
  try {
    return Wal.exists(real, paths.walDir) && hasStore(real, paths);
  } catch (error) {
    return !isGone(error);
  }
}

/** Wraps the real disk in an `AnchoredDisk`. Any other disk is returned unchanged. */
export function anchorable(disk: Disk, paths: DataPaths): Disk {
  return disk === nodeDisk ? new AnchoredDisk(paths) : disk;
}

export class AnchoredDisk implements Disk {
  readonly identity: object = real;
  readonly stat: Disk['stat'] = (path) => real.stat(this.#checkedInRestart(path));
  readonly makeDirectory: Disk['makeDirectory'] = (path) => real.makeDirectory(this.#checked(path));
  readonly remove: Disk['remove'] = (path) => real.remove(this.#checked(path));
  readonly removeTree: Disk['removeTree'] = (path) => real.removeTree(this.#checked(path));
  readonly syncDirectory: Disk['syncDirectory'] = (path) => real.syncDirectory(this.#checked(path));
  readonly space: Disk['space'] = (path) => real.space(path);
  readonly spaceAsync: Disk['spaceAsync'] = (path, done) => real.spaceAsync(path, done);

  readonly paths: DataPaths;
  readonly #snapDir: string;
  readonly #directories: readonly string[];
  /** Until this is set, the object behaves as the plain disk. */
  #anchors: { segment: Anchor; snapDir: Anchor; readonly onAbsent: (path: string) => void } | undefined;
  /** The operations that wait for the files to return. Undefined once the member stops. */
  #waiting: (() => void)[] | undefined = [];
  /** Locks the new segment. Locking needs the path, so it is deferred until the rename, which waits for absent files. */
  #lockSegment: (() => void) | undefined;

  /** Set between `expectFiles` and `anchor`. */
  #restart: { hasMissedFiles: boolean } | undefined;

  constructor(paths: DataPaths) {
    const { memberDir, snapDir, walDir } = paths;
    this.paths = paths;
    this.#snapDir = snapDir;
    this.#directories = [memberDir, snapDir, walDir].map((path) => normalize(`${path}/`));
  }

  /** Whether the directory of the store is the one that the member has opened. */
  get hasOwnSnapDir(): boolean {
    return this.#anchors !== undefined && holds(this.#anchors.snapDir);
  }

  /** Reports an absence to `onAbsent` now, instead of at the next operation. */
  noticeAbsence(): void {
    this.#isAbsent(this.#snapDir);
  }

  /**
   * For a restart within the process. Until `anchor`, every operation fails while the files are absent, also one that only reads:
   * the start would take the empty mount point for a new member's directory.
   */
  expectFiles(): { readonly hasMissedFiles: boolean } {
    this.#anchors = undefined;
    this.#waiting = [];
    this.#restart = { hasMissedFiles: false };
    return this.#restart;
  }

  /**
   * @param segment the WAL's last segment
   * @param onAbsent called whenever an operation finds the files absent
   * @throws DiskError after `expectFiles`
   */
  anchor(segment: string, onAbsent: (path: string) => void): void {
    this.#checkedInRestart(segment);
    this.#restart = undefined;
    this.#anchors = { segment: anchorAt(segment), snapDir: anchorAt(this.#snapDir), onAbsent };
  }

  /**
   * Repeats the operations that wait, if the files are back. Their directories may be new, as after `cp --link`.
   * @param verify checks the files themselves
   */
  async resumeIf(verify: () => Promise<boolean>): Promise<boolean> {
    const snapDir = anchorAt(this.#snapDir);
    const anchors = this.#anchors;
    if (!(await verify()) || anchors === undefined || !holds(snapDir)) return false;
    // The files were absent when they were anchored.
    if (anchors.segment.identity === undefined) anchors.segment = anchorAt(anchors.segment.path);
    if (!holds(anchors.segment)) return false;
    anchors.snapDir = snapDir;
    for (const attempt of this.#waiting?.splice(0) ?? []) attempt();
    return this.#waiting?.length === 0;
  }

  /** From now on, an operation that would wait fails with ENOENT. */
  stopWaiting(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const attempt of waiting) attempt();
  }

  /** Returns an empty list while the files are absent, so that a purge leaves its work to the next purge. */
  list(path: string): string[] {
    try {
      return real.list(this.#checked(path));
    } catch (error) {
      if (this.#restart === undefined && this.#isAbsent(path)) return [];
      throw error;
    }
  }

  open(path: string, mode: DiskOpenMode): DiskFile {
    return real.open(mode === 'read' ? this.#checkedInRestart(path) : this.#checked(path), mode);
  }

  openAsync(
    path: string,
    mode: DiskOpenMode,
    done: (error: DiskError | undefined, file?: DiskFile) => void,
    priority?: DiskPriority,
  ): void {
    this.#whenPresent<DiskFile>(path, (ended) => real.openAsync(path, mode, ended, priority), done);
  }

  rename(from: string, to: string): void {
    const source = this.#beforeRename(this.#checked(from), to);
    real.rename(from, to);
    this.#renamed(source, to);
  }

  renameAsync(from: string, to: string, done: DiskCallback, priority?: DiskPriority): void {
    const start = (ended: DiskCallback): void => {
      const source = this.#beforeRename(from, to);
      const renamed: DiskCallback = (error) => {
        if (error === undefined) this.#renamed(source, to);
        ended(error);
      };
      real.renameAsync(from, to, renamed, priority);
    };
    this.#whenPresent(to, start, done);
  }

  removeAsync(path: string, done: DiskCallback): void {
    this.#whenPresent(path, (ended) => real.removeAsync(path, ended), done);
  }

  syncDirectoryAsync(path: string, done: DiskCallback, priority?: DiskPriority): void {
    // Check the files again after the sync, because syncing an empty mount point succeeds too.
    const start = (ended: DiskCallback): void =>
      real.syncDirectoryAsync(
        path,
        (error) => ended(error ?? (this.#isAbsent(path) ? absence(path) : undefined)),
        priority,
      );
    this.#whenPresent(path, start, done);
  }

  lockDirectory(path: string): DiskLock {
    const lock = real.lockDirectory(path);
    return {
      release: () => lock.release(),
      addSegment: (segment) => {
        if (this.#anchors === undefined) lock.addSegment(segment);
        else this.#lockSegment = () => lock.addSegment(segment);
      },
    };
  }

  /** @returns the file, if it is to become the last segment */
  #beforeRename(from: string, to: string): Anchor | undefined {
    if (!to.endsWith('.wal')) return undefined;
    const source = anchorAt(from);
    this.#lockSegment?.();
    this.#lockSegment = undefined;
    return source;
  }

  /** Anchors the renamed segment. Its inode number is read again, because some file systems derive it from the name. */
  #renamed(source: Anchor | undefined, path: string): void {
    if (source === undefined || this.#anchors === undefined) return;
    this.#anchors.segment = { path, identity: anchorAt(path).identity ?? source.identity };
  }

  /** Only an operation that did not find its path is repeated, never a write or a sync that the disk has failed. */
  #whenPresent<T>(
    path: string,
    start: (ended: (error: DiskError | undefined, result?: T) => void) => void,
    done: (error: DiskError | undefined, result?: T) => void,
    isRepeat = false,
  ): void {
    const wait = (): void => {
      if (this.#waiting === undefined || this.#restart !== undefined) setImmediate(done, absence(path));
      else this.#waiting.push(() => this.#whenPresent(path, start, done));
    };
    const ended: typeof done = (error, result) => {
      if (isGone(error) && this.#isAbsent(path)) wait();
      // Retry once, because the files may have been absent only while the operation ran.
      else if (isGone(error) && !isRepeat && this.#anchors !== undefined)
        this.#whenPresent(path, start, done, true);
      else done(error, result);
    };
    try {
      if (this.#isAbsent(path)) wait();
      else start(ended);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      setImmediate(ended, error);
    }
  }

  #checked(path: string): string {
    if (this.#isAbsent(path)) throw absence(path);
    return path;
  }

  #checkedInRestart(path: string): string {
    return this.#restart === undefined ? path : this.#checked(path);
  }

  #isAbsent(path: string): boolean {
    if (this.#restart !== undefined && !hasFiles(this.paths)) {
      this.#restart.hasMissedFiles = true;
      return true;
    }
    if (this.#anchors === undefined) return false;
    if (![path, parentPath(path)].some((one) => this.#directories.includes(normalize(`${one}/`))))
      return false;
    const { segment, snapDir, onAbsent } = this.#anchors;
    const missing = [segment, snapDir].find((anchor) => !holds(anchor));
    if (missing !== undefined) onAbsent(missing.path);
    return missing !== undefined;
  }
}

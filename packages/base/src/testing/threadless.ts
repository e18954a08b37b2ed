// The asynchronous methods of a test's disk, made from its synchronous ones. A real thread would race with a fake clock.
import { type Disk, DiskError, type DiskFile } from '../disk.ts';

/** Runs a callback in a later turn. */
type Defer = (callback: () => void) => void;

function attempt<T>(
  defer: Defer,
  work: () => T,
  done: (error: DiskError | undefined, result?: T) => void,
): void {
  let result: T;
  try {
    result = work();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    defer(() => done(error));
    return;
  }
  defer(() => done(undefined, result));
}

export function threadlessDisk(defer: Defer): Pick<Disk, 'openAsync' | 'renameAsync' | 'spaceAsync'> {
  return {
    openAsync(this: Disk, path, mode, done) {
      attempt(defer, () => this.open(path, mode), done);
    },
    renameAsync(this: Disk, from, to, done) {
      attempt(defer, () => this.rename(from, to), done);
    },
    spaceAsync(this: Disk, path, done) {
      attempt(
        defer,
        () => this.space(path),
        (_error, space) => done(space),
      );
    },
  };
}

export function threadlessFile(defer: Defer): Pick<DiskFile, 'writeWithin' | 'truncateAsync'> {
  return {
    writeWithin(this: DiskFile, { bytes, position, sync }, _waitMs, late) {
      try {
        this.write(bytes, 0, bytes.length, position);
        if (!sync) return true;
        this.dataSyncAsync(late);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        defer(() => late(error));
      }
      return false;
    },
    truncateAsync(this: DiskFile, size, done) {
      attempt(defer, () => this.truncate(size), done);
    },
  };
}

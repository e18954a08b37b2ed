// A disk for tests that interferes with the log's files.

import type { Disk, DiskCallback, DiskFile, DiskOpenMode, DiskSpace } from '@quorate/base';
import { threadlessDisk, threadlessFile } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';

/** What a test does to the log's files. */
export interface Interference {
  write?: () => void;
  sync?: () => void;
  /** Replaces an asynchronous sync. The test completes it by calling `done`. */
  syncAsync?: ((done: DiskCallback) => void) | undefined;
  /** What the file system reports. */
  space?: DiskSpace;
}

/** The real file system, with test hooks on the WAL's files. They need not survive a power failure, so they are not synced. */
export function interferingDisk(interference: Interference): Disk {
  const wrap = (file: DiskFile): DiskFile => ({
    ...threadlessFile(process.nextTick),
    path: file.path,
    read: (into, start, length, position) => file.read(into, start, length, position),
    write(from, start, length, position) {
      interference.write?.();
      file.write(from, start, length, position);
    },
    writeAsync: (from, start, length, position, done) => file.writeAsync(from, start, length, position, done),
    dataSync: () => interference.sync?.(),
    dataSyncAsync(done) {
      if (interference.syncAsync !== undefined) return interference.syncAsync(done);
      interference.sync?.();
      // A real sync would race with a clock that the test moves.
      process.nextTick(done, undefined);
    },
    truncate: (size) => file.truncate(size),
    size: () => file.size(),
    close: () => file.close(),
  });
  return new Proxy(nodeDisk, {
    get(target, name) {
      if (name === 'open') {
        return (path: string, mode: DiskOpenMode) => {
          const file = target.open(path, mode);
          // The first segment is opened under a temporary name.
          return path.endsWith('.wal') || path.endsWith('/0.tmp') ? wrap(file) : file;
        };
      }
      if (name === 'openAsync' || name === 'spaceAsync') return threadlessDisk(process.nextTick)[name];
      // A sync that a test has stalled would keep the lock after a simulated crash.
      if (name === 'lockDirectory') return () => ({ release() {}, addSegment() {} });
      if (name === 'syncDirectory') return () => {};
      if (name === 'space') return (path: string) => interference.space ?? target.space(path);
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

// Sequences of disk operations off the event loop, written as generators. Unlike an async function, a sequence continues inside the
// disk's callback, so a simulated disk decides exactly when each step runs.
import { assert } from './assert.ts';
import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskOpenMode,
  type DiskPriority,
  parentPath,
} from './disk.ts';

/** Each yielded function starts an operation. If that fails, the `yield` throws its DiskError. */
export type DiskSteps<T = void> = Generator<(done: DiskCallback) => void, T, void>;

/** `done` runs inside this call if the sequence ends before its first `yield`. */
export function runDiskSteps(steps: DiskSteps, done: DiskCallback): void {
  const resume: DiskCallback = (failure) => {
    let next: ReturnType<DiskSteps['next']>;
    try {
      next = failure === undefined ? steps.next() : steps.throw(failure);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return done(error);
    }
    if (next.done) done(undefined);
    else next.value(resume);
  };
  resume(undefined);
}

/** Runs a sequence whose operations all block, so that it never yields. @throws DiskError */
export function runBlockingSteps(steps: DiskSteps): void {
  assert(steps.next().done === true, 'a blocking sequence does not yield');
}

export function* openStep(
  disk: Disk,
  path: string,
  mode: DiskOpenMode,
  priority?: DiskPriority,
): DiskSteps<DiskFile> {
  let opened: DiskFile | undefined;
  yield (done) =>
    disk.openAsync(
      path,
      mode,
      (error, file) => {
        opened = file;
        done(error);
      },
      priority,
    );
  return opened as DiskFile;
}

export function* truncateStep(file: DiskFile, size: number, priority?: DiskPriority): DiskSteps {
  yield (done) => file.truncateAsync(size, done, priority);
}

/** Renames a synced file, and syncs its new directory. */
export function* renameDurablySteps(
  disk: Disk,
  from: string,
  to: string,
  priority?: DiskPriority,
): DiskSteps {
  yield (done) => disk.renameAsync(from, to, done, priority);
  yield (done) => disk.syncDirectoryAsync(parentPath(to), done, priority);
}

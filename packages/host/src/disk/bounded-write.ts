// A write that cannot block its caller for long: on the process's sync thread, or in the thread pool while that is busy.
import * as fs from 'node:fs';
import type { DiskWrite } from '@quorate/base';
import {
  type FileCall,
  type FileCallback,
  MAX_THREAD_WRITE_BYTES,
  SyncThread,
  type WriteFailure,
} from './sync-thread.ts';

/** Node.js reads and writes less than 2 GiB in one call. */
export const MAX_CALL_BYTES = 1024 * 1024 * 1024;

type Done = (error: WriteFailure | undefined) => void;

/** Shared by all files of the process, and started by the first that needs it. */
let thread: SyncThread | undefined;

/** True once a member of this process has written its WAL. */
export function hasSyncThread(): boolean {
  return thread !== undefined;
}

/** See `DiskFile.writeWithin`. */
export function writeWithin(descriptor: number, write: DiskWrite, waitMs: number, late: Done): boolean {
  thread ??= new SyncThread();
  if (thread.isReady && write.bytes.length <= MAX_THREAD_WRITE_BYTES)
    return thread.write(descriptor, write, waitMs, late);
  writeInPool(descriptor, write, late);
  return false;
}

/** @returns false, without making the call, if the sync thread is not free */
export function callOnSyncThread(call: FileCall, done: FileCallback): boolean {
  if (thread?.isReady !== true) return false;
  thread.call(call, done);
  return true;
}

export function writeInPool(descriptor: number, write: DiskWrite, done: Done): void {
  const { bytes, position, sync } = write;
  const beganMs = performance.now();
  const writeFrom = (written: number): void => {
    const length = Math.min(bytes.length - written, MAX_CALL_BYTES);
    fs.write(descriptor, bytes, written, length, position < 0 ? null : position + written, (error, count) => {
      if (error !== null) return done(Object.assign(error, { written }));
      if (written + count < bytes.length) return writeFrom(written + count);
      write.writeMs = performance.now() - beganMs;
      if (sync) fs.fdatasync(descriptor, (syncError) => done(syncError ?? undefined));
      else done(undefined);
    });
  };
  writeFrom(0);
}

// Chooses the thread for a disk call that clients wait for: a sync thread if possible, and otherwise the thread pool.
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

/** One member needs one thread. A process with more busy members than this uses the thread pool too. */
const MAX_THREADS = 8;
/** Each but the first ends after one or two such periods without work, so that stopped members leave none behind. */
const UNUSED_THREAD_MS = 2000;

interface Request {
  /** Starts it on that thread, or without one in the thread pool. */
  start(thread: SyncThread | undefined): void;
  /** A `statfs` often meets its own member's sync, which must not cost another thread. */
  readonly mayAddThread: boolean;
}

/** Shared by all files of the process. */
const threads: SyncThread[] = [];
/** Each caller has one request in flight, which bounds this queue. */
const waiting: Request[] = [];

/** True once a member of this process has written its WAL. */
export function hasSyncThread(): boolean {
  return threads.length > 0;
}

/** See `DiskFile.writeWithin`. */
export function writeWithin(descriptor: number, write: DiskWrite, waitMs: number, late: Done): boolean {
  if (threads.length === 0) threads.push(new SyncThread(startWaiting));
  const fits = write.bytes.length <= MAX_THREAD_WRITE_BYTES;
  const ready = threads.find(({ isReady }) => isReady);
  if (fits && ready !== undefined) return ready.write(descriptor, write, waitMs, late);
  const start: Request['start'] = (thread) =>
    thread === undefined ? writeInPool(descriptor, write, late) : thread.write(descriptor, write, 0, late);
  // A log line that meets a sync is not worth another thread.
  if (fits && waitMs === 0) enqueue({ start, mayAddThread: true });
  else start(undefined);
  return false;
}

/** Makes the call on a sync thread, or runs `inPool` if there is none. */
export function callOnSyncThread(call: FileCall, done: FileCallback, inPool: () => void): void {
  enqueue({
    start: (thread) => (thread === undefined ? inPool() : thread.call(call, done)),
    mayAddThread: call[0] !== 'statfs' || threads.every(({ isAppending }) => isAppending),
  });
}

function enqueue(request: Request): void {
  waiting.push(request);
  startWaiting();
}

function addThread(): void {
  const thread = new SyncThread(startWaiting);
  threads.push(thread);
  const timer = setInterval(() => {
    if (!thread.endIfUnused()) return;
    threads.splice(threads.indexOf(thread), 1);
    clearInterval(timer);
  }, UNUSED_THREAD_MS).unref();
}

/** Busy threads may be serving another member's hung disk, so a request takes a new thread if that is ready first. */
function startWaiting(): void {
  if (waiting.length === 0) return;
  for (const thread of threads) if (thread.isIdle) waiting.shift()?.start(thread);
  if (threads.some(({ isRunning }) => isRunning)) {
    const isFreeSoon = threads.some(({ isReady, isStarting }) => isReady || isStarting);
    if (isFreeSoon || !waiting.some(({ mayAddThread }) => mayAddThread)) return;
    if (threads.length < MAX_THREADS) {
      addThread();
      startWaiting();
      return;
    }
  }
  for (const { start } of waiting.splice(0)) start(undefined);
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

// Chooses the thread for a disk call that clients wait for: a sync thread if possible, and otherwise the thread pool.
import * as fs from 'node:fs';
import type { DiskWrite } from '@quorate/base';
import { isProbe } from './sync-protocol.ts';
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
/** Every thread except the first exits after one or two idle periods of this length. */
const UNUSED_THREAD_MS = 2000;
/** Shutdown waits this long for a thread whose disk hangs. The thread still exits once its call returns. */
const MAX_END_WAIT_MS = 2000;

interface Request {
  /** Starts the request on the given thread, or in the thread pool if `thread` is undefined. */
  start(thread: SyncThread | undefined): void;
  /**
   * Whether the request may start a new thread. A periodic file check (`Probe`) often waits for its own member's sync, which does
   * not justify a new thread.
   */
  readonly mayAddThread: boolean;
}

/** Shared by all files of the process. */
const threads: SyncThread[] = [];
/** Each caller has one request in flight, which bounds this queue. */
const waiting: Request[] = [];
const unusedTimers = new Set<NodeJS.Timeout>();
/** The exits in progress of threads that have left `threads`. */
const exits = new Set<Promise<unknown>>();
const holds = new Set<SyncThreadHold>();

export interface SyncThreadHold {
  /** Resolves when the first sync thread has started. From then on, the member does not fall back to the thread pool. */
  readonly started: Promise<unknown>;
  /** The last release ends the threads. */
  release(): Promise<void>;
}

/**
 * Keeps the sync threads running until the hold is released. Each embedded member calls this. The `etcd` command does not: it
 * keeps its first thread until it exits, because that thread also runs its watchdog.
 */
export function holdSyncThreads(): SyncThreadHold {
  threads[0] ??= new SyncThread(startWaiting);
  const hold: SyncThreadHold = {
    started: threads[0].started(),
    async release() {
      if (holds.delete(hold) && holds.size === 0) await endAllThreads();
    },
  };
  holds.add(hold);
  return hold;
}

export function areSyncThreadsHeld(): boolean {
  return holds.size > 0;
}

function endAllThreads(): Promise<void> {
  for (const timer of unusedTimers) clearInterval(timer);
  unusedTimers.clear();
  for (const thread of [...threads]) endThread(thread);
  startWaiting();
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, MAX_END_WAIT_MS);
    void Promise.all(exits).then(() => resolve(clearTimeout(timer)));
  });
}

function endThread(thread: SyncThread): void {
  threads.splice(threads.indexOf(thread), 1);
  const exit: Promise<unknown> = thread.end().then(() => exits.delete(exit));
  exits.add(exit);
}

/** True while an embedded member runs, and once a command's member has written its WAL. */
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
  // A blocking write (a log line) that finds no ready thread uses the thread pool, because it is not worth another thread.
  if (fits && waitMs === 0) enqueue({ start, mayAddThread: true });
  else start(undefined);
  return false;
}

/** Makes the call on a sync thread, or runs `inPool` if there is none. */
export function callOnSyncThread(call: FileCall, done: FileCallback, inPool: () => void): void {
  enqueue({
    start: (thread) => (thread === undefined ? inPool() : thread.call(call, done)),
    mayAddThread: !isProbe(call[0]) || threads.every(({ isAppending }) => isAppending),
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
    if (!thread.checkUnused()) return;
    endThread(thread);
    clearInterval(timer);
    unusedTimers.delete(timer);
  }, UNUSED_THREAD_MS).unref();
  unusedTimers.add(timer);
}

/**
 * Starts waiting requests on idle threads. A busy thread may be stuck on another member's hung disk, so this also adds a thread,
 * and the request takes whichever is ready first.
 */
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

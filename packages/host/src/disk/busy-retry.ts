// The renames and deletions of node:fs, retried on Windows. A virus scanner or an indexer opens each new file there for a moment, and
// these calls then fail with EPERM or EBUSY.
import * as fs from 'node:fs';
import * as promises from 'node:fs/promises';

/** The retry delays. A persistent error is reported after about 1.3 s. */
const DELAYS_MS = [10, 20, 40, 80, 160, 320, 320, 320];

type Done = (error?: unknown) => void;

/** Undefined if the outcome is final. */
function delayMsAfter(error: unknown, retries: number): number | undefined {
  const code = (error as NodeJS.ErrnoException | null | undefined)?.code;
  return process.platform === 'win32' && (code === 'EPERM' || code === 'EBUSY')
    ? DELAYS_MS[retries]
    : undefined;
}

/** Calls `done` once, with the outcome of the last attempt. */
export function retryWhileBusy(attempt: (ended: Done) => void, done: Done, retries = 0): void {
  attempt((error) => {
    const delayMs = delayMsAfter(error, retries);
    if (delayMs === undefined) done(error);
    else setTimeout(() => retryWhileBusy(attempt, done, retries + 1), delayMs);
  });
}

function retry(attempt: () => Promise<void>): Promise<void> {
  return new Promise((resolve, reject) =>
    retryWhileBusy(
      (ended) => void attempt().then(() => ended(), ended),
      (error) => (error === undefined ? resolve() : reject(error)),
    ),
  );
}

function retrySync(attempt: () => void, retries = 0): void {
  try {
    attempt();
  } catch (error) {
    const delayMs = delayMsAfter(error, retries);
    if (delayMs === undefined) throw error;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)), 0, 0, delayMs);
    retrySync(attempt, retries + 1);
  }
}

export const rename = (from: string, to: string): Promise<void> => retry(() => promises.rename(from, to));
export const rm = (path: string, options?: fs.RmOptions): Promise<void> =>
  retry(() => promises.rm(path, options));
export const rmdir = (path: string): Promise<void> => retry(() => promises.rmdir(path));
export const unlink = (path: string): Promise<void> => retry(() => promises.unlink(path));
export const renameSync = (from: string, to: string): void => retrySync(() => fs.renameSync(from, to));
export const rmSync = (path: string, options?: fs.RmOptions): void =>
  retrySync(() => fs.rmSync(path, options));
export const unlinkSync = (path: string): void => retrySync(() => fs.unlinkSync(path));

// The calls with which a running member checks its files. An embedded member makes them on a sync thread, where its application's
// mocks and a full thread pool cannot affect them. The `etcd` command owns its thread pool and makes them there, so that they do
// not delay WAL writes. Each call rejects with the system's error.
import { open, readdir, stat } from 'node:fs/promises';
import { areSyncThreadsHeld, callOnSyncThread } from './bounded-write.ts';
import type { CallResult, FileSample, Probe } from './sync-protocol.ts';

function probe<T extends CallResult>(call: Probe, inPool: () => Promise<T>): Promise<T> {
  if (!areSyncThreadsHeld()) return inPool();
  return new Promise((resolve, reject) =>
    callOnSyncThread(
      call,
      (error, result) => (error === undefined ? resolve(result as T) : reject(error)),
      () => resolve(inPool()),
    ),
  );
}

export function probeSize(path: string): Promise<number> {
  return probe(['size', path], async () => (await stat(path)).size);
}

export function probeNames(directory: string): Promise<string[]> {
  return probe(['list', directory], async () => readdir(directory));
}

export function probeBytes(path: string, offset: number, length: number): Promise<FileSample> {
  return probe(['sample', path, offset, length], async () => {
    const file = await open(path, 'r');
    try {
      const bytes = new Uint8Array(length);
      await file.read(bytes, 0, length, offset);
      return { bytes, inode: (await file.stat({ bigint: true })).ino };
    } finally {
      await file.close();
    }
  });
}

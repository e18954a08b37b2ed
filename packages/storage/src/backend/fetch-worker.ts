// The thread that waits for the disk so that the member's thread does not. A fetch runs until it needs a page that is not cached,
// and then yields to the other fetches, so that their reads are in flight together.
import { closeSync, openSync } from 'node:fs';
import { serveTasks } from '@quorate/host';
import { RecordFetch, type RecordFetchOptions } from '../pages/record-fetch.ts';
import type { FetchRequest } from './types.ts';

export interface FetchedFile extends RecordFetchOptions {
  readonly path: string;
  /** Changes when a defragmentation has replaced the file. */
  readonly generation: number;
}

/** Concurrent fetches share a descriptor. The last one closes it, because it would keep a replaced file's disk space in use. */
const files = new Map<number, { readonly descriptor: number; users: number }>();
const waiting: (() => void)[] = [];
let isStopped = false;

/** One fetch continues in each turn, so a new one waits for at most one disk read. */
function continueNext(): void {
  waiting.shift()?.();
  if (waiting.length > 0) setImmediate(continueNext);
}

const tasks = {
  /** Its response shows that the thread has loaded. */
  ping(): void {},
  /** @returns whether it needed the disk */
  async fetch(from: FetchedFile, request: FetchRequest): Promise<boolean> {
    const file = files.get(from.generation) ?? { descriptor: openSync(from.path, 'r'), users: 0 };
    files.set(from.generation, file);
    file.users++;
    try {
      const fetch = new RecordFetch(file.descriptor, from);
      for (const _ of fetch.steps(request)) {
        await new Promise<void>((resolve) => waiting.push(resolve) === 1 && setImmediate(continueNext));
        if (isStopped) break;
      }
      return fetch.hasMissed;
    } finally {
      if (--file.users === 0 && files.delete(from.generation)) closeSync(file.descriptor);
    }
  },
  /** Afterwards the thread calls no addon, and may be terminated. */
  stop(): void {
    isStopped = true;
  },
};

export type FetchTasks = typeof tasks;

serveTasks(tasks);

import { closeSync, openSync, readSync } from 'node:fs';

const buffer = Buffer.alloc(128);

/** How long the calling thread has been on a core, and how long it has waited for one. */
export function threadTimes(): { readonly ranMs: number; readonly waitedMs: number } {
  // An open file keeps its first contents.
  const file = openSync('/proc/thread-self/schedstat', 'r');
  try {
    const length = readSync(file, buffer, 0, buffer.length, 0);
    const [ran, waited] = buffer.toString('latin1', 0, length).split(' ');
    return { ranMs: Number(ran) / 1e6, waitedMs: Number(waited) / 1e6 };
  } finally {
    closeSync(file);
  }
}

// Reads from a store's file.
import { readSync } from 'node:fs';

/** `readSync` that tries twice after EIO. That error condemns the store as damaged, and only a bad sector repeats it. */
export function readAt(
  file: number,
  into: Uint8Array,
  start: number,
  length: number,
  position: number,
): number {
  try {
    return readSync(file, into, start, length, position);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EIO') throw error;
    return readSync(file, into, start, length, position);
  }
}

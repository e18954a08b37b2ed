// Reads from a store's file.
import { readSync } from 'node:fs';

/** `readSync` that retries once after EIO. Callers treat EIO as damage to the store, but only a bad sector fails twice. */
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

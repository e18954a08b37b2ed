// Reads the files of /proc and /sys, which a container or another system may lack.
import { readFileSync } from 'node:fs';

/** Returns an empty string for a file that cannot be read. */
export type ReadKernelFile = (path: string) => string;

export const readKernelFile: ReadKernelFile = (path) => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
};

// Reads the resource limits of this process.
import { readFileSync } from 'node:fs';

/** A soft limit of this process, or 0 if the system does not report it. */
export function limitOf(name: string): number {
  let text: string;
  try {
    text = readFileSync('/proc/self/limits', 'latin1');
  } catch {
    return 0;
  }
  const line = text.split('\n').find((candidate) => candidate.startsWith(name));
  const value = line?.slice(name.length).trim().split(/\s+/)[0];
  // Go writes no limit as the largest unsigned 64-bit number.
  return value === 'unlimited' ? 2 ** 64 : Number(value ?? 0);
}

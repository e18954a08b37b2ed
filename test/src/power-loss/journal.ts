// Reads the journal of test/power-loss/recorder.c: what a process did to the files below a directory, in order.
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';

/** Paths are relative to the directory that was watched. */
export type Operation =
  | { readonly kind: 'write'; readonly path: string; readonly offset: number; readonly bytes: Buffer }
  | { readonly kind: 'sync'; readonly path: string }
  | { readonly kind: 'rename'; readonly path: string; readonly to: string };

const HEADER_BYTES = 24;

export function readJournal(file: string, directory: string): Operation[] {
  const journal = readFileSync(file);
  const operations: Operation[] = [];
  for (let at = 0; at < journal.length;) {
    const kind = journal.readUInt32LE(at);
    const pathStart = at + HEADER_BYTES;
    const pathEnd = pathStart + journal.readUInt32LE(at + 4);
    const offset = journal.readUIntLE(at + 8, 6);
    const end = pathEnd + journal.readUIntLE(at + 16, 6);
    const path = relative(directory, journal.toString('utf8', pathStart, pathEnd));
    const bytes = journal.subarray(pathEnd, end);
    if (kind === 1) operations.push({ kind: 'write', path, offset, bytes });
    else if (kind === 2) operations.push({ kind: 'sync', path });
    else operations.push({ kind: 'rename', path, to: relative(directory, bytes.toString('utf8')) });
    at = end;
  }
  return operations;
}

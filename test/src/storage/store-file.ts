// Access to the store file of a member, for tests that damage it.
import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';

export function storeFile(dataDir: string): string {
  return join(dataDir, 'member', 'snap', 'db.lmdb', 'data.mdb');
}

/** Replaces every occurrence in place, so that a running member sees it through its map. */
export function overwrite(file: string, text: string, replacement: string): void {
  const bytes = readFileSync(file);
  assert.ok(bytes.includes(text), `${file} holds ${text}`);
  const descriptor = openSync(file, 'r+');
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1))
    writeSync(descriptor, replacement, at);
  closeSync(descriptor);
}

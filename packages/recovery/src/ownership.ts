/**
 * Fixes the ownership of files that an offline command writes as root. They have mode 0600 like all member files, so a member
 * that runs as another user could not open them.
 */
import {
  closeSync,
  constants,
  existsSync,
  fchownSync,
  fstatSync,
  openSync,
  readdirSync,
  type Stats,
  statSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Observer } from './observer.ts';

/**
 * Call this before a command writes. The returned function changes the owner of root's files in these directories to the owner of
 * their parent directory. It skips the directories that already existed, `lost+found`, and the targets of links.
 */
export function keepOwnership(dataDir: string, walDir: string, observer: Observer): () => void {
  if (process.geteuid?.() !== 0) return () => {};
  // Each of these may be a link or a mount point.
  const roots = [dataDir, join(dataDir, 'member'), join(dataDir, 'member', 'snap'), walDir].map((path) =>
    resolve(path),
  );
  const existing = roots.filter((path) => existsSync(path));
  const missing = roots.filter((path) => !existing.includes(path)).map(firstMissing);
  // The data directory and the WAL directory may also hold unrelated files, which keep their owner.
  const kept = new Set([
    ...existing,
    ...[dataDir, walDir].flatMap(entriesOf).filter((path) => !/\.(wal|tmp)$/.test(path)),
  ]);
  return () => {
    try {
      for (const path of [...missing, ...existing.flatMap(entriesOf)])
        if (!kept.has(path) && existsSync(path)) handOver(path, statSync(dirname(path)));
    } catch (error) {
      observer.warn(
        `cannot give the files in ${dataDir} to its owner; run chown before you start the member: ${(error as Error).message}`,
      );
    }
  };
}

const firstMissing = (path: string): string =>
  existsSync(dirname(path)) ? path : firstMissing(dirname(path));

function entriesOf(directory: string): string[] {
  const entries = existsSync(directory) ? readdirSync(directory, { withFileTypes: true }) : [];
  return entries.flatMap((entry) =>
    (entry.isFile() || entry.isDirectory()) && entry.name !== 'lost+found'
      ? [resolve(directory, entry.name)]
      : [],
  );
}

function handOver(path: string, owner: Stats): void {
  if (owner.uid === 0) return;
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const found = fstatSync(descriptor);
    // List the directory through its descriptor, because its owner could replace it with a link meanwhile.
    const opened = existsSync('/proc/self/fd') ? `/proc/self/fd/${descriptor}` : path;
    if (found.isDirectory()) for (const entry of entriesOf(opened)) handOver(entry, owner);
    if (found.uid === 0 && (found.isDirectory() || found.nlink === 1))
      fchownSync(descriptor, owner.uid, owner.gid);
  } finally {
    closeSync(descriptor);
  }
}

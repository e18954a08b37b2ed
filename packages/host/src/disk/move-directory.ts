// Moves a directory that an earlier process has made. It may be in the lower layer of an overlay, such as a container's image.
// Renaming it then fails with EXDEV, although its files can be linked, renamed and removed.
import { linkSync, lstatSync } from 'node:fs';
import { type Disk, DiskError, joinPath, parentPath } from '@quorate/base';
import { attempt } from './disk-node.ts';
import { renameDurably } from './durable-file.ts';

/**
 * Creates `to` with all the files of `from`, atomically and durably. If `from` cannot be renamed, its files are hard-linked.
 * @returns whether `from` is gone
 * @throws DiskError
 */
export function renameOrLinkDirectory(disk: Disk, from: string, to: string): boolean {
  try {
    renameDurably(disk, from, to);
    return true;
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'EXDEV') throw error;
  }
  const unfinished = `${from}.linking`;
  disk.removeTree(unfinished);
  try {
    linkTree(disk, from, unfinished);
  } catch (error) {
    disk.removeTree(unfinished);
    throw error;
  }
  renameDurably(disk, unfinished, to);
  return false;
}

/**
 * After a crash, either `from` is unchanged or `to` is complete. In the second case, some of `from` may remain.
 * @param first the subdirectories of `from` that must be removed before the rest. Their files are removed in name order.
 * @throws DiskError
 */
export function moveDirectory(disk: Disk, from: string, to: string, first: readonly string[] = []): void {
  if (renameOrLinkDirectory(disk, from, to)) return;
  for (const directory of first.map((name) => joinPath(from, name))) {
    for (const name of isRealDirectory(directory) ? disk.list(directory) : [])
      removeDurably(disk, joinPath(directory, name));
    removeDurably(disk, directory);
  }
  removeDurably(disk, from);
}

function linkTree(disk: Disk, from: string, to: string): void {
  disk.makeDirectory(to);
  for (const name of disk.list(from)) {
    const [source, target] = [joinPath(from, name), joinPath(to, name)];
    if (isRealDirectory(source)) linkTree(disk, source, target);
    else attempt('link', source, () => linkSync(source, target));
  }
  disk.syncDirectory(to);
}

/** A symbolic link is moved itself, and its target is left alone. */
function isRealDirectory(path: string): boolean {
  return attempt('stat', path, () => lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true);
}

function removeDurably(disk: Disk, path: string): void {
  disk.removeTree(path);
  disk.syncDirectory(parentPath(path));
}

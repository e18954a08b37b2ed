// The file `member/home`: how the file system identifies the directory in which this member last served. A directory that was
// renamed, or mounted on another host, keeps that identity. A copy of its files does not, and its original may still be in use.
import { statSync } from 'node:fs';
import { DiskError, joinPath, readWholeFile, utf8Bytes, utf8Text, writeFileDurably } from '@quorate/base';
import type { DataPaths } from '../../datadir/data-dir.ts';
import type { HealParts } from '../parts.ts';

type Parts = Pick<HealParts, 'disk' | 'paths' | 'logger' | 'identifyDirectory'>;

export const homePath = ({ memberDir }: DataPaths): string => joinPath(memberDir, 'home');

/** The device number is left out, because it changes when a disk is attached elsewhere. */
export function identifyDirectory(path: string): string {
  const found = statSync(path, { bigint: true, throwIfNoEntry: false });
  return `${found?.ino} ${found?.birthtimeNs}`;
}

/** False for data of an earlier release, which has no record. */
export function isCopy(parts: Parts): boolean {
  const recorded = recordedHome(parts);
  return recorded !== undefined && recorded !== presentHome(parts);
}

export function recordHome(parts: Parts): void {
  const home = presentHome(parts);
  if (home === undefined || home === recordedHome(parts)) return;
  try {
    writeFileDurably(parts.disk, homePath(parts.paths), [utf8Bytes(`${home}\n`)]);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    parts.logger.warn('self-heal: cannot record the identity of the data directory', {
      error: error.message,
    });
  }
}

const presentHome = (parts: Parts): string | undefined => parts.identifyDirectory?.(parts.paths.memberDir);

function recordedHome({ disk, paths }: Parts): string | undefined {
  const path = homePath(paths);
  return disk.stat(path) === undefined ? undefined : utf8Text(readWholeFile(disk, path)).trim();
}

// The file `self-heal-peers`: one line of peer URLs for each member of the cluster that this member is joining. Once the former
// identity is removed, nobody dials this member, and after a crash its --initial-cluster alone might let it found a cluster.
import { type Disk, joinPath, readWholeFile, utf8Bytes, utf8Text, writeFileDurably } from '@quorate/base';
import type { DataPaths } from '../../datadir/data-dir.ts';

const pathOf = ({ dataDir }: DataPaths): string => joinPath(dataDir, 'self-heal-peers');

/** @throws DiskError */
export function rememberPeers(disk: Disk, paths: DataPaths, peers: readonly (readonly string[])[]): void {
  writeFileDurably(disk, pathOf(paths), [utf8Bytes(peers.map((urls) => `${urls}\n`).join(''))]);
}

/** @throws DiskError */
export function knownPeers(disk: Disk, paths: DataPaths): string[][] {
  if (disk.stat(pathOf(paths)) === undefined) return [];
  const lines = utf8Text(readWholeFile(disk, pathOf(paths))).split('\n');
  return lines.filter((line) => line !== '').map((line) => line.split(','));
}

/** @throws DiskError */
export function forgetPeers(disk: Disk, paths: DataPaths): void {
  if (disk.stat(pathOf(paths)) !== undefined) disk.remove(pathOf(paths));
}

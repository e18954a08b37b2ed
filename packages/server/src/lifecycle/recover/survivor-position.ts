// The file `member/recovered-from`: where the log stood when `etcdutl recover` began this history. Survivors that were each
// recovered compare their positions, so that only one of them goes on.

import type { Disk } from '@quorate/base';
import { readHistory } from '@quorate/storage';
import { parseSurvivorPosition, type SurvivorPosition } from '../../contracts/healing.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { sideFile } from '../../datadir/side-files.ts';

export interface StoredPosition extends SurvivorPosition {
  /** The peer URLs of the cluster before the recovery. */
  readonly peers: readonly string[];
  /** A fingerprint of the keys, users and roles at the end of the recovery (`contentsOf`). */
  readonly contents: string | undefined;
}

/** A resumed recovery keeps the position of its first run. @throws DiskError */
export function recordRecovery(
  disk: Disk,
  paths: DataPaths,
  position: Omit<SurvivorPosition, 'hasStarted'>,
): void {
  if (storedPosition(disk, paths)?.historyId !== position.historyId) write(disk, paths, position);
}

/** Adds what the member needs to recognize another survivor later. @throws DiskError */
export function completeRecovery(disk: Disk, paths: DataPaths, contents: string): void {
  const peers = sideFile(disk, paths, 'former-peers').lines();
  write(disk, paths, { ...storedPosition(disk, paths), peers, contents });
}

function write(disk: Disk, paths: DataPaths, position: Partial<StoredPosition>): void {
  sideFile(disk, paths, 'recovered-from').write(`${JSON.stringify(position)}\n`);
}

/**
 * Undefined unless a recovery of this data directory began its history, and it has not been marked as superseded since.
 * @throws DiskError
 */
export function survivorPosition(disk: Disk, paths: DataPaths): StoredPosition | undefined {
  const position = storedPosition(disk, paths);
  if (position === undefined || position.historyId !== readHistory(disk, paths.memberDir)?.history.id)
    return undefined;
  if (sideFile(disk, paths, 'superseded').exists()) return undefined;
  return { ...position, hasStarted: !sideFile(disk, paths, 'former-peers').exists() };
}

function storedPosition(disk: Disk, paths: DataPaths): StoredPosition | undefined {
  const text = sideFile(disk, paths, 'recovered-from').read();
  if (text === undefined) return undefined;
  try {
    const value: unknown = JSON.parse(text);
    const position = parseSurvivorPosition(value);
    const { peers, contents } = value as Record<keyof StoredPosition, unknown>;
    return (
      position && {
        ...position,
        peers: Array.isArray(peers) ? peers.map(String) : [],
        contents: typeof contents === 'string' ? contents : undefined,
      }
    );
  } catch {
    return undefined;
  }
}

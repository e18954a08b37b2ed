// The file `member/recovered-from`: where the log stood when `etcdutl recover` began this history. Survivors that were each
// recovered compare their positions, so that only one of them goes on.
import { type Disk, joinPath, readWholeFile, utf8Bytes, utf8Text, writeFileDurably } from '@quorate/base';
import { readHistory } from '@quorate/storage';
import { parseSurvivorPosition, type SurvivorPosition } from '../../contracts/healing.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { supersededPath } from '../../datadir/superseded.ts';

export interface StoredPosition extends SurvivorPosition {
  /** The peer URLs of the cluster before the recovery. */
  readonly peers: readonly string[];
  /** What `contentsOf` gave at the end of the recovery. */
  readonly contents: string | undefined;
}

const positionPath = ({ memberDir }: DataPaths): string => joinPath(memberDir, 'recovered-from');

/** Exists from a recovery until the member's first start, and holds a peer URL on each line. */
export const formerPeersPath = ({ memberDir }: DataPaths): string => joinPath(memberDir, 'former-peers');

/** A recovery that continues keeps its first position. @throws DiskError */
export function recordRecovery(
  disk: Disk,
  paths: DataPaths,
  position: Omit<SurvivorPosition, 'hasStarted'>,
): void {
  if (storedPosition(disk, paths)?.historyId !== position.historyId) write(disk, paths, position);
}

/** Adds what the member needs to recognize another survivor later. @throws DiskError */
export function completeRecovery(disk: Disk, paths: DataPaths, contents: string): void {
  const peers = utf8Text(readWholeFile(disk, formerPeersPath(paths)))
    .split('\n')
    .filter(Boolean);
  write(disk, paths, { ...storedPosition(disk, paths), peers, contents });
}

function write(disk: Disk, paths: DataPaths, position: Partial<StoredPosition>): void {
  writeFileDurably(disk, positionPath(paths), [utf8Bytes(`${JSON.stringify(position)}\n`)]);
}

/** Undefined unless a recovery of this data directory began its history, and it has not given way since. @throws DiskError */
export function survivorPosition(disk: Disk, paths: DataPaths): StoredPosition | undefined {
  const position = storedPosition(disk, paths);
  if (position === undefined || position.historyId !== readHistory(disk, paths.memberDir)?.history.id)
    return undefined;
  if (disk.stat(supersededPath(paths.memberDir)) !== undefined) return undefined;
  return { ...position, hasStarted: disk.stat(formerPeersPath(paths)) === undefined };
}

function storedPosition(disk: Disk, paths: DataPaths): StoredPosition | undefined {
  if (disk.stat(positionPath(paths)) === undefined) return undefined;
  const text = utf8Text(readWholeFile(disk, positionPath(paths)));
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

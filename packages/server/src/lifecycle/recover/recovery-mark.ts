// The file `member/recovered-from`: where the log stood when `etcdutl recover` began this history. Survivors that were each
// recovered compare their marks, so that only one of them goes on.
import { type Disk, joinPath, readWholeFile, utf8Bytes, utf8Text, writeFileDurably } from '@quorate/base';
import { readHistory } from '@quorate/storage';
import { parseRecoveryMark, type RecoveryMark } from '../../contracts/healing.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { supersededPath } from '../../datadir/superseded.ts';

export interface StoredMark extends RecoveryMark {
  /** The peer URLs of the cluster before the recovery. */
  readonly peers: readonly string[];
  /** What `contentsOf` gave at the end of the recovery. */
  readonly contents: string | undefined;
}

const markPath = ({ memberDir }: DataPaths): string => joinPath(memberDir, 'recovered-from');

/** Exists from a recovery until the member's first start, and holds a peer URL on each line. */
export const formerPeersPath = ({ memberDir }: DataPaths): string => joinPath(memberDir, 'former-peers');

/** A recovery that continues keeps its first mark. @throws DiskError */
export function recordRecovery(disk: Disk, paths: DataPaths, mark: Omit<RecoveryMark, 'hasStarted'>): void {
  if (storedMark(disk, paths)?.historyId !== mark.historyId) write(disk, paths, mark);
}

/** Adds what the member needs to recognize another survivor later. @throws DiskError */
export function completeRecovery(disk: Disk, paths: DataPaths, contents: string): void {
  const peers = utf8Text(readWholeFile(disk, formerPeersPath(paths)))
    .split('\n')
    .filter(Boolean);
  write(disk, paths, { ...storedMark(disk, paths), peers, contents });
}

function write(disk: Disk, paths: DataPaths, mark: Partial<StoredMark>): void {
  writeFileDurably(disk, markPath(paths), [utf8Bytes(`${JSON.stringify(mark)}\n`)]);
}

/** Undefined unless a recovery of this data directory began its history, and it has not given way since. @throws DiskError */
export function recoveryMark(disk: Disk, paths: DataPaths): StoredMark | undefined {
  const mark = storedMark(disk, paths);
  if (mark === undefined || mark.historyId !== readHistory(disk, paths.memberDir)?.history.id)
    return undefined;
  if (disk.stat(supersededPath(paths.memberDir)) !== undefined) return undefined;
  return { ...mark, hasStarted: disk.stat(formerPeersPath(paths)) === undefined };
}

function storedMark(disk: Disk, paths: DataPaths): StoredMark | undefined {
  if (disk.stat(markPath(paths)) === undefined) return undefined;
  const text = utf8Text(readWholeFile(disk, markPath(paths)));
  try {
    const value: unknown = JSON.parse(text);
    const mark = parseRecoveryMark(value);
    const { peers, contents } = value as Record<keyof StoredMark, unknown>;
    return (
      mark && {
        ...mark,
        peers: Array.isArray(peers) ? peers.map(String) : [],
        contents: typeof contents === 'string' ? contents : undefined,
      }
    );
  } catch {
    return undefined;
  }
}

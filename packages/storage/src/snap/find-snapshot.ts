// Finds a snapshot without touching the directory, which may belong to a member that is running.
import { type Disk, joinPath, readWholeFile } from '@quorate/base';
import type { RaftSnapshot } from '@quorate/proto';
import { MAX_SNAP_FILE_BYTES } from './limits.ts';
import { decodeSnapFile, SnapFileError } from './snap-file.ts';

export const SNAP_SUFFIX = '.snap';

/** The place of a snapshot in the log. */
export interface SnapPosition {
  readonly index: number;
  readonly term: number;
}

/**
 * The newest usable snapshot in a directory, limited to the given log positions if there are any. Damaged files are skipped and
 * reported. @throws DiskError
 */
export function findNewestSnapshot(
  disk: Disk,
  directory: string,
  positions?: readonly SnapPosition[],
  onDamaged: (path: string, error: SnapFileError) => void = () => {},
): RaftSnapshot | undefined {
  const names = disk.list(directory).filter((name) => name.endsWith(SNAP_SUFFIX));
  for (const name of names.reverse()) {
    const path = joinPath(directory, name);
    let snapshot: RaftSnapshot;
    try {
      snapshot = readSnapFile(disk, path);
    } catch (error) {
      if (!(error instanceof SnapFileError)) throw error;
      onDamaged(path, error);
      continue;
    }
    const place = snapshot.metadata;
    const wanted =
      positions === undefined ||
      positions.some((one) => one.index === place?.index && one.term === place.term);
    if (wanted) return snapshot;
  }
  return undefined;
}

function readSnapFile(disk: Disk, path: string): RaftSnapshot {
  const size = disk.stat(path)?.size ?? 0;
  if (size > MAX_SNAP_FILE_BYTES) throw new SnapFileError(`a file of ${size} bytes is not a snapshot file`);
  return decodeSnapFile(readWholeFile(disk, path));
}

// The file `member/recovering`, which exists while `etcdutl recover` changes a member. It keeps the member from starting half
// recovered, and lets a second run continue the first.
import {
  type Disk,
  FatalError,
  joinPath,
  readWholeFile,
  utf8Bytes,
  utf8Text,
  writeFileDurably,
} from '@quorate/base';
import type { DataPaths } from './data-dir.ts';

export interface RecoveryRecord {
  /** The directory in the data directory that holds the earlier files. */
  readonly copy: string;
  /** The ID of the history that is being replaced; empty if it had none. */
  readonly from: string;
  /** The bumped revision, once it is chosen. */
  readonly revision?: number;
}

const recordPath = ({ memberDir }: DataPaths): string => joinPath(memberDir, 'recovering');

/** @throws DiskError */
export function readRecoveryRecord(disk: Disk, paths: DataPaths): RecoveryRecord | undefined {
  if (disk.stat(recordPath(paths)) === undefined) return undefined;
  return JSON.parse(utf8Text(readWholeFile(disk, recordPath(paths)))) as RecoveryRecord;
}

/** @throws DiskError */
export function writeRecoveryRecord(disk: Disk, paths: DataPaths, record: RecoveryRecord): void {
  writeFileDurably(disk, recordPath(paths), [utf8Bytes(`${JSON.stringify(record)}\n`)]);
}

/** @throws DiskError */
export function removeRecoveryRecord(disk: Disk, paths: DataPaths): void {
  disk.remove(recordPath(paths));
  disk.syncDirectory(paths.memberDir);
}

/** @throws FatalError, DiskError */
export function expectNoRecovery(disk: Disk, paths: DataPaths): void {
  if (disk.stat(recordPath(paths)) === undefined) return;
  throw new FatalError(`the recovery of ${paths.dataDir} was interrupted: run "etcdutl recover" on it again`);
}

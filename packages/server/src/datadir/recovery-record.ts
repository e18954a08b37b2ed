// The file `member/recovering`, which exists while `etcdutl recover` changes a member. It keeps the member from starting half
// recovered, and lets a second run continue the first.

import { type Disk, FatalError } from '@quorate/base';
import { type DataPaths, hasData } from './data-dir.ts';
import { sideFile } from './side-files.ts';

export interface RecoveryRecord {
  /** The directory in the data directory that holds the earlier files. */
  readonly copy: string;
  /** The ID of the history that is being replaced; empty if it had none. */
  readonly from: string;
  /** The bumped revision, once it is chosen. */
  readonly revision?: number;
}

/** @throws DiskError */
export function readRecoveryRecord(disk: Disk, paths: DataPaths): RecoveryRecord | undefined {
  const text = sideFile(disk, paths, 'recovering').read();
  return text === undefined ? undefined : (JSON.parse(text) as RecoveryRecord);
}

/** @throws DiskError */
export function writeRecoveryRecord(disk: Disk, paths: DataPaths, record: RecoveryRecord): void {
  sideFile(disk, paths, 'recovering').write(`${JSON.stringify(record)}\n`);
}

/** @throws FatalError, DiskError */
export function expectNoRecovery(disk: Disk, paths: DataPaths): void {
  if (!sideFile(disk, paths, 'recovering').exists() || !hasData(disk, paths)) return;
  throw new FatalError(`the recovery of ${paths.dataDir} was interrupted: run "etcdutl recover" on it again`);
}

// The record's `recoveredFrom`: where the log stood when `etcdutl recover` began this history. Survivors that were each
// recovered compare their positions, so that only one of them goes on.

import type { Disk } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { SurvivorPosition } from '../../contracts/healing.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { readRecord, updateRecord } from '../../datadir/record.ts';
import type { RecoveredFrom } from '../../datadir/record-fields.ts';
import { urlsOf } from '../decision/stored-data.ts';

export interface StoredPosition extends SurvivorPosition, RecoveredFrom {}

/**
 * Records what the first start checks. A resumed recovery keeps what its first run recorded, because it may have removed
 * members since. @throws FatalError, DiskError
 */
export function recordRecovery(
  disk: Disk,
  paths: DataPaths,
  members: readonly ClusterMember[],
  position: Omit<RecoveredFrom, 'peers'>,
): void {
  const { formerPeers = urlsOf(members), recoveredFrom } = readRecord(disk, paths);
  const first = recoveredFrom?.historyId === position.historyId ? recoveredFrom : position;
  updateRecord(disk, paths, { formerPeers, recoveredFrom: { ...first, peers: formerPeers } });
}

/**
 * Lets the member start, in one replacement of its record.
 * @param contents by which the member recognizes another survivor later
 * @throws FatalError, DiskError
 */
export function completeRecovery(disk: Disk, paths: DataPaths, contents: string): void {
  const { recoveredFrom } = readRecord(disk, paths);
  updateRecord(disk, paths, {
    recoveredFrom: recoveredFrom && { ...recoveredFrom, contents },
    refusal: undefined,
    recovering: undefined,
  });
}

/**
 * Undefined unless a recovery of this data directory began its history, and it has not been marked as superseded since.
 * @throws FatalError, DiskError
 */
export function survivorPosition(disk: Disk, paths: DataPaths): StoredPosition | undefined {
  const { recoveredFrom, history, refusal, formerPeers } = readRecord(disk, paths);
  if (recoveredFrom === undefined || recoveredFrom.historyId !== history?.history.id) return undefined;
  return refusal === undefined ? { ...recoveredFrom, hasStarted: formerPeers === undefined } : undefined;
}

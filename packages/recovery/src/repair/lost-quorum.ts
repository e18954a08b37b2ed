/** Makes the survivor of a lost quorum a cluster of one. */

import { systemClock, systemRandom } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import {
  checkQuorumIsLost,
  type DataPaths,
  describeAloneWrites,
  type FormerPeers,
  NO_FORMER_PEERS,
  type Recovery,
  recoverMember,
  type Survivor,
  silentLogger,
} from '@quorate/server/internal';
import { LmdbBackend, StoreView } from '@quorate/storage';
import type { StoppedMember } from '../stopped-member.ts';

/**
 * Checks that an undamaged survivor's cluster has no quorum.
 * @throws FatalError (rejects)
 */
export async function checkSurvivor(survivor: Survivor, member: StoppedMember): Promise<FormerPeers> {
  return survivor.isRecovering
    ? NO_FORMER_PEERS
    : checkQuorumIsLost(survivor.memberId, await memberRecords(member));
}

/** What the survivor of a pair knows of the writes that the `unseen` members made alone. @throws DiskError */
export function aloneWritesOf(
  paths: DataPaths,
  { history, lastIndex: index, lastTerm: term }: Pick<Survivor, 'history' | 'lastIndex' | 'lastTerm'>,
  unseen: readonly bigint[],
): string | undefined {
  return describeAloneWrites(nodeDisk, paths, { historyId: history?.id, last: { index, term }, unseen });
}

export function recoverSurvivor(
  { dataDir }: Survivor,
  member: StoppedMember,
  bumpRevision: number,
): Promise<Recovery | undefined> {
  member.releaseWal();
  return recoverMember({
    disk: nodeDisk,
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
    dataDir,
    walDir: member.walDirectory,
    bumpRevision,
    openBackend: (directory, options) => new LmdbBackend({ ...options, directory }),
  });
}

async function memberRecords({ storeDirectory }: StoppedMember): Promise<Uint8Array[]> {
  const view = new StoreView(storeDirectory);
  try {
    view.pin();
    return Array.from(view.entries('members'), ([, value]) => Uint8Array.from(value));
  } finally {
    await view.close();
  }
}

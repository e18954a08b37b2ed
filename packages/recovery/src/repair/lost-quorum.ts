/** Makes the survivor of a lost quorum a cluster of one. */

import { systemClock, systemRandom, utf8Text } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import {
  type ClusterMember,
  type DataPaths,
  describeAloneWrites,
  expectNoQuorum,
  type FormerPeers,
  NO_FORMER_PEERS,
  parseMemberContext,
  type Recovery,
  readRecord,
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
    : expectNoQuorum(survivor.memberId, await membersOf(member), 'Start this member as usual');
}

/** What the survivor of a pair knows of the writes that it lacks, such as those that the `unseen` members made alone. @throws DiskError */
export function aloneWritesOf(
  paths: DataPaths,
  { history, lastIndex: index, lastTerm: term }: Pick<Survivor, 'history' | 'lastIndex' | 'lastTerm'>,
  unseen: readonly bigint[],
): string | undefined {
  const { witness } = readRecord(nodeDisk, paths);
  const floor = witness?.history === history?.id ? (witness?.newest?.floor ?? 0) : 0;
  const isHolders = unseen.some((id) => id === witness?.peerAlone?.holder.id);
  if (floor > index && !isHolders)
    return `The witness's record showed that the pair had committed index ${floor}, but this member's log ends at index ${index}, so a disk went back in time. The acknowledged writes in between are lost, unless a newer disk still has them`;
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

async function membersOf({ storeDirectory }: StoppedMember): Promise<ClusterMember[]> {
  const view = new StoreView(storeDirectory);
  try {
    view.pin();
    return Array.from(view.entries('members'), ([, value]) => parseMemberContext(utf8Text(value)).member);
  } finally {
    await view.close();
  }
}

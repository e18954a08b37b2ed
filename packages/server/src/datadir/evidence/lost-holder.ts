// What an operator is told when the holder of a pair's record is gone. Only its disk has the writes that it acknowledged alone.
import { type Disk, hex64 } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { LogPosition } from '../../contracts/peer-report.ts';
import type { DataPaths } from '../data-dir.ts';
import { readRecord } from '../record.ts';
import { mayHold } from './log-position.ts';

/** @param survivor names the other member of the pair */
export function lostHolderAdvice({ id, peerURLs }: ClusterMember, survivor: string): string {
  return (
    `Member ${hex64(id)} (${peerURLs}) holds the witness's record, so its data may be the only copy of acknowledged writes. ` +
    `If that data still exists, start that member on it. If it is lost, stop ${survivor}, and run "etcdutl recover" on it, which gives those writes up`
  );
}

export interface GivenUp {
  readonly historyId: string | undefined;
  /** The last entry that the recovery keeps. */
  readonly last: LogPosition;
  /** The members that it removes without having seen their logs. */
  readonly unseen: readonly bigint[];
}

/**
 * Says what a stopped member knows of the writes that its peer made alone. That is only what it last read in the record.
 * @returns undefined unless it was one of a pair with a witness
 * @throws DiskError
 */
export function describeAloneWrites(
  disk: Disk,
  paths: DataPaths,
  { historyId, last, unseen }: GivenUp,
): string | undefined {
  const facts = readRecord(disk, paths).witness;
  if (facts === undefined || facts.history !== historyId) return undefined;
  const { holder, floor } = facts.peerAlone ?? {};
  if (holder === undefined || floor === undefined || !unseen.includes(holder.id))
    return unseen.length === 1
      ? `This member has no note that ${unseen.map(hex64)} held the witness's record, but that member may have served alone while this one was down or cut off from the witness`
      : undefined;
  const extent = mayHold(last, floor)
    ? 'The record showed no entry that this member lacks, but it is updated only about once a minute'
    : `It had reached at least revision ${floor.revision} (index ${floor.index}), and this member's log ends at index ${last.index}`;
  return (
    `When this member last read the witness's record, ${hex64(holder.id)} had held it since ${new Date(holder.sinceMs).toISOString()}. ` +
    `The writes that it acknowledged alone are only on its disk. ${extent}`
  );
}

// The record's `recoveryPoints`: for each recovery, the last log position of the replaced history that it knew of. Every
// member of the new history keeps a copy, because an old member that has applied more may return after the recovered one is gone.

import { parseRecoveryPoints, type RecoveryPoint } from '../contracts/peer-report.ts';

/** Puts `added` first, in place of any known points of the same recoveries, and drops the oldest beyond the limit. */
export function withRecoveryPoints(
  known: readonly RecoveryPoint[],
  added: readonly RecoveryPoint[],
): RecoveryPoint[] {
  const others = known.filter((one) => !added.some(({ historyId }) => historyId === one.historyId));
  return parseRecoveryPoints([...added, ...others]);
}

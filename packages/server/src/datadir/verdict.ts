// The verdict on a data directory, as a pure function of facts. inventory.ts reads the facts and words the verdict.
//
// A start replays the log onto the store. That yields the member's state only if the store's applied index lies within the log,
// and at or after every change that no entry describes. For example, a member takes a snapshot at index 100, purges the entries
// before it, and crashes at 120. Any store from 100 to 120 is whole after the replay. One at 90 lacks ten entries for good, and
// one at 130 proves that the log has lost acknowledged entries.
import { assert } from '@quorate/base';
import type { WalPosition } from '@quorate/storage';

/** An index of 0 means that there is no such thing. */
export interface LogFacts {
  /** The usable `.snap` file after which the replay begins. */
  readonly snapshotIndex: number;
  /** The last entry, or else that snapshot. */
  readonly end: WalPosition;
  /** The index of a restore whose `.snap` file is gone, so that the replay would begin before the restore. */
  readonly restoreIndex: number;
  /** That file held v2 data, which is in neither the store nor the log. */
  readonly hadRestoredV2: boolean;
  /** The index of the last recovery whose `.snap` file is gone, so that the replay would begin before the recovery. */
  readonly recoveryIndex: number;
  /**
   * A `.snap` file after `end` that this member took as the sole voter. It proves a loss, because a crash can leave only a
   * snapshot received from a leader ahead of the log.
   */
  readonly ownSnapshotIndex: number;
  /** The log and the store both list this member and no other. */
  readonly isAlone: boolean;
  /** The store has applied this member's addition, and yet lists only other members. */
  readonly isStoreForeign: boolean;
}

export interface DirectoryFacts {
  /** The last applied entry. A missing or empty store is at index 0. */
  readonly store: WalPosition | 'damaged';
  readonly log: LogFacts | 'missing' | 'unreadable';
}

export type StoreFault = 'damaged' | 'empty' | 'behind';
export type LogFault =
  'missing' | 'unreadable' | 'lacks restored v2 data' | 'behind snapshot' | 'behind store' | 'foreign';

export interface DirectoryVerdict {
  readonly store: StoreFault | undefined;
  readonly log: LogFault | undefined;
  /** What a start does before it serves. Without a remedy, any fault refuses the start. */
  readonly remedy?: 'continue from store' | 'rebuild snapshot';
}

export function judgeDirectory({ store, log }: DirectoryFacts): DirectoryVerdict {
  const damage = store === 'damaged' ? store : undefined;
  const { index: applied, term } = store === 'damaged' ? { index: 0, term: 0 } : store;
  assert(applied >= 0, 'an applied index is not negative');
  if (log === 'missing') return { store: damage, log: damage !== undefined || applied > 0 ? log : undefined };
  if (log === 'unreadable') return { store: damage ?? (applied === 0 ? 'empty' : undefined), log };

  const faults: DirectoryVerdict = {
    store: damage ?? (applied < requiredIndex(log) ? 'behind' : undefined),
    log: snapshotFault(log, applied),
  };
  if (faults.store !== undefined || faults.log !== undefined) return faults;
  assert(
    applied >= log.snapshotIndex && applied >= log.restoreIndex && applied >= log.recoveryIndex,
    'a usable store holds everything that the entries do not',
  );
  if (applied > log.end.index) {
    // No other member can hold anything that the store lacks.
    const continues = log.isAlone && term >= log.end.term;
    return { ...faults, log: 'behind store', ...(continues && { remedy: 'continue from store' }) };
  }
  assert(log.ownSnapshotIndex === 0, 'no file is ahead of a usable log');
  if (log.isStoreForeign) return { ...faults, log: 'foreign' };
  return log.restoreIndex > 0 || log.recoveryIndex > 0 ? { ...faults, remedy: 'rebuild snapshot' } : faults;
}

/** The index that the store must have applied, because a replay cannot reproduce the state up to it. */
export function requiredIndex({ snapshotIndex, end, restoreIndex, recoveryIndex }: LogFacts): number {
  assert(snapshotIndex <= end.index, 'a log does not end before its snapshot');
  for (const index of [restoreIndex, recoveryIndex])
    assert(index === 0 || (index > snapshotIndex && index <= end.index), 'a crossed change is in the log');
  return Math.max(snapshotIndex, restoreIndex, recoveryIndex);
}

function snapshotFault(log: LogFacts, applied: number): LogFault | undefined {
  if (log.restoreIndex > 0 && log.hadRestoredV2) return 'lacks restored v2 data';
  return log.ownSnapshotIndex > applied ? 'behind snapshot' : undefined;
}

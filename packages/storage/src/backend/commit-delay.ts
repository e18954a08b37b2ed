// Spaces scheduled commits out while each has a high fixed cost. The WAL makes writes durable, so a delay costs only memory.
import {
  cheapFreeEntries,
  defaultCommitIntervalMs,
  delayedCommitBytes,
  maxCommitDelayMs,
  snapshotAgeDelayShare,
} from './limits.ts';

export interface CommitCosts {
  /** The size of the writes that are waiting to be committed. */
  readonly pendingBytes: number;
  /** How much of the free list the last commit loaded. lmdb searches the loaded part in quadratic time. */
  readonly loadedFreeEntries: number;
  /** The age of the oldest open snapshot, or 0. Until it is closed, every page that a commit copies enlarges the file. */
  readonly snapshotAgeMs: number;
}

/**
 * The least time between two scheduled commits.
 *
 * Example: a commit that has loaded four times `cheapFreeEntries` took 16 times as long to search them. The next one waits for 16
 * intervals, or for 16 times `delayedCommitBytes`, so the search takes the same share of the time as a cheap one in every commit.
 */
export function commitDelayMs({ pendingBytes, loadedFreeEntries, snapshotAgeMs }: CommitCosts): number {
  const searchCost = (loadedFreeEntries / cheapFreeEntries) ** 2;
  const forSearch = pendingBytes < searchCost * delayedCommitBytes ? searchCost * defaultCommitIntervalMs : 0;
  const forSnapshot = pendingBytes < delayedCommitBytes ? snapshotAgeDelayShare * snapshotAgeMs : 0;
  return Math.min(maxCommitDelayMs, Math.max(forSearch, forSnapshot));
}

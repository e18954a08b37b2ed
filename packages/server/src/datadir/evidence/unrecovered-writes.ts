// Whether a member of a replaced history holds writes that the recovery did not know of. No I/O and no state.
import type { LogPosition, RecoveryPoint } from '../../contracts/peer-report.ts';
import { comparePositions, mayHold } from './log-position.ts';

/** The last entries of a log that hold a write. Entries for elections and membership changes do not count as writes. */
export interface LastWrites {
  readonly applied: LogPosition;
  /** Committed or not. */
  readonly last: LogPosition;
  /** The last entry of any kind that the WAL marks as committed. After a crash, the member may have applied later ones. */
  readonly committed: LogPosition;
  /** The last entry of any kind that the cluster may have committed. */
  readonly end: LogPosition;
  /** The terms of the log's snapshot and entries. */
  readonly terms: ReadonlySet<number>;
}

const describe = ({ index, term }: LogPosition): string => `index ${index} of term ${term}`;

const describeEnd = (last: LogPosition): string =>
  `the recovery knew of none after ${last.index === 0 ? 'the backup that was restored' : describe(last)}`;

/** @param historyId of the member's data; undefined if that has none */
export function pointFor(
  historyId: string | undefined,
  points: readonly RecoveryPoint[] = [],
): RecoveryPoint | undefined {
  return points.find(({ predecessor }) => predecessor === (historyId ?? ''));
}

/** Names the applied writes that the recovery lacks. Undefined if there are none. */
export function appliedBeyond({ last }: RecoveryPoint, applied: LogPosition): string | undefined {
  if (mayHold(last, applied)) return undefined;
  return `has applied writes up to ${describe(applied)}, but ${describeEnd(last)}`;
}

/** Names the entries that the recovery lacks, and that a lost leader may have committed. Undefined if there are none. */
export function storedBeyond({ last }: RecoveryPoint, stored: LogPosition): string | undefined {
  if (comparePositions(stored, last) <= 0) return undefined;
  return `may have applied writes up to ${describe(stored)}, but ${describeEnd(last)}`;
}

/**
 * Like `appliedBeyond`, for a stopped member. A write counts even if it is not marked as committed, because the mark follows the
 * acknowledgement. A log that ends in an earlier term than the recovered one has nothing to add: the leader of that later term had
 * every committed entry. Otherwise every write counts unless the recovered log certainly has it.
 *
 * Example: the recovered log ends at index 10 of term 3. This one has a write at index 10 of term 2, which term 4 committed. The write
 * seems older, but without an entry of term 3, nothing shows that the logs match there (Raft, figure 8).
 */
export function acknowledgedBeyond(
  point: RecoveryPoint,
  { applied, last, committed, end, terms }: LastWrites,
): string | undefined {
  const hasOpenWrites = last.index > committed.index && storedBeyond(point, end) !== undefined;
  if (last.index === 0 || (mayHold(point.last, committed) && !hasOpenWrites)) return undefined;
  if (mayHold(point.last, last) && terms.has(point.last.term)) return undefined;
  return (
    appliedBeyond(point, applied) ??
    `may have applied writes up to ${describe(last)}, but ${describeEnd(point.last)}`
  );
}

// Whether a member of a replaced history holds writes that the recovery did not know of. No I/O and no state.
import type { LogPosition, RecoveryPoint } from '../../contracts/peer-report.ts';
import { comparePositions, mayHold } from './log-position.ts';

/** The last entries of a log that hold a write. Elections and membership changes are no loss. */
export interface LastWrites {
  readonly applied: LogPosition;
  /** Committed or not. */
  readonly last: LogPosition;
}

const describe = ({ index, term }: LogPosition): string => `index ${index} of term ${term}`;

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
  return `has applied writes up to ${describe(applied)}, but the recovery knew of none after ${describe(last)}`;
}

/** Names the entries that the recovery lacks, and that a lost leader may have committed. Undefined if there are none. */
export function storedBeyond({ last }: RecoveryPoint, stored: LogPosition): string | undefined {
  if (comparePositions(stored, last) <= 0) return undefined;
  return `holds writes up to ${describe(stored)} that may have been acknowledged, but the recovery knew of none after ${describe(last)}`;
}

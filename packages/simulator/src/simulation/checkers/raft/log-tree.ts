// Every log that a cluster ever had, as one tree. A leader only appends, so its log is the log that it was elected with plus
// entries of its own term. By log matching, the last entry of any log therefore determines all of it (Raft thesis, 3.5).
import type { Entry } from '@quorate/proto';

/** An entry, and with it the log that ends there. */
export interface Position {
  readonly index: number;
  readonly term: number;
}

export const EMPTY_LOG: Position = { index: 0, term: 0 };

export const describePosition = ({ index, term }: Position): string => `entry ${index} of term ${term}`;

/** The founding entries have this term, which has no leader. */
export const FOUNDING_TERM = 1;

export class LogTree {
  /** The last entry that the founding members start with. A new cluster has one entry for each of them. */
  foundingIndex: number;
  /** The highest entry that a leader has been entitled to commit. */
  committed: Position;
  /** The highest commit index that a member has shown. */
  announced = 0;
  /** Called with each entry that is found in a WAL. */
  onWritten: ((entry: Entry) => void) | undefined;
  /** The log that the leader of each term was elected with. */
  readonly #starts = new Map<number, Position>([[FOUNDING_TERM, EMPTY_LOG]]);

  constructor(founders: number) {
    this.foundingIndex = founders;
    this.committed = { index: founders, term: FOUNDING_TERM };
  }

  /** The founders start from a snapshot at this index. */
  startAt(index: number): void {
    this.foundingIndex = index;
    this.committed = { index, term: FOUNDING_TERM };
  }

  hasLeader(term: number): boolean {
    return this.#starts.has(term);
  }

  /** @returns false if the term already had a leader */
  elect(term: number, log: Position): boolean {
    if (this.#starts.has(term)) return false;
    this.#starts.set(term, log);
    return true;
  }

  /** Term of the entry at `index` in the log of the leader of `leaderTerm`; undefined if that term had no leader. */
  termAt(leaderTerm: number, index: number): number | undefined {
    let term = leaderTerm;
    while (term > 0) {
      const start = this.#starts.get(term);
      if (start === undefined) return undefined;
      if (index > start.index) break;
      term = start.term;
    }
    return term;
  }

  contains(log: Position, entry: Position): boolean {
    return entry.index <= log.index && this.termAt(log.term, entry.index) === entry.term;
  }

  /** The part of `log` up to `index`. */
  prefix(log: Position, index: number): Position {
    return index >= log.index ? log : { index, term: this.termAt(log.term, index) ?? 0 };
  }
}

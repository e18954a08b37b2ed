// The witness's rules 8 to 11, which say what a member does with a record that it has been shown. They are judged at each of its
// calls to the store, and shortly after each read.
import type { Member } from '@quorate/server/internal';
import type { PlainRecord } from './witness.ts';

/** Follows one member instance. It is told only of results that arrived in time. */
export class WitnessReader {
  readonly #member: () => Member | undefined;
  readonly #report: (message: string) => void;
  /** The highest counter of each registration, by its index. */
  readonly #highest = new Map<number, number>();
  #last: PlainRecord | undefined;
  #mayHaveWritten = false;

  constructor(member: () => Member | undefined, report: (message: string) => void) {
    this.#member = member;
    this.#report = report;
  }

  hasSeenLaterThan({ index, counter }: PlainRecord): boolean {
    return (this.#highest.get(index) ?? 0) > counter;
  }

  /** @param record undefined if it is missing or damaged, or if the member may have stopped waiting for the result */
  shown(record: PlainRecord | undefined): void {
    this.#last = record;
    if (record !== undefined && !this.hasSeenLaterThan(record))
      this.#highest.set(record.index, record.counter);
  }

  writeEnded(isApplied: boolean): void {
    this.#mayHaveWritten = isApplied;
  }

  /** @param lostFloor a floor that this instance is shown and no log reaches */
  review(lostFloor: number): void {
    const member = this.#member();
    const status = member?.witnessStatus();
    if (this.#last?.isRetired === true && status?.isAlone === true)
      this.#report('serves alone although it has read that its record is retired');
    if (this.#last?.floor === lostFloor && member?.isLeader() === true && status?.state !== 'not-a-pair')
      this.#report('leads although no log reaches the floor');
    if (status?.state === 'protected' && !this.#mayHaveWritten)
      this.#report('calls the pair protected without a write of its own');
  }

  /** The member sends a write that names it, and whose condition holds for `before`. */
  taking(before: PlainRecord): void {
    const status = this.#member()?.witnessStatus();
    // The leader of a pair that has ended only raises the floor.
    if (this.hasSeenLaterThan(before) && status?.isAlone === false && status.state !== 'not-a-pair')
      this.#report('takes a record that is older than one it has seen');
  }
}

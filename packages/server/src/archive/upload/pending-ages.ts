// Since when the entries that are not archived have been waiting, by the monotonic clock.
import { MAX_AGE_MARKS } from '../limits.ts';

export class PendingAges {
  #marks: { lastIndex: number; readonly sinceMs: number }[] = [];
  #lastIndex = 0;

  /** Undefined if nothing waits. */
  get oldestSinceMs(): number | undefined {
    return this.#marks[0]?.sinceMs;
  }

  applied(lastIndex: number, nowMs: number): void {
    if (lastIndex <= this.#lastIndex) return;
    this.#lastIndex = lastIndex;
    const full = this.#marks[MAX_AGE_MARKS - 1];
    if (full === undefined) this.#marks.push({ lastIndex, sinceMs: nowMs });
    else full.lastIndex = lastIndex;
  }

  /** Makes the newest entry wait again, because the archive has lost it. */
  reopen(nowMs: number): void {
    if (this.#marks.length === 0) this.#marks.push({ lastIndex: this.#lastIndex, sinceMs: nowMs });
  }

  archived(index: number): void {
    this.#lastIndex = Math.max(this.#lastIndex, index);
    this.#marks = this.#marks.filter(({ lastIndex }) => lastIndex > index);
  }
}

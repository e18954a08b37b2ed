// Tracks how long unarchived entries have been waiting, by the monotonic clock.
import { MAX_AGE_GROUPS } from '../limits.ts';

export class PendingAges {
  #groups: { lastIndex: number; readonly sinceMs: number }[] = [];
  #lastIndex = 0;

  /** Undefined if nothing waits. */
  get oldestSinceMs(): number | undefined {
    return this.#groups[0]?.sinceMs;
  }

  applied(lastIndex: number, nowMs: number): void {
    if (lastIndex <= this.#lastIndex) return;
    this.#lastIndex = lastIndex;
    const full = this.#groups[MAX_AGE_GROUPS - 1];
    if (full === undefined) this.#groups.push({ lastIndex, sinceMs: nowMs });
    else full.lastIndex = lastIndex;
  }

  /** Makes the newest entry wait again, because the archive has lost it. */
  reopen(nowMs: number): void {
    if (this.#groups.length === 0) this.#groups.push({ lastIndex: this.#lastIndex, sinceMs: nowMs });
  }

  archived(index: number): void {
    this.#lastIndex = Math.max(this.#lastIndex, index);
    this.#groups = this.#groups.filter(({ lastIndex }) => lastIndex > index);
  }
}

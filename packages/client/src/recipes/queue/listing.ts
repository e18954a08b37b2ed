/** The jobs that a client found unclaimed a moment ago. The more of them it uses, the more it lists next time. */
import { JOB_CANDIDATES, JOB_LISTING_MS, MAX_JOB_CANDIDATES } from '../../common/limits.ts';
import type { Candidate } from './survey.ts';

export class Listing {
  /** How many jobs the next survey should list. */
  size = JOB_CANDIDATES;
  /** Whether the queue had more jobs than a burst that the clients should not race for. */
  hasBacklog = false;
  #candidates: readonly Candidate[] = [];
  #next = 0;
  #expiresMs = 0;
  /** Counts the skips and listings. */
  #stretch = 0;

  /** Identifies the run of consecutive jobs that `take` is in. */
  get stretch(): number {
    return this.#stretch;
  }

  get isEmpty(): boolean {
    return this.#next >= this.#candidates.length;
  }

  replace(candidates: readonly Candidate[]): void {
    this.#candidates = candidates;
    this.#next = 0;
    this.#expiresMs = performance.now() + JOB_LISTING_MS;
    this.#stretch++;
    this.hasBacklog = candidates.length >= JOB_CANDIDATES;
  }

  take(): Candidate | undefined {
    const { length } = this.#candidates;
    if (this.#next < length && performance.now() <= this.#expiresMs) return this.#candidates[this.#next++];
    if (this.#next >= length && this.hasBacklog && length > 0)
      this.size = Math.min(2 * this.size, MAX_JOB_CANDIDATES);
    else if (this.#next < length / 4) this.size = Math.max(this.size / 2, JOB_CANDIDATES);
    this.clear();
    return undefined;
  }

  clear(): void {
    this.#candidates = [];
    this.#next = 0;
  }

  /**
   * Another client has taken a job of this stretch, and will go on to the following ones. A random distance keeps the clients apart.
   * The next listing has the skipped jobs again if they are still there.
   */
  skip(stretch: number): void {
    if (stretch !== this.#stretch) return;
    this.#stretch++;
    this.#next += Math.floor((Math.random() * Math.max(0, this.#candidates.length - this.#next) * 3) / 4);
    this.size = Math.min(2 * this.size, MAX_JOB_CANDIDATES);
  }
}

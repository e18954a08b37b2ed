// Tracks peers that respond with a recovered history at a peer URL that the recovered member never had.
// Either a copy of the member was listed by mistake, or the member was recovered while its URL was being
// changed. Only a request from the original member proves that the peer is a copy.
import { DUPLICATE_EXIT_MS } from '../limits.ts';

export class SuspectedCopies {
  readonly #suspects = new Map<bigint, { readonly history: string; readonly sinceMs: number }>();
  /** By member, the history that has been proved to be a copy. */
  readonly #proven = new Map<bigint, string>();

  /** While a suspicion is open, this cluster may have been replaced, and must not elect a leader. */
  get isSettled(): boolean {
    return this.#suspects.size === 0;
  }

  /** @returns whether the original has been silent for so long that a person must decide */
  suspect(id: bigint, history: string, nowMs: number): boolean {
    if (this.#proven.get(id) === history) {
      this.forget(id);
      return false;
    }
    const sinceMs = this.#suspects.get(id)?.sinceMs ?? nowMs;
    this.#suspects.set(id, { history, sinceMs });
    return nowMs - sinceMs >= DUPLICATE_EXIT_MS;
  }

  /** A process with this member's history has sent a request under that ID. */
  heardOriginal(id: bigint): void {
    const suspect = this.#suspects.get(id);
    if (suspect !== undefined) this.#proven.set(id, suspect.history);
    this.forget(id);
  }

  forget(id: bigint): void {
    this.#suspects.delete(id);
  }
}

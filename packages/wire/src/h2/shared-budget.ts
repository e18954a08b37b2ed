// A memory budget for data that clients make the server buffer: incomplete or unread requests, or unsent responses.

/** Shared by all connections of a server. */
export class SharedBudget {
  readonly #totalBytes: number;
  #heldBytes = 0;

  constructor(totalBytes: number) {
    this.#totalBytes = totalBytes;
  }

  /**
   * The limit for one connection, which is the unused part of the budget. A single client can thus use half of the
   * total, several heavy clients get less each, and some memory remains for new ones.
   */
  get shareBytes(): number {
    return Math.max(0, this.#totalBytes - this.#heldBytes);
  }

  hold(bytes: number): void {
    this.#heldBytes += bytes;
  }

  release(bytes: number): void {
    this.#heldBytes -= bytes;
  }
}

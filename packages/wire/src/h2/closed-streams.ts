// Tracks recently closed streams. Frames for a stream that we reset may still be in flight and are ignored. Frames for
// a stream that closed normally are a peer error (RFC 9113 §5.1 "closed").

const REMEMBERED = 256;

export class ClosedStreams {
  // Two lazily allocated rings of IDs, so that the frequent normal closes do not evict the resets.
  readonly #ended = new Ring();
  readonly #reset = new Ring();

  add(id: number, reset: boolean): void {
    if (reset) this.#reset.add(id);
    else this.#ended.add(id);
  }

  /** Whether we recently reset the stream. */
  wasReset(id: number): boolean {
    return this.#reset.has(id);
  }

  /** Whether the stream recently closed without a reset from us. */
  ended(id: number): boolean {
    return this.#ended.has(id);
  }
}

class Ring {
  #ids: Int32Array | undefined = undefined;
  #next = 0;

  add(id: number): void {
    this.#ids ??= new Int32Array(REMEMBERED);
    this.#ids[this.#next] = id;
    this.#next = (this.#next + 1) % REMEMBERED;
  }

  has(id: number): boolean {
    return this.#ids?.includes(id) ?? false;
  }
}

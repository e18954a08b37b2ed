// Chooses among a peer's URLs. Requests go to the one that has gone longest without a failure.

export class UrlPicker {
  /** In the order that the peer advertises. */
  urls: readonly string[] = [];
  /** The same URLs in order of preference. */
  #queue = new Set<string>();

  constructor(urls: readonly string[]) {
    this.update(urls);
  }

  /** Replaces the URLs and forgets their failures. */
  update(urls: readonly string[]): void {
    this.urls = urls;
    this.#queue = new Set(urls);
  }

  /** The preferred URL; empty if the peer has none. */
  pick(): string {
    const [first = ''] = this.#queue;
    return first;
  }

  /** Moves `url` to the end of the queue, if the peer still has it. */
  failed(url: string): void {
    if (this.#queue.delete(url)) this.#queue.add(url);
  }
}

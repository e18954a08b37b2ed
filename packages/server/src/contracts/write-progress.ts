// What a member reports about its writes in flight.

export interface WriteProgress {
  /** A request fails after this time. */
  readonly requestTimeoutMs: number;
  /** Requests that `propose` has accepted and that are not applied yet, except forwarded ones that seem to be lost. */
  inFlight(): number;
  /** Whether the store commits more slowly than entries arrive, so that apply would soon have to pause. */
  isStoreBusy(): boolean;
  /** Called after each batch of applied entries. Returns a function to unsubscribe. */
  onApplied(listener: () => void): () => void;
}

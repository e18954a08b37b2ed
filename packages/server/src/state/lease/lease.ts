// One lease: its replicated state (TTL, checkpoint and keys) and, on the primary lessor, its deadline.

import { LargeMap } from './large-map.ts';

/** Receives the outcome of a renewal. Exactly one method is called, once. */
export interface RenewSink {
  renewed(ttlSeconds: number): void;
  /** No such lease (any more). */
  notFound(): void;
  /** This member does not manage expiry; ask the leader. */
  notPrimary(): void;
  /** Too many renewals wait for the same lease. */
  overloaded(): void;
}

/** State of one lease. Only the lessor changes it. */
export class Lease {
  readonly id: bigint;
  /** Granted time to live in seconds, at least the minimum. */
  readonly ttlSeconds: number;
  /** The remaining TTL at the last checkpoint. 0 means that there is none, and the full TTL applies. */
  remainingTtlSeconds = 0;
  /** The lessor epoch in which the fields from here to `reset` are valid. The lessor updates them lazily. */
  epoch = 0;
  /** Monotonic deadline on the primary, Infinity elsewhere. */
  expiryMs = Number.POSITIVE_INFINITY;
  /**
   * The time of the lease's entry in the expiry heap, or Infinity if it has none. Entries with other times are stale.
   */
  queuedMs = Number.POSITIVE_INFINITY;
  /** Whether the lease has its entry in the checkpoint heap (it has at most one). */
  inCheckpointHeap = false;
  /** Whether a lease from an earlier epoch was renewed in this one. Undefined once it is treated like any other. */
  inherited: 'idle' | 'renewed' | undefined = undefined;
  /** This primary has proposed a checkpoint, which may or may not be applied yet. Cleared when a reset is applied. */
  shortening = false;
  /** Identifies the latest proposal to reset the checkpoint, while its outcome is unknown. */
  reset: object | undefined = undefined;
  /** False once revoked. The heap entries of revoked leases are removed lazily. */
  alive = true;
  /** The client that requested the lease, if it did so through this member. Not replicated. */
  owner: string | undefined = undefined;
  /** Attached keys as latin-1 strings. Most leases have one, which needs no map. */
  #keys: string | LargeMap<string, true> | undefined = undefined;
  /** Renewals that wait for the revocation or the checkpoint of this lease. */
  waiters: RenewSink[] | undefined = undefined;

  constructor(id: bigint, ttlSeconds: number) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
  }

  /** The TTL that applies after a leader change. */
  effectiveTtlSeconds(): number {
    return this.remainingTtlSeconds > 0 ? this.remainingTtlSeconds : this.ttlSeconds;
  }

  /** Whether a checkpoint, applied or proposed, may shorten the TTL after a leader change. */
  get mayBeShortened(): boolean {
    return this.remainingTtlSeconds > 0 || this.shortening;
  }

  /** Attaches a key that is not attached. */
  attach(key: string): void {
    if (this.#keys === undefined) {
      this.#keys = key;
      return;
    }
    if (typeof this.#keys === 'string') {
      const first = this.#keys;
      this.#keys = new LargeMap();
      this.#keys.add(first, true);
    }
    this.#keys.add(key, true);
  }

  detach(key: string): void {
    if (this.#keys === key) this.#keys = undefined;
    else if (this.#keys instanceof LargeMap) this.#keys.delete(key);
  }

  detachAll(): void {
    this.#keys = undefined;
  }

  get keyCount(): number {
    return typeof this.#keys === 'string' ? 1 : (this.#keys?.size ?? 0);
  }

  /** Attached keys in no particular order. */
  keys(): Iterable<string> {
    return typeof this.#keys === 'string' ? [this.#keys] : (this.#keys?.keys() ?? []);
  }

  /** Attached keys in byte order. */
  sortedKeys(): string[] {
    return [...this.keys()].sort(compareCodeUnits);
  }
}

// The default sort compares UTF-16 code units too, but converts to strings first; keys are strings already.
function compareCodeUnits(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

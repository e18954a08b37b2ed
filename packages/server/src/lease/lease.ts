// One lease: what the log says about it (ttl, remaining, keys) and, on the primary, when it expires.

import { LargeMap } from './large-map.ts';

/** Told how a renewal ended. Exactly one method is called, once. */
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
  /** Last remaining time written to the log, seconds; 0: none, the full TTL counts. */
  remainingTtlSeconds = 0;
  /** The epoch for which what follows holds, up to `reset`: the lessor brings it up to date when it looks at the lease. */
  epoch = 0;
  /** Monotonic deadline on the primary, Infinity elsewhere. */
  expiryMs = Number.POSITIVE_INFINITY;
  /** For when the lease is in the expiry heap; Infinity: it is not. An entry for another time is out of date. */
  queuedMs = Number.POSITIVE_INFINITY;
  /** Whether the lease has its entry in the checkpoint heap (it has at most one). */
  inCheckpointHeap = false;
  /** For a lease from before this epoch: whether it was renewed since. Undefined once it is treated like any other. */
  inherited: 'idle' | 'renewed' | undefined = undefined;
  /** A shorter remaining time was given to the log and may still be applied: on the primary, until a reset has been. */
  shortening = false;
  /** The newest reset of the remaining time that was given to the log, while it is not known whether it is in. */
  reset: object | undefined = undefined;
  /** False once revoked; heap entries of dead leases are dropped when met. */
  alive = true;
  /** Who was granted it, if that was through this member. Not replicated. */
  owner: string | undefined = undefined;
  /** Attached keys as latin-1 strings. Most leases have one, which needs no map. */
  #keys: string | LargeMap<string, true> | undefined = undefined;
  /** Renewals that wait for the revocation or the checkpoint of this lease. */
  waiters: RenewSink[] | undefined = undefined;

  constructor(id: bigint, ttlSeconds: number) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
  }

  /** The time that counts after a change of leader. */
  effectiveTtlSeconds(): number {
    return this.remainingTtlSeconds > 0 ? this.remainingTtlSeconds : this.ttlSeconds;
  }

  /** Whether less than the full time may count after a change of leader. */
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

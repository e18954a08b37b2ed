// One lease: its replicated state (TTL, checkpoint and keys) and, on the primary lessor, its deadline.
import type { KeySet } from './attached-keys.ts';
import type { ListedKeys } from './key-listing.ts';
import type { LeaseTable } from './lease-table.ts';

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

const INHERITED_STATES = [undefined, 'idle', 'renewed'] as const;
type Inherited = (typeof INHERITED_STATES)[number];

const Flag = { inherited: 0b11, shortening: 0b100, overdue: 0b1000 } as const;

/** A view of a row of the table, valid until the lease is revoked. Only the lessor changes its times. */
export class Lease {
  readonly #table: LeaseTable;
  readonly row: number;

  constructor(table: LeaseTable, row: number) {
    this.#table = table;
    this.row = row;
  }

  get id(): bigint {
    return this.#table.idOf(this.row);
  }

  /** Granted time to live in seconds, at least the minimum. */
  get ttlSeconds(): number {
    return this.#table.ttlSeconds.get(this.row);
  }

  /** The remaining TTL at the last checkpoint. 0 means that there is none, and the full TTL applies. */
  get remainingTtlSeconds(): number {
    return this.#table.remainingTtlSeconds.get(this.row);
  }
  set remainingTtlSeconds(seconds: number) {
    this.#table.remainingTtlSeconds.set(this.row, seconds);
  }

  /** Monotonic deadline on the primary, Infinity elsewhere, and -Infinity once it is overdue. */
  get expiryMs(): number {
    return this.#flag(Flag.overdue) === 0
      ? this.#table.epoch.expiries.get(this.row)
      : Number.NEGATIVE_INFINITY;
  }
  set expiryMs(timeMs: number) {
    this.#table.epoch.expiries.set(this.row, timeMs);
  }

  /** Marks the lease as reported expired, so that this primary no longer renews it. It is reported again at `retryMs`. */
  markOverdue(retryMs: number): void {
    this.#setFlag(Flag.overdue, Flag.overdue);
    this.#table.epoch.expiries.set(this.row, retryMs);
  }

  /**
   * Set for a lease from before this primary's promotion: whether it has been
   * renewed since. Undefined once it is treated like any other.
   */
  get inherited(): Inherited {
    return INHERITED_STATES[this.#flag(Flag.inherited)];
  }
  set inherited(state: Inherited) {
    this.#setFlag(Flag.inherited, INHERITED_STATES.indexOf(state));
  }

  /** This primary has proposed a checkpoint, which may or may not be applied yet. Cleared when a reset is applied. */
  get shortening(): boolean {
    return this.#flag(Flag.shortening) !== 0;
  }
  set shortening(isSet: boolean) {
    this.#setFlag(Flag.shortening, isSet ? Flag.shortening : 0);
  }

  /** Identifies the latest proposal to reset the checkpoint, while its outcome is unknown. */
  get reset(): object | undefined {
    return this.#table.epoch.resets.get(this.row);
  }
  set reset(proposal: object | undefined) {
    if (proposal === undefined) this.#table.epoch.resets.delete(this.row);
    else this.#table.epoch.resets.set(this.row, proposal);
  }

  /** The client that requested the lease, if it did so through this member. Not replicated. */
  get owner(): string | undefined {
    return this.#table.owners.get(this.row);
  }
  set owner(owner: string | undefined) {
    this.#table.owners.set(this.row, owner);
  }

  /** The TTL that applies after a leader change. */
  effectiveTtlSeconds(): number {
    return this.remainingTtlSeconds > 0 ? this.remainingTtlSeconds : this.ttlSeconds;
  }

  /** Whether a checkpoint, applied or proposed, may shorten the TTL after a leader change. */
  get mayBeShortened(): boolean {
    return this.remainingTtlSeconds > 0 || this.shortening;
  }

  detachAll(): void {
    this.#table.attached.detachAll(this.row);
  }

  get keyCount(): number {
    return this.#table.attached.count(this.row);
  }

  /** Attached keys as latin-1 strings, in no particular order. */
  keys(): Iterable<string> {
    return this.#table.attached.keys(this.row);
  }

  /** See `AttachedKeys.findOutside`. */
  findKeyOutside(set: KeySet): string | undefined {
    return this.#table.attached.findOutside(this.row, set);
  }

  /** See `AttachedKeys.list`. */
  listKeys(maxBytes: number): Generator<void, ListedKeys> {
    return this.#table.attached.list(this.row, maxBytes);
  }

  /** Attached keys in byte order. */
  sortedKeys(): string[] {
    return [...this.keys()].sort();
  }

  #flag(mask: number): number {
    return this.#table.epoch.flags.get(this.row) & mask;
  }

  #setFlag(mask: number, bits: number): void {
    this.#table.epoch.flags.set(this.row, this.#flag(~mask) | bits);
  }
}

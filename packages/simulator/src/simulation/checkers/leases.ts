// Checks leases. A lease that is kept alive continues to exist with its keys, and one that is not expires in bounded time.
import type { LoggedEvent, RevisionLog } from '../revision-log.ts';
import type { Report } from '../violation.ts';

export interface TrackedLease {
  readonly id: bigint;
  readonly ttlMs: number;
  /** A lower bound on the world time of the lease's last renewal. */
  renewedMs: number;
  /** A client has requested its revocation. */
  revoking: boolean;
}

export class LeaseChecker {
  readonly leases = new Map<bigint, TrackedLease>();
  expired = 0;
  readonly #report: Report;
  readonly #drift: number;
  readonly #prefix: string;

  /**
   * @param prefix of the keys that are deleted only when their lease ends
   * @param drift how far clock rates may be off
   */
  constructor(log: RevisionLog, report: Report, prefix: string, drift: number) {
    this.#report = report;
    this.#prefix = prefix;
    this.#drift = drift;
    log.listeners.push((event) => this.#seen(event));
  }

  /** A grant has succeeded. `askedMs` is when it was requested. */
  granted(id: bigint, ttlMs: number, askedMs: number): TrackedLease {
    const lease = { id, ttlMs, renewedMs: askedMs, revoking: false };
    this.leases.set(id, lease);
    return lease;
  }

  /** A client was told that the lease does not exist. */
  missing(lease: TrackedLease, nowMs: number): void {
    if (lease.revoking || nowMs >= this.#earliestEndMs(lease)) return;
    this.#report(
      'lease-safety',
      `lease ${lease.id.toString(16)} (ttl ${lease.ttlMs} ms, renewed at ${lease.renewedMs.toFixed(0)}) was not known`,
    );
  }

  #earliestEndMs(lease: TrackedLease): number {
    return lease.renewedMs + lease.ttlMs * (1 - 2 * this.#drift);
  }

  #seen(event: LoggedEvent): void {
    if (!event.deleted || !event.key.startsWith(this.#prefix)) return;
    const lease = this.leases.get(event.previousLease);
    if (lease === undefined || lease.revoking) return;
    this.expired++;
    const earliest = this.#earliestEndMs(lease);
    if (event.atMs < earliest) {
      this.#report(
        'lease-safety',
        `${event.key} was deleted at ${event.atMs.toFixed(0)} ms, ${(earliest - event.atMs).toFixed(0)} ms before its lease ${lease.id.toString(16)} (ttl ${lease.ttlMs} ms, renewed at ${lease.renewedMs.toFixed(0)}) could end`,
      );
    }
  }
}

/**
 * Notices an application that revokes the leases that its writes with `ttlSeconds` replace. Reusing such a lease would let
 * a late revocation delete the key.
 */
import { REMEMBERED_LEASES } from '../common/limits.ts';

/** Keeps these out of the lease service's public members. */
const byService = new WeakMap<object, ReplacedLeases>();

export class ReplacedLeases {
  areRevokedByApplication = false;
  readonly #latest = new Set<bigint>();

  static of(service: object): ReplacedLeases {
    const replaced = byService.get(service) ?? new ReplacedLeases();
    byService.set(service, replaced);
    return replaced;
  }

  note(replaced: bigint, successor: bigint | undefined): void {
    if (successor !== undefined) this.#latest.delete(successor);
    if (replaced === 0n || this.#latest.add(replaced).size <= REMEMBERED_LEASES) return;
    const [oldest = replaced] = this.#latest;
    this.#latest.delete(oldest);
  }

  noteRevocation(lease: bigint): void {
    this.areRevokedByApplication ||= this.#latest.has(lease);
  }
}

// Remembers a sick member's recent refusals, to recognize clients that have no other member to try.
import type { Clock } from '@quorate/base';
import type { CallContext, PeerInfo } from '@quorate/wire';
import { maxRememberedRefusals, refusalsBeforeServing, repeatedWithinMs, sameDeadlineMs } from './limits.ts';

export class RefusalHistory {
  readonly #clock: Clock;
  /** By connection and request. */
  readonly #requests = new Map<string, { count: number; atMs: number }>();
  #firstRefusalMs = new WeakMap<PeerInfo, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Counts an attempt. True if the request was repeated so often on one connection that its client has no other member to try.
   */
  keepsReturning({ peer, path, deadlineMs }: CallContext, checksum: number): boolean {
    // A retry has the deadline of its first attempt, unlike a new call with the same request.
    const deadline = Math.round(deadlineMs / sameDeadlineMs);
    const key = `${peer.remoteAddress} ${peer.remotePort} ${path} ${checksum} ${deadline}`;
    const nowMs = this.#clock.nowMs();
    const last = this.#requests.get(key);
    const count = last !== undefined && nowMs - last.atMs < repeatedWithinMs ? last.count + 1 : 1;
    if (this.#requests.size >= maxRememberedRefusals) this.#requests.clear();
    this.#requests.set(key, { count: count % (refusalsBeforeServing + 1), atMs: nowMs });
    return count > refusalsBeforeServing;
  }

  /** The time since the connection's first refusal, which is when this method was first called for it. */
  refusedForMs(peer: PeerInfo): number {
    const nowMs = this.#clock.nowMs();
    const firstMs = this.#firstRefusalMs.get(peer) ?? nowMs;
    this.#firstRefusalMs.set(peer, firstMs);
    return nowMs - firstMs;
  }

  clear(): void {
    this.#requests.clear();
    this.#firstRefusalMs = new WeakMap();
  }
}

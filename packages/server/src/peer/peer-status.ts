// Tracks whether a peer is reachable, since when, and its announced version. Only changes are logged.
import { type Clock, hex64 } from '@quorate/base';
import type { Logger } from '../contracts/logger.ts';
import type { PeerSoftware } from '../contracts/transport.ts';
import { type Headers, softwareOf } from './http/headers.ts';

export class PeerStatus {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #peerId: string;
  #activeSinceMs: number | undefined;
  #software: PeerSoftware | undefined;
  #lastReason = '';
  /** How often the peer became inactive. */
  disconnections = 0;
  /** How often a stream from the peer was lost, or could not be dialed. */
  streamFailures = 0;
  /** When a stream from the peer last ended. A peer that is back by the next dial never becomes inactive. */
  streamEndedMs: number | undefined;

  constructor(clock: Clock, logger: Logger, peerId: bigint) {
    this.#clock = clock;
    this.#logger = logger;
    this.#peerId = hex64(peerId);
  }

  /** Monotonic time; undefined while the peer cannot be reached. */
  get activeSinceMs(): number | undefined {
    return this.#activeSinceMs;
  }

  /** The last announced version, or undefined while the peer is unreachable. */
  get version(): string | undefined {
    return this.#activeSinceMs === undefined ? undefined : this.#software?.version;
  }

  /** The last announced software, even if the peer is now unreachable. */
  get software(): PeerSoftware | undefined {
    return this.#software;
  }

  /** Records the version headers of a request from the peer, or of its response to a stream request. */
  noteHeaders(headers: Headers): void {
    this.#software = softwareOf(headers) ?? this.#software;
  }

  activate(): void {
    this.#lastReason = '';
    if (this.#activeSinceMs !== undefined) return;
    this.#activeSinceMs = this.#clock.nowMs();
    this.#logger.info('peer became active', { 'peer-id': this.#peerId });
  }

  deactivate(action: string, reason: string): void {
    if (this.#activeSinceMs === undefined) {
      if (reason === this.#lastReason) return;
      this.#lastReason = reason;
      this.#logger.debug('the peer is still unreachable', { 'peer-id': this.#peerId, action, error: reason });
      return;
    }
    this.#activeSinceMs = undefined;
    this.disconnections++;
    this.#lastReason = reason;
    this.#logger.warn('peer became inactive (message send to peer failed)', {
      'peer-id': this.#peerId,
      action,
      error: reason,
    });
  }
}

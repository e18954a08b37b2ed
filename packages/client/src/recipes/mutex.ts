/** A lock that ends with its session. */
import type { ResponseHeader } from '@quorate/proto';
import type { Bytes } from '../common/range.ts';
import { Candidacy } from './candidacy.ts';
import type { Session } from './session.ts';

/**
 * The session owns the lock, as in etcd's Go client: Mutex objects with the same session and name do not exclude each
 * other. Use `EtcdClient.withLock` to exclude callers within one process as well.
 * @example
 * await using session = await Session.open(etcd);
 * await using mutex = new Mutex(session, 'locks/report');
 * await mutex.lock();
 */
export class Mutex {
  readonly #candidacy: Candidacy;
  #header: ResponseHeader | undefined;

  constructor(session: Session, name: Bytes) {
    this.#candidacy = new Candidacy(session, name);
  }

  /** This session's key in the queue, whether it holds the lock or waits; undefined once the key is known not to exist. */
  get key(): Uint8Array | undefined {
    return this.#candidacy.key;
  }

  /** Header of the response that gave the lock. */
  get header(): ResponseHeader | undefined {
    return this.#header;
  }

  /**
   * Waits for the lock. If the signal aborts, leaves the queue and throws the signal's reason. Throws
   * SessionExpiredError if the lease ended meanwhile. If a failure leaves it unknown whether the key exists, `key` stays
   * set: call `unlock()` to leave the queue, or `lock()` to try again.
   */
  async lock(signal?: AbortSignal): Promise<void> {
    const place = await this.#candidacy.enter(Buffer.alloc(0), signal);
    this.#header = place.header;
    if (place.owner === undefined || place.owner.createRevision === place.createRevision) return;
    this.#header = await this.#candidacy.wait(place, signal);
  }

  /** Releases the lock or leaves the queue. After a failure the lock or place may still be held, and the call can be retried. */
  async unlock(): Promise<void> {
    await this.#candidacy.leave();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.unlock();
  }
}

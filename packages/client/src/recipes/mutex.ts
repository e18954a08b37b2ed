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

  /** The key that stands for the holder or for who waits; undefined once it is certain that there is none. */
  get key(): Uint8Array | undefined {
    return this.#candidacy.key;
  }

  /** Header of the response that gave the lock. */
  get header(): ResponseHeader | undefined {
    return this.#header;
  }

  /**
   * Waits for the lock. When the signal fires the place in the queue is given up and its reason is thrown; throws
   * SessionExpiredError if the lease ended meanwhile. After a failure that leaves it open whether there is a place, `key`
   * is set: `unlock()` gives the place up, `lock()` takes one again.
   */
  async lock(signal?: AbortSignal): Promise<void> {
    const place = await this.#candidacy.enter(Buffer.alloc(0), signal);
    this.#header = place.header;
    if (place.owner === undefined || place.owner.createRevision === place.createRevision) return;
    this.#header = await this.#candidacy.wait(place, signal);
  }

  /** Gives up the lock or the place in the queue; when that fails it may still be held, and can be tried again. */
  async unlock(): Promise<void> {
    await this.#candidacy.leave();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.unlock();
  }
}

/** A session's key in the queue of a lock or election: enqueue, wait and dequeue. */
import { DeleteRangeRequest, RequestOp, type ResponseHeader } from '@quorate/proto';
import { abortable } from '../common/abort.ts';
import { CLEANUP_WAIT_MS } from '../common/limits.ts';
import { type Bytes, toBytes } from '../common/range.ts';
import { retryOverload } from './acquire.ts';
import { createdAt, enter, type Place, placeKey, waitForTurn } from './lock-queue.ts';
import type { Session } from './session.ts';

export class Candidacy {
  readonly prefix: Uint8Array;
  readonly #session: Session;
  #key: Uint8Array | undefined;
  /** The key's create revision; 0 while the enqueue request is in flight, or if its outcome is unknown. */
  #createRevision = 0;
  /** The enqueue request, while it is in flight. */
  #entering: Promise<Place> | undefined;
  /** A delete is in flight or has failed, so the key may or may not exist. */
  #isLeaving = false;
  #leaving: Promise<ResponseHeader | undefined> | undefined;

  constructor(session: Session, name: Bytes) {
    this.#session = session;
    this.prefix = Buffer.concat([toBytes(name), Buffer.from('/')]);
  }

  /** The queue key; undefined once it is known not to exist. */
  get key(): Uint8Array | undefined {
    return this.#key;
  }

  get createRevision(): number {
    return this.#createRevision;
  }

  /** Creates the key, or finds the existing one. If the signal aborts, deletes the key and throws the reason. */
  async enter(value: Uint8Array, signal: AbortSignal | undefined): Promise<Place> {
    signal?.throwIfAborted();
    // An earlier delete may still be applied. Complete it first, so that it cannot remove the key of this acquisition.
    if (this.#isLeaving) await abortable(signal, this.leave());
    // Record the key before sending, because a failed request may have been applied.
    this.#createRevision = 0;
    this.#key = placeKey(this.#session, this.prefix);
    const entering = enter(this.#session, this.prefix, value);
    this.#entering = entering;
    const entered = entering
      .then((place) => {
        this.#createRevision = place.createRevision;
        return place;
      })
      .finally(() => {
        this.#entering = undefined;
      });
    return this.orLeave(signal, entered);
  }

  /** Waits until the key is the oldest in the queue. Deletes it if the wait fails or is aborted. */
  async wait(place: Place, signal: AbortSignal | undefined): Promise<ResponseHeader | undefined> {
    try {
      return await retryOverload(this.#session, this.prefix, signal, () =>
        waitForTurn(this.#session, this.prefix, place, signal),
      );
    } catch (error) {
      await this.#leaveSoon();
      throw signal?.aborted === true ? signal.reason : error;
    }
  }

  /** Awaits a request, and deletes the key if the signal aborts first. */
  async orLeave<T>(signal: AbortSignal | undefined, request: Promise<T>): Promise<T> {
    try {
      return await abortable(signal, request);
    } catch (error) {
      if (signal?.aborted === true) await this.#leaveSoon();
      throw error;
    }
  }

  /** Deletes the key. After a failure the key may still exist, and the call can be retried. */
  leave(): Promise<ResponseHeader | undefined> {
    this.#leaving ??= this.#leave().finally(() => {
      this.#leaving = undefined;
    });
    return this.#leaving;
  }

  /** Records that the key no longer exists. */
  forget(): void {
    this.#key = undefined;
    this.#isLeaving = false;
  }

  async #leave(): Promise<ResponseHeader | undefined> {
    const key = this.#key;
    if (key === undefined) return undefined;
    this.#isLeaving = true;
    // Wait for the enqueue request, because a concurrent create and delete could be applied in either order.
    await this.#entering?.catch(() => undefined);
    const { kv } = this.#session.client;
    const createRevision = this.#createRevision || (await kv.get(key))?.createRevision;
    // Comparing the create revision keeps a delayed delete from removing the key of a later acquisition.
    const response =
      createRevision === undefined
        ? undefined
        : await kv.txn({
            compare: [createdAt(key, createRevision)],
            success: [RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) })],
          });
    this.forget();
    return response?.header;
  }

  /** Bounds the cleanup, so that the caller gets its error promptly. `key` stays set until the delete succeeds. */
  async #leaveSoon(): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const tooLong = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, CLEANUP_WAIT_MS);
    });
    await Promise.race([this.leave().catch(() => undefined), tooLong]);
    clearTimeout(timer);
  }
}

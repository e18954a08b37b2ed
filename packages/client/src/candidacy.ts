/** A session's place in the queue of a lock or of an election: asked for, waited in, given up. */
import { DeleteRangeRequest, RequestOp, type ResponseHeader } from '@quorate/proto';
import { abortable } from './abort.ts';
import { GIVING_UP_PATIENCE_MS } from './limits.ts';
import { createdAt, enter, type Place, placeKey, waitForTurn } from './queue.ts';
import { type Bytes, toBytes } from './range.ts';
import type { Session } from './session.ts';

export class Candidacy {
  readonly prefix: Uint8Array;
  readonly #session: Session;
  #key: Uint8Array | undefined;
  /** Of the key; 0 while the answer that tells it is due, or when it failed to come. */
  #createRevision = 0;
  /** The request for the place, while it is under way. */
  #entering: Promise<Place> | undefined;
  /** The place is being given up, or that failed: then it is open whether there is one. */
  #isLeaving = false;
  #leaving: Promise<ResponseHeader | undefined> | undefined;

  constructor(session: Session, name: Bytes) {
    this.#session = session;
    this.prefix = Buffer.concat([toBytes(name), Buffer.from('/')]);
  }

  /** The key that stands for the place; undefined once it is certain that there is none. */
  get key(): Uint8Array | undefined {
    return this.#key;
  }

  get createRevision(): number {
    return this.#createRevision;
  }

  /** Takes a place, or finds the one there is. When the signal fires it is given up and the signal's reason thrown. */
  async enter(value: Uint8Array, signal: AbortSignal | undefined): Promise<Place> {
    signal?.throwIfAborted();
    // What was sent to give the place up may be carried out late: it must not find the one that is taken now.
    if (this.#isLeaving) await abortable(signal, this.leave());
    // Before it is asked for: a request that fails may have been carried out.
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

  /** Waits until the place is the first. Whatever ends the waiting before, the place is given up. */
  async wait(place: Place, signal: AbortSignal | undefined): Promise<ResponseHeader | undefined> {
    try {
      return await waitForTurn(this.#session, this.prefix, place, signal);
    } catch (error) {
      await this.#leaveSoon();
      throw signal?.aborted === true ? signal.reason : error;
    }
  }

  /** The outcome of a request about the place, which is given up if the signal fires first. */
  async orLeave<T>(signal: AbortSignal | undefined, request: Promise<T>): Promise<T> {
    try {
      return await abortable(signal, request);
    } catch (error) {
      if (signal?.aborted === true) await this.#leaveSoon();
      throw error;
    }
  }

  /** Gives the place up; when that fails there may still be one, and it can be tried again. */
  leave(): Promise<ResponseHeader | undefined> {
    this.#leaving ??= this.#leave().finally(() => {
      this.#leaving = undefined;
    });
    return this.#leaving;
  }

  /** There is no place any more. */
  forget(): void {
    this.#key = undefined;
    this.#isLeaving = false;
  }

  async #leave(): Promise<ResponseHeader | undefined> {
    const key = this.#key;
    if (key === undefined) return undefined;
    this.#isLeaving = true;
    // Both at once might be carried out in any order.
    await this.#entering?.catch(() => undefined);
    const { kv } = this.#session.client;
    const createRevision = this.#createRevision || (await kv.get(key))?.createRevision;
    // On this condition the request does no harm, however late, to a place that is taken after it.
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

  /** For one who has to be told why there is no lock: a place that could not be given up at once shows in `key`. */
  async #leaveSoon(): Promise<void> {
    let patience: NodeJS.Timeout | undefined;
    const tooLong = new Promise<void>((resolve) => {
      patience = setTimeout(resolve, GIVING_UP_PATIENCE_MS);
    });
    await Promise.race([this.leave().catch(() => undefined), tooLong]);
    clearTimeout(patience);
  }
}

/** A key held under its own lease: the handle of a lock, a leadership or a service registration. */

import { keepAliveTimers, sleep } from '@quorate/base';
import { onAbort } from '../common/abort.ts';
import { RELIST_PAUSE_MS } from '../common/limits.ts';
import { quoted } from '../common/range.ts';
import { sharedController } from '../common/shared-controller.ts';
import { isHistoryLost, isTransient } from '../connection/request-error.ts';
import type { Codec } from '../keyspace/codec.ts';
import { type RequestOptions, revisionOf } from '../keyspace/scope.ts';
import { stillHeld } from '../keyspace/transaction.ts';
import { follow } from '../keyspace/watcher.ts';
import { pollWhileStale } from './poll-while-stale.ts';
import type { Session } from './session.ts';

/** A lock, leadership or registration ended without being released. */
export class ClaimLostError extends Error {
  override readonly name = 'ClaimLostError';

  constructor(key: Uint8Array, why: string, options?: ErrorOptions) {
    super(`lost the claim on ${quoted(key)}: ${why}`, options);
  }
}

/** What a claim needs of its lease. Disposing of it must delete the claim's key. */
export type ClaimLease = Pick<
  Session,
  'client' | 'leaseId' | 'lost' | 'lostSignal' | 'orphan' | typeof Symbol.asyncDispose
>;

const LEASE_LOST = 'its lease expired, was revoked or could not be renewed in time';
const KEY_LOST = 'the key was deleted or overwritten';
const UNWATCHABLE = 'the key cannot be watched';

/** Held until it is released or lost. `Input` is the type of the value that it publishes. */
export class Claim<Input = never> implements AsyncDisposable {
  /** The key as stored, including the namespace. */
  readonly key: Uint8Array;
  /** Fencing token: greater than that of every earlier holder. */
  readonly token: number;
  /** Keys that are put with this lease are deleted with the claim. Jobs that a consumer has claimed together share one, until all have ended. */
  readonly lease: bigint;
  /** Resolves when `signal` aborts. */
  readonly ended: Promise<void>;
  readonly #session: ClaimLease;
  readonly #codec: Codec<unknown, Input>;
  readonly #end = sharedController();
  #released: Promise<void> | undefined;

  constructor(
    session: ClaimLease,
    codec: Codec<unknown, Input>,
    key: Uint8Array,
    token: number,
    onObstacle?: (error: unknown) => void,
  ) {
    this.key = key;
    this.token = token;
    this.lease = session.leaseId;
    this.#session = session;
    this.#codec = codec;
    const { closeSignal } = session.client;
    const unsubscribe = onAbort([session.lostSignal, closeSignal], () =>
      this.#lose(closeSignal.aborted ? 'the client was closed' : LEASE_LOST),
    );
    this.ended = new Promise((resolve) => onAbort([this.signal], resolve)).then(unsubscribe);
    this.#monitor(onObstacle).catch((cause: unknown) => this.#lose(UNWATCHABLE, { cause }));
  }

  /** Aborts on release, and with a ClaimLostError when the claim is lost. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  /** Also checks the clock, so it is false straight after a pause of the process that outlasted the lease. */
  get held(): boolean {
    if (this.#session.lost) this.#lose(LEASE_LOST);
    return !this.signal.aborted;
  }

  /** Replaces the published value. Throws ClaimLostError if the claim is no longer held. */
  async update(value: Input, options?: RequestOptions): Promise<void> {
    const requestPut = { key: this.key, value: await this.#codec.encode(value, this.key), lease: this.lease };
    const { succeeded } = await this.#session.client.kv.txn(
      { compare: [stillHeld(this)], success: [{ requestPut }] },
      options,
    );
    if (succeeded) return;
    this.#lose(KEY_LOST);
    throw new ClaimLostError(this.key, KEY_LOST);
  }

  /** Gives up the claim. Never rejects: if the cluster is unreachable, the lease expires by itself. */
  release(): Promise<void> {
    this.#end.abort();
    this.#released ??= this.#session[Symbol.asyncDispose]();
    return this.#released;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  #lose(why: string, options?: ErrorOptions): void {
    this.#end.abort(new ClaimLostError(this.key, why, options));
    // Stop renewing the lease, but do not revoke it yet: the holder may use the remaining time to stop its work.
    this.#session.orphan();
  }

  /** Watches the claim's key. Keep-alives alone would notice a revoked lease late, and a deleted key never. */
  async #monitor(onObstacle: ((error: unknown) => void) | undefined): Promise<void> {
    const { key, lease, signal } = this;
    const { client } = this.#session;
    let revision = this.token;
    const onStale = pollWhileStale(signal, () =>
      this.#check().catch((cause: unknown) => {
        if (!signal.aborted && !isTransient(cause)) this.#lose(UNWATCHABLE, { cause });
      }),
    );
    while (!signal.aborted) {
      onStale(false);
      try {
        const options = { startRevision: revision + 1, signal, onStale, onObstacle };
        for await (const { events } of follow(client, { key }, options)) {
          if (events.some(({ kv }) => kv?.lease !== lease)) this.#lose(KEY_LOST);
        }
      } catch (error) {
        if (!isHistoryLost(error)) throw error;
        // A failed read is repeated in the next round. If the outage lasts, the lease ends the loop.
        const checked = await this.#check().catch(() => undefined);
        if (checked === undefined) await sleep(keepAliveTimers, RELIST_PAUSE_MS);
        else revision = checked;
      }
    }
  }

  /** Loses the claim unless the key is still its own. Returns the revision of the read. */
  async #check(): Promise<number> {
    const response = await this.#session.client.kv.range({ key: this.key }, { signal: this.signal });
    const [kv] = response.kvs;
    if (kv?.lease !== this.lease || kv.createRevision > this.token) this.#lose(KEY_LOST);
    return revisionOf(response);
  }
}

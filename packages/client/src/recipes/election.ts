/** Leader election: candidates form a queue, the oldest one leads, and any client may observe. */
import { addAbortListener, removeAbortListener } from '@quorate/base';
import {
  EventType,
  PutRequest,
  type RangeResponse,
  RequestOp,
  type ResponseHeader,
  TxnRequest,
} from '@quorate/proto';
import { type Bytes, prefixRange, toBytes } from '../common/range.ts';
import type { CallSettings } from '../connection/caller.ts';
import { isHistoryLost } from '../connection/request-error.ts';
import { RetryingWatch } from '../connection/retrying-watch.ts';
import { retryOverload } from './acquire.ts';
import { Candidacy } from './candidacy.ts';
import { createdAt, oldestOf } from './lock-queue.ts';
import type { Session } from './session.ts';

/** The session does not lead the election (any more). */
export class NotLeaderError extends Error {
  override readonly name = 'NotLeaderError';
  constructor() {
    super('election: not leader');
  }
}

/**
 * An election in which a session is the candidate, as in etcd's Go client.
 * @example
 * await using session = await Session.open(etcd);
 * await using election = new Election(session, 'primary');
 * await election.campaign('host-a');
 */
export class Election {
  readonly #session: Session;
  readonly #candidacy: Candidacy;
  #header: ResponseHeader | undefined;

  constructor(session: Session, name: Bytes) {
    this.#session = session;
    this.#candidacy = new Candidacy(session, name);
  }

  /** This session's key in the queue, whether it leads or waits; undefined once the key is known not to exist. */
  get key(): Uint8Array | undefined {
    return this.#candidacy.key;
  }

  get header(): ResponseHeader | undefined {
    return this.#header;
  }

  /**
   * Waits to be elected with this proposal. If the signal aborts, leaves the queue and throws the signal's reason. Throws
   * SessionExpiredError if the lease ended meanwhile. If a failure leaves it unknown whether the key exists, `key` stays
   * set: call `resign()` to leave the queue, or `campaign()` to try again.
   */
  async campaign(proposal: Bytes, signal?: AbortSignal): Promise<void> {
    const value = toBytes(proposal);
    const place = await this.#candidacy.enter(value, signal);
    this.#header = place.header;
    if (!place.entered && !Buffer.from(place.value).equals(value)) {
      await this.#candidacy.orLeave(signal, this.proclaim(value));
    }
    await this.#candidacy.wait(place, signal);
  }

  /** Replaces the leader's proposal. Throws NotLeaderError. */
  async proclaim(proposal: Bytes): Promise<void> {
    const { key, createRevision } = this.#candidacy;
    if (key === undefined || createRevision === 0) throw new NotLeaderError();
    const requestPut = PutRequest.create({ key, value: toBytes(proposal), lease: this.#session.leaseId });
    const response = await this.#session.client.kv.txn(
      TxnRequest.create({
        compare: [createdAt(key, createRevision)],
        success: [RequestOp.create({ requestPut })],
      }),
    );
    if (!response.succeeded) {
      this.#candidacy.forget();
      throw new NotLeaderError();
    }
    this.#header = response.header;
  }

  /** Stops leading or waiting. After a failure the session may still lead or wait, and the call can be retried. */
  async resign(): Promise<void> {
    this.#header = (await this.#candidacy.leave()) ?? this.#header;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.resign();
  }

  /** The present leader's key and proposal. */
  leader(settings?: CallSettings): Promise<RangeResponse> {
    return this.#session.client.kv.range(oldestOf(this.#candidacy.prefix), settings);
  }

  /**
   * Reports every leader and every change of its proposal until the signal fires. Each report holds the one key.
   * Rejects if the cluster cannot be asked.
   */
  async observe(onLeader: (response: RangeResponse) => void, signal?: AbortSignal): Promise<void> {
    const isOver = (): boolean => signal?.aborted === true;
    while (!isOver()) {
      const reading = retryOverload(this.#session, this.#candidacy.prefix, signal, () =>
        this.leader({ signal }),
      );
      const response = await reading.catch((error: unknown) => {
        if (!isOver()) throw error;
      });
      if (response === undefined || isOver()) return;
      const revision = response.header?.revision ?? 0;
      const leader = response.kvs[0];
      if (leader === undefined) {
        await this.#watchUntil(prefixRange(this.#candidacy.prefix), revision + 1, signal, () => true);
        continue;
      }
      onLeader({ ...response, kvs: [leader] });
      await this.#watchUntil({ key: leader.key }, revision + 1, signal, (event, header) => {
        if (event.type === EventType.DELETE) return true;
        onLeader({ header, kvs: event.kv === undefined ? [] : [event.kv], more: false, count: 1 });
        return false;
      });
    }
  }

  #watchUntil(
    range: { key: Uint8Array; rangeEnd?: Uint8Array },
    startRevision: number,
    signal: AbortSignal | undefined,
    stop: (
      event: { type: number; kv: RangeResponse['kvs'][0] | undefined },
      header: ResponseHeader | undefined,
    ) => boolean,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const { client } = this.#session;
      const { closeSignal } = client;
      if (signal?.aborted === true || closeSignal.aborted) {
        resolve();
        return;
      }
      const finish = (): void => {
        removeAbortListener(signal, finish);
        removeAbortListener(closeSignal, finish);
        watch.cancel();
        resolve();
      };
      const watch = new RetryingWatch(
        client,
        { ...range, startRevision },
        {
          onResponse: (response) => {
            try {
              if (response.events.some((event) => stop(event, response.header))) {
                finish();
                return;
              }
            } catch (error) {
              // The observer's callback has thrown.
              reject(error as Error);
              finish();
              return;
            }
            if (!response.canceled) return;
            // If the history is lost, reading the current state is enough.
            if (!isHistoryLost(watch.error)) reject(watch.error as Error);
            finish();
          },
        },
      );
      addAbortListener(signal, finish);
      // The next request then fails, which notifies the observer.
      addAbortListener(closeSignal, finish);
    });
  }
}

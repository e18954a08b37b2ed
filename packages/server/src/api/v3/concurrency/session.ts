// The store operations of the Lock and Election services, as cancellable async steps on behalf of one caller. These
// calls are rare and long-lived, so the cost of promises does not matter.

import { assert, EtcdError, errors, prefixRangeEnd, refusedBy, utf8Bytes } from '@quorate/base';
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  KeyValue,
  LeaseGrantRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  type ResponseOp,
  SortOrder,
  SortTarget,
  type TxnRequest,
  TxnResponse,
} from '@quorate/proto';
import { EventType, type WatchEvent } from '@quorate/storage';
import type { ApplyResult, ResultSink, TxnResult } from '../../../contracts/member-api.ts';
import { authorizeWrite, type UserWrite } from '../../../member/admission/authorized-write.ts';
import { answerTooLarge } from '../../../state/apply/range.ts';
import type { Caller } from '../../dispatch/caller.ts';
import { checkDeleteRange, checkTxnShape } from '../../dispatch/validation/request-shape.ts';
import { checkOverlaps } from '../../dispatch/validation/txn-overlap.ts';
import type { V3Context } from '../context.ts';
import { defaultSessionTtlSeconds } from '../limits.ts';
import { refusalOf } from '../mvcc-errors.ts';
import type { QueueEntry } from './departures.ts';
import { EventWait } from './event-wait.ts';

export type SessionContext = V3Context<'kv' | 'range' | 'revision' | 'readBarrier' | 'isStopping'>;

/** A call that can be cancelled while it waits. */
export interface Cancellation {
  readonly cancelled: boolean;
  /** Called when the call is cancelled. Set it to undefined to remove the listener. */
  onCancelled: (() => void) | undefined;
}

/** The result of a txn. */
export interface TxnOutcome {
  readonly revision: number;
  readonly succeeded: boolean;
  readonly responses: readonly ResponseOp[];
}

/** The result of a range. */
export interface ReadOutcome {
  readonly revision: number;
  readonly kvs: readonly KeyValue[];
}

/** A position in the queue of a lock or election. */
export interface Place {
  /** The predecessor's key, or undefined at the head of the queue. */
  readonly before: Uint8Array | undefined;
  /** Whether the waiter's own key still exists. */
  readonly isTaken: boolean;
  /** The revision at which the position was read. */
  readonly revision: number;
}

/** One caller's session on the store. */
export class Session {
  readonly #context: SessionContext;
  readonly #caller: Caller;
  readonly #cancellation: Cancellation;

  constructor(context: SessionContext, cancellation: Cancellation, caller: Caller) {
    this.#caller = caller;
    this.#context = context;
    this.#cancellation = cancellation;
  }

  get cancelled(): boolean {
    return this.#cancellation.cancelled;
  }

  get isStopping(): boolean {
    return this.#context.member.isStopping();
  }

  /** The revision of the local store. */
  get revision(): number {
    return this.#context.member.revision();
  }

  /** The number of long-running calls on this member, from all callers. */
  get waitingCalls(): number {
    return this.#context.waits.size;
  }

  /** The caller's lease, or a new one if `id` is 0. */
  async lease(id: bigint): Promise<bigint> {
    if (id !== 0n) return id;
    const request = LeaseGrantRequest.create({ TTL: defaultSessionTtlSeconds });
    const op: UserWrite = { kind: 'leaseGrant', request, raw: undefined, requester: this.#caller.identity };
    const result = await this.#proposeUnlessCancelled(op);
    assert(result.kind === 'leaseGrant', 'a lease grant has a lease grant result');
    return result.id;
  }

  /**
   * Runs a txn, validated like a client's because its keys come from the caller. With `whileWanted`, it is dropped if
   * the call is cancelled before it is proposed. @throws EtcdError
   */
  async txn(request: TxnRequest, options?: { readonly whileWanted: true }): Promise<TxnOutcome> {
    const failure = checkTxnShape(request, this.#context.options.maxTxnOps) ?? checkOverlaps(request);
    if (failure !== undefined) throw failure;
    const op: UserWrite = { kind: 'txn', request, raw: undefined, requester: this.#caller.identity };
    const result = await (options?.whileWanted ? this.#proposeUnlessCancelled(op) : this.#propose(op));
    const { revision, succeeded, responses } = result as TxnResult;
    if (responses === undefined) throw refusedBy('response-size', answerTooLarge);
    return { revision, succeeded, responses: TxnResponse.decode(responses).responses };
  }

  /** Deletes one key. @returns the revision @throws EtcdError */
  async delete(key: Uint8Array): Promise<number> {
    const request = DeleteRangeRequest.create({ key });
    const failure = checkDeleteRange(request);
    if (failure !== undefined) throw failure;
    const result = await this.#propose({
      kind: 'deleteRange',
      request,
      raw: undefined,
      requester: this.#caller.identity,
    });
    return result.revision;
  }

  /** Leaves a queue in the background. */
  leave(entry: QueueEntry): void {
    this.#context.departures.add(entry);
  }

  /** A linearizable read. @throws EtcdError */
  async read(request: RangeRequest): Promise<ReadOutcome> {
    await this.#awaitReadIndex();
    const denial = this.#denial(request.key, request.rangeEnd);
    if (denial !== undefined) throw denial;
    try {
      const { revision, kvs } = this.#context.member.range(request);
      return { revision, kvs: kvs.map((kv) => KeyValue.decode(kv)) };
    } catch (thrown) {
      throw refusalOf(thrown);
    }
  }

  /**
   * The queue position of a key created at `createRevision`, from local state. A local read suffices: new keys have
   * higher revisions, so a key without a predecessor never gains one. @throws EtcdError
   */
  place(prefix: Uint8Array, key: Uint8Array, createRevision: number): Place {
    const { member, predecessors } = this.#context;
    try {
      const own = member.kv.get(key);
      return {
        before: predecessors.lastBefore(prefix, createRevision),
        isTaken: own !== undefined && KeyValue.decode(own).createRevision === createRevision,
        revision: member.revision(),
      };
    } catch (thrown) {
      throw refusalOf(thrown);
    }
  }

  /** Whether the key has a predecessor, or would get one, by local state. */
  wouldWait(prefix: Uint8Array, key: Uint8Array): boolean {
    const { kv } = this.#context.member;
    const own = kv.get(key);
    if (own === undefined) return kv.count(prefix, prefixRangeEnd(prefix)) > 0;
    return this.place(prefix, key, KeyValue.decode(own).createRevision).before !== undefined;
  }

  /**
   * Waits for the first accepted event at or after `startRevision`. Without `rangeEnd` it watches one key. Resolves to
   * undefined if that revision has been compacted, and the caller must read again.
   * @throws EtcdError if the call is cancelled, its permission is revoked, or the member stops
   */
  waitForEvent(
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
    startRevision: number,
    accepts: (event: WatchEvent) => boolean,
  ): Promise<WatchEvent | undefined> {
    const failure = this.cancelled ? errors.requestCanceled : this.#denial(key, rangeEnd);
    if (failure !== undefined) return Promise.reject(failure);
    const query = {
      key,
      rangeEnd: rangeEnd ?? noBytes,
      startRevision,
      noPut: false,
      noDelete: false,
      prevKv: false,
    };
    return new Promise((resolve, reject) => {
      new EventWait(this.#context, this.#caller, this.#cancellation, query, accepts, resolve, reject);
    });
  }

  #denial(key: Uint8Array, rangeEnd: Uint8Array = noBytes): EtcdError | undefined {
    return this.#context.auth.checkOpenWatch(this.#caller.identity, key, rangeEnd);
  }

  #submit(op: UserWrite, sink: ResultSink): void {
    const denial = authorizeWrite(this.#context.auth, op);
    if (denial === undefined) this.#context.queues.writes.propose(this.#caller, op, sink);
    else sink.failed(denial);
  }

  #awaitReadIndex(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#context.member.readBarrier({ cancelled: false, ready: resolve, failed: reject });
    });
  }

  /** Proposes an operation even if the call is cancelled. */
  #propose(op: UserWrite): Promise<ApplyResult> {
    return new Promise((resolve, reject) => {
      this.#submit(op, { cancelled: false, done: resolve, failed: reject });
    });
  }

  /**
   * Drops the operation if the call is cancelled first. Once proposed, its result is awaited, because it may need
   * undoing.
   */
  #proposeUnlessCancelled(op: UserWrite): Promise<ApplyResult> {
    return new Promise((resolve, reject) => {
      if (this.cancelled) reject(errors.requestCanceled);
      else this.#submit(op, new CancellableSink(this.#cancellation, resolve, reject));
    });
  }
}

class CancellableSink implements ResultSink {
  readonly done: (result: ApplyResult) => void;
  readonly failed: (error: EtcdError) => void;
  readonly #cancellation: Cancellation;
  #isProposed = false;

  constructor(
    cancellation: Cancellation,
    done: (result: ApplyResult) => void,
    failed: (error: EtcdError) => void,
  ) {
    this.#cancellation = cancellation;
    this.done = done;
    this.failed = failed;
    cancellation.onCancelled = () => failed(errors.requestCanceled);
  }

  get cancelled(): boolean {
    return !this.#isProposed && this.#cancellation.cancelled;
  }

  proposed(): void {
    this.#isProposed = true;
    this.#cancellation.onCancelled = undefined;
  }
}

const noBytes = new Uint8Array(0);

/** Accepts deletions. */
export function isDelete(event: WatchEvent): boolean {
  return event.type === EventType.delete;
}

/** The key prefix of the waiters for `name`. */
export function waitersPrefix(name: Uint8Array): Uint8Array {
  return Buffer.concat([name, Buffer.from('/')]);
}

/** The key of a waiter: prefix and lease id in hexadecimal, as Go's %x prints a signed 64-bit number. */
export function waiterKey(prefix: Uint8Array, lease: bigint): Uint8Array {
  return Buffer.concat([prefix, utf8Bytes(BigInt.asIntN(64, lease).toString(16))]);
}

/** Compares a key's create revision with a number; 0 means that there is no such key. */
export function createRevisionIs(key: Uint8Array, createRevision: number): Compare {
  return Compare.create({
    key,
    target: CompareTarget.CREATE,
    result: CompareResult.EQUAL,
    createRevision,
  });
}

/** A put bound to a lease, as an operation of a txn. */
export function putOp(key: Uint8Array, value: Uint8Array, lease: bigint): RequestOp {
  return RequestOp.create({ requestPut: PutRequest.create({ key, value, lease }) });
}

/** A read of the oldest key under a prefix. */
export function oldestUnder(prefix: Uint8Array): RangeRequest {
  return RangeRequest.create({
    key: prefix,
    rangeEnd: prefixRangeEnd(prefix),
    sortTarget: SortTarget.CREATE,
    sortOrder: SortOrder.ASCEND,
    limit: 1,
  });
}

/** An error with code Unknown, like those of etcd's client library. */
export function plainError(text: string): EtcdError {
  return new EtcdError(2, text);
}

// The permissions of one Watch stream: checked when a watcher is created, and again after every change of users or roles.

import { EtcdError, errors, GrpcCode, keyFromLatin1 } from '@quorate/base';
import { ExactWatchCreateRequest, ExactWatchRequest } from '@quorate/proto';
import type { ServerStream } from '@quorate/wire';
import { usualRequestBytes } from '../../../member/admission/limits.ts';
import type { StreamAccess } from '../../dispatch/stream-access.ts';
import { enumName } from '../../dispatch/subjects.ts';
import type { V3Context } from '../context.ts';

/** Unavailable, because clients then log in again and resume the whole stream, whereas Go's abandons a cancelled watch. */
const passwordChanged = new EtcdError(
  GrpcCode.Unavailable,
  "etcdserver: the user's password has changed; log in again and resume the watch",
);

/** A watcher's range as latin-1 strings, which keep no network buffer alive. */
export interface WatchedRange {
  readonly id: bigint;
  readonly key: string;
  readonly rangeEnd: string;
}

/** The operations of the Watch stream that carry out the access decisions. */
export interface GuardedWatches {
  ranges(): Iterable<WatchedRange>;
  create(request: ExactWatchCreateRequest): void;
  refuse(cancelReason: string): void;
  cancel(id: bigint, cancelReason: string): void;
  abort(error: EtcdError): void;
  /** `isWaiting` has become false. */
  resume(): void;
}

export class WatchAccess {
  readonly #context: V3Context<'readBarrier'>;
  readonly #stream: ServerStream;
  readonly #access: StreamAccess<ExactWatchRequest>;
  readonly #watches: GuardedWatches;
  #isWaiting = false;
  #isClosed = false;

  constructor(
    context: V3Context<'readBarrier'>,
    stream: ServerStream,
    access: StreamAccess<ExactWatchRequest>,
    watches: GuardedWatches,
  ) {
    this.#context = context;
    this.#stream = stream;
    this.#access = access;
    this.#watches = watches;
  }

  /** Clients match responses to create requests by order, so the stream stays paused while a decision is pending. */
  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** A denial may only mean that this member lags behind a grant, so it is confirmed after a read index. */
  create(request: ExactWatchRequest, create: ExactWatchCreateRequest, sizeBytes: number): void {
    const denial = this.#access.check(request);
    const size = create.key.length + create.rangeEnd.length + create.filters.length;
    // Deny a large request from an unidentified caller at once, so that such a caller cannot make the member hold it.
    if (denial === undefined || (size > usualRequestBytes && this.#access.isUnknown)) {
      this.#decide(request, create, sizeBytes, denial);
      return;
    }
    this.#isWaiting = true;
    this.#stream.pause();
    const decide = async (): Promise<void> => {
      await this.#access.identifyIfAnonymous();
      if (this.#isClosed) return;
      this.#isWaiting = false;
      this.#decide(request, create, sizeBytes, this.#access.check(request));
      this.#watches.resume();
    };
    this.#context.member.readBarrier({ cancelled: false, ready: decide, failed: decide });
  }

  close(): void {
    this.#isClosed = true;
  }

  #decide(
    request: ExactWatchRequest,
    create: ExactWatchCreateRequest,
    sizeBytes: number,
    denial: EtcdError | undefined,
  ): void {
    this.#access.record(request, sizeBytes, denial);
    if (denial === undefined) this.#watches.create(create);
    else this.#watches.refuse(cancelReasonOf(denial));
  }

  cancelRevoked(): void {
    const { auth } = this.#context;
    if (!auth.enabled) return;
    // A certificate identifies the caller at once, so its watches survive the enabling of auth.
    void this.#access.identifyIfAnonymous();
    const who = this.#access.caller.identity;
    if (auth.checkAdmin(who) === undefined) return;
    for (const watched of this.#watches.ranges()) {
      const range = { key: keyFromLatin1(watched.key), rangeEnd: keyFromLatin1(watched.rangeEnd) };
      const denial = auth.checkOpenWatch(who, range.key, range.rangeEnd);
      if (denial === undefined) continue;
      this.#access.record(
        ExactWatchRequest.create({ createRequest: ExactWatchCreateRequest.create(range) }),
        0,
        denial,
      );
      if (denial === errors.invalidAuthToken) {
        this.#watches.abort(passwordChanged);
        return;
      }
      this.#watches.cancel(watched.id, cancelReasonOf(denial));
    }
  }
}

/** etcd's clients compare this text to decide whether to log in again. */
function cancelReasonOf({ code, message }: EtcdError): string {
  return `rpc error: code = ${enumName(GrpcCode, code)} desc = ${message}`;
}

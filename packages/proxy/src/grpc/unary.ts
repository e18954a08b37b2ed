// Forwards unary calls. Reads are retried when a member fails; a write is processed at most once.
import { GrpcCode, systemClock, type Timer } from '@quorate/base';
import { type AnyMethodInfo, CompactionResponse, RangeRequest, services } from '@quorate/proto';
import { type GrpcChannel, GrpcError, isUnprocessed, type UnaryCall, type UnaryHandler } from '@quorate/wire';
import {
  ABANDONED_WRITE_GRACE_MS,
  MAX_PENDING_REQUEST_BYTES,
  READ_ATTEMPTS,
  REQUEST_OVERHEAD_BYTES,
  SMALL_RESPONSE_BYTES,
} from '../limits.ts';
import { invalidate } from './cache-invalidation.ts';
import { type Identity, identityOf } from './identity.ts';
import type { Namespace } from './namespace.ts';
import { byteString, type RangeCache } from './range-cache.ts';
import { statusOf } from './status.ts';
import type { Upstream } from './upstream.ts';

const READ_METHOD =
  /\/(Range|LeaseTimeToLive|LeaseLeases|MemberList|Status|Hash|HashKV|AuthStatus|(User|Role)(Get|List)|Leader|Check)$/;

/** A client's call on its way through the proxy. */
interface Forwarded {
  readonly call: UnaryCall;
  readonly method: AnyMethodInfo;
  readonly namespace: Namespace;
  readonly isRead: boolean;
  readonly identity: Identity;
  /** With the namespace applied. */
  readonly request: Uint8Array;
  /** The lowest revision that the response may have. */
  readonly minRevision: number;
  attempts: number;
  store: ((response: Uint8Array) => void) | undefined;
}

export class UnaryForwarder {
  readonly #upstream: Upstream;
  readonly #cache: RangeCache;
  readonly #ordered: boolean;
  /** The highest revision returned so far; tracked only for serializable ordering. */
  #revision = 0;
  #pendingBytes = 0;

  constructor(upstream: Upstream, cache: RangeCache, options: { readonly serializableOrdering?: boolean }) {
    this.#upstream = upstream;
    this.#cache = cache;
    this.#ordered = options.serializableOrdering === true;
  }

  handler(method: AnyMethodInfo, namespace: Namespace): UnaryHandler {
    const isRead = READ_METHOD.test(method.path);
    const isCached = method === services.KV.Range && !this.#ordered;
    return (call, bytes) => {
      try {
        const forwarded: Forwarded = {
          call,
          method,
          namespace,
          isRead,
          identity: identityOf(call),
          request: namespace.request(method.request, bytes),
          minRevision: this.#revision,
          attempts: 0,
          store: undefined,
        };
        const cached = isCached ? this.#lookUp(forwarded) : undefined;
        if (cached === undefined) this.#send(forwarded);
        else call.reply(cached);
      } catch (error) {
        call.fail(...statusOf(error));
      }
    };
  }

  #lookUp(forwarded: Forwarded): Uint8Array | undefined {
    const range = RangeRequest.decode(forwarded.request);
    if (!range.serializable) return undefined;
    // NUL separates the two parts. Metadata cannot contain it, so no request can imitate part of an identity.
    const id = `${forwarded.identity.key}\0${byteString(forwarded.request)}`;
    const cached = this.#cache.get(id);
    if (cached === undefined) forwarded.store = this.#cache.reserve(id, range);
    return cached;
  }

  #send(forwarded: Forwarded): void {
    const { call, method, request, identity } = forwarded;
    const cost = request.length + REQUEST_OVERHEAD_BYTES;
    if (this.#pendingBytes > MAX_PENDING_REQUEST_BYTES) {
      call.fail(GrpcCode.ResourceExhausted, 'etcdserver: too many requests');
      return;
    }
    this.#pendingBytes += cost;
    const sendOn = (channel: GrpcChannel): void => {
      if (call.cancelled) {
        this.#pendingBytes -= cost;
        return;
      }
      let abandonment: GrpcError | undefined;
      let grace: Timer | undefined;
      const stopListening = this.#upstream.connection.onAbandon(channel, (reason) => {
        grace = systemClock.setTimer(forwarded.isRead ? 0 : ABANDONED_WRITE_GRACE_MS, () => {
          abandonment = reason;
          handle.cancel();
        });
      });
      const onResult = (error: GrpcError | null, response: Uint8Array | null): void => {
        stopListening();
        grace?.cancel();
        this.#pendingBytes -= cost;
        if (!forwarded.isRead) invalidate(this.#cache, method, request);
        if (error === null) this.#onResponse(forwarded, channel, response as Uint8Array);
        else this.#onError(forwarded, channel, abandonment ?? error);
      };
      const handle = channel.call(method.path, request, onResult, {
        metadata: identity.metadata,
        deadlineMs: call.deadlineMs,
      });
      call.onCancel = () => handle.cancel();
    };
    const { current } = this.#upstream.connection;
    if (current !== undefined && forwarded.attempts === 0) sendOn(current);
    else {
      this.#upstream.channel().then(sendOn, (error: GrpcError) => {
        this.#pendingBytes -= cost;
        call.fail(error.code, error.message);
      });
    }
  }

  #onError(forwarded: Forwarded, channel: GrpcChannel, error: GrpcError): void {
    const { code, message } = error;
    const { call, isRead } = forwarded;
    const unavailable = code === GrpcCode.Unavailable;
    // A learner has not applied the request, so a write can be sent again too.
    const isLearner = message === 'etcdserver: rpc not supported for learner';
    if (isLearner) this.#upstream.connection.leave(channel);
    if (unavailable || call.cancelled || code === GrpcCode.DeadlineExceeded) this.#upstream.suspect();
    const mayRepeat = isLearner || (unavailable && (isRead || isUnprocessed(error)));
    if (mayRepeat && ++forwarded.attempts < READ_ATTEMPTS) this.#send(forwarded);
    else call.fail(code, message);
  }

  #onResponse(forwarded: Forwarded, channel: GrpcChannel, bytes: Uint8Array): void {
    const { call, method, namespace } = forwarded;
    try {
      if (this.#ordered && this.#isOutOfOrder(forwarded, bytes)) {
        this.#upstream.connection.leave(channel);
        this.#onError(
          forwarded,
          channel,
          new GrpcError(
            GrpcCode.Unavailable,
            `grpcproxy: the member has not reached revision ${forwarded.minRevision}`,
          ),
        );
      } else if (bytes.length <= SMALL_RESPONSE_BYTES || !this.#postpone(forwarded)) {
        const response = namespace.response(method.response, bytes);
        forwarded.store?.(response);
        call.reply(response);
      }
    } catch (error) {
      call.fail(...statusOf(error));
    }
  }

  #isOutOfOrder({ method, minRevision }: Forwarded, response: Uint8Array): boolean {
    if (!method.path.startsWith('/etcdserverpb.KV/')) return false;
    // Every KV response has its header in field 1, and this type skips all other fields.
    const revision = CompactionResponse.decode(response).header?.revision ?? 0;
    this.#revision = Math.max(this.#revision, revision);
    return revision < minRevision;
  }

  /** True if the client's response buffer is full. The response is then dropped, and a read is repeated later. */
  #postpone(forwarded: Forwarded): boolean {
    const { call, isRead } = forwarded;
    const begin = (): void => {
      if (isRead) this.#send(forwarded);
      else
        call.fail(
          GrpcCode.ResourceExhausted,
          'grpcproxy: response buffer limit exceeded; the request was applied',
        );
    };
    return call.postpone?.({ begin }) === true;
  }
}

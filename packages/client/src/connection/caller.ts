/** Makes unary calls and opens streams on a Connection: credentials, deadlines, retries. */

import { GrpcCode, inCallerContext, keepAliveTimers, sleep, systemClock } from '@quorate/base';
import { type AnyMethodInfo, type MethodInfo, services } from '@quorate/proto';
import {
  type CallStatus,
  type ClientStream,
  type GrpcChannel,
  GrpcError,
  isUnprocessed,
  setPausableTimeout,
} from '@quorate/wire';
import { numberOption } from '../common/ignored-options.ts';
import {
  MAX_ATTEMPTS,
  MAX_LOGINS,
  RELEASE_TIMEOUT_MS,
  RESEND_AFTER_MS,
  RETRY_PAUSE_MS,
} from '../common/limits.ts';
import { PasswordForms } from '../common/password-forms.ts';
import { readPassword, type Secret } from '../common/secrets.ts';
import { logIn } from './channel.ts';
import type { Connection } from './connection.ts';
import { classify } from './error-table.ts';
import { hasCode, withNoSpaceAdvice } from './errors.ts';
import { type RequestTrace, traceRequest } from './events.ts';
import { IdleCheck } from './idle-check.ts';
import { asksForValues, isReadOnly } from './methods.ts';
import {
  asNotApplied,
  awaitingRotation,
  hasKind,
  hasReason,
  isAwaitingRotation,
  isRejection,
  isSentElsewhere,
  NotAppliedError,
  OutcomeUnknownError,
} from './request-error.ts';
import { readStream } from './stream-reader.ts';
import { type Credentials, TokenSource } from './token-source.ts';

/** Settings of one call. */
export interface CallSettings {
  /** Relative deadline, connecting included. Default: the client's `timeoutMs`, else none. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Fail at once when the member knows no leader. */
  readonly requireLeader?: boolean | undefined;
  /** Retry this write after UNAVAILABLE, as reads always are. Transactions ignore it. */
  readonly repeatable?: boolean | undefined;
  /** This write is harmless if it is applied twice or late, so it is sent again when its response is lost or overdue. */
  readonly idempotent?: boolean | undefined;
  /** Additional gRPC metadata, with lower-case names. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
}

/** Where a request is sent, and with which token. */
interface Route {
  readonly channel: GrpcChannel;
  readonly metadata: Readonly<Record<string, string>>;
}

export class Caller {
  readonly connection: Connection;
  readonly defaultTimeoutMs: number | undefined;
  /** The latest failure that requests and streams wait out. The watchdog resets it. */
  lastOutage: GrpcError | undefined;
  /** Whether a request has succeeded on a later attempt. The watchdog resets it. */
  hasRecovered = false;
  readonly #tokens: TokenSource;
  readonly #noSpaceAdvice: string | undefined;
  /** Frozen and reused, so that the channel encodes it once and HPACK indexes the token. */
  #usualMetadata: Readonly<Record<string, string>> = Object.freeze({});
  /** The idle check of the channel that was last used. */
  #idleCheck: IdleCheck | undefined;
  readonly #passwordForms = new PasswordForms();
  readonly #readPassword = inCallerContext(readPassword);
  readonly #streams = new WeakMap<ClientStream, Route>();

  constructor(
    connection: Connection,
    credentials: Credentials,
    defaultTimeoutMs: number | undefined,
    noSpaceAdvice?: string,
  ) {
    this.#noSpaceAdvice = noSpaceAdvice;
    this.connection = connection;
    this.defaultTimeoutMs = defaultTimeoutMs;
    this.#tokens = new TokenSource(credentials);
  }

  /** The metadata of the latest request, with its token. */
  get lastMetadata(): Readonly<Record<string, string>> {
    return this.#usualMetadata;
  }

  /** Calls a method on whichever endpoint is connected. Throws RequestError. */
  unary<Request, Response>(
    method: MethodInfo<Request, Response>,
    request: Request,
    settings: CallSettings = {},
  ): Promise<Response> {
    return traceRequest(method.path, (trace) =>
      this.#call(method, request, settings, this.#deadline(settings), trace),
    );
  }

  /** Calls a method on one given endpoint, over a dedicated channel. Throws RequestError, EndpointError. */
  async unaryAt<Request, Response>(
    endpoint: string,
    method: MethodInfo<Request, Response>,
    request: Request,
    settings: CallSettings = {},
  ): Promise<Response> {
    const deadlineMs = this.#deadline(settings);
    let channel: GrpcChannel | undefined;
    this.connection.hold.acquire();
    try {
      return await traceRequest(method.path, async (trace) => {
        trace.endpoint = endpoint;
        channel = await this.connection.dedicated(endpoint, deadlineMs).catch((error: unknown) => {
          throw asNotApplied(error);
        });
        return this.#call(method, request, settings, deadlineMs, trace, channel);
      });
    } finally {
      channel?.close();
      this.connection.hold.release();
    }
  }

  /** Makes one attempt at a read, on a stream's channel and with its token. Throws NotAppliedError. */
  async unaryBeside<Request, Response>(
    stream: ClientStream,
    method: MethodInfo<Request, Response>,
    request: Request,
    signal: AbortSignal,
  ): Promise<Response> {
    const { channel, metadata } = this.#streams.get(stream) as Route;
    try {
      return method.response.decode(
        await channel.unary(method.path, method.request.encode(request), { metadata, signal }),
      );
    } catch (error) {
      throw asNotApplied(error);
    }
  }

  /** Opens a stream on whichever endpoint is connected. Its owner reports the final status to `streamEnded`. */
  async stream(path: string, settings: CallSettings = {}): Promise<ClientStream> {
    const timeoutMs = numberOption('timeoutMs', settings.timeoutMs);
    const deadlineMs = timeoutMs === undefined ? Number.POSITIVE_INFINITY : this.#deadline(settings);
    const route = await this.#holding(this.#route(deadlineMs, settings));
    const stream = route.channel.stream(path, {
      metadata: route.metadata,
      timeoutMs: remainingMs(deadlineMs),
      signal: settings.signal,
    });
    this.#streams.set(stream, route);
    return stream;
  }

  /** Sends one request that changes no data and yields the responses. Throws NotAppliedError. */
  async *read(
    { path, clientStreaming }: AnyMethodInfo,
    request: Uint8Array,
    settings?: CallSettings,
  ): AsyncGenerator<Uint8Array> {
    let hasYielded = false;
    for (let attempt = 1; ; attempt++) {
      const stream = await this.stream(path, settings);
      let isAbandoned = false;
      // Move to another member only before the first message, because a partial response cannot be continued there.
      const stopListening = this.onAbandon(stream, () => {
        isAbandoned = !hasYielded;
        if (isAbandoned) stream.cancel();
      });
      this.connection.hold.acquire();
      try {
        for await (const message of readStream(stream, request, clientStreaming)) {
          hasYielded = true;
          yield message;
        }
        return;
      } catch (error) {
        if (!(error instanceof GrpcError)) throw error;
        if (isAbandoned && !hasYielded) continue;
        this.streamEnded(stream, error);
        if (needsAnotherChannel(error) && attempt < MAX_ATTEMPTS) continue;
        if (hasYielded || attempt >= MAX_LOGINS || !this.#tokens.isStale(error))
          throw new NotAppliedError(error);
      } finally {
        stopListening();
        this.connection.hold.release();
      }
    }
  }

  /** Prepares for the next stream, which may need a new token or another member. */
  streamEnded(stream: ClientStream, status: Pick<CallStatus, 'code' | 'message'>): void {
    this.discardStaleToken(stream, status);
    const route = this.#streams.get(stream);
    if (route !== undefined) this.#answered(route, status);
    if (status.code === GrpcCode.ResourceExhausted)
      this.lastOutage = new GrpcError(status.code, status.message);
  }

  /** Discards the stream's token if the status blames it, and returns whether it does. */
  discardStaleToken(stream: ClientStream, status: Pick<CallStatus, 'code' | 'message'>): boolean {
    if (!this.#tokens.isStale(status)) return false;
    this.#tokens.invalidate(this.#streams.get(stream)?.metadata['token']);
    return true;
  }

  /** Whether a new stream would use a different channel than this stream, because another channel is in use or soon will be. */
  isLeftBehind(stream: ClientStream): boolean {
    return this.#streams.get(stream)?.channel !== this.connection.current;
  }

  /** Whether the stream's member failed its last health check. */
  isUnhealthy(stream: ClientStream): boolean {
    const channel = this.#streams.get(stream)?.channel;
    return channel !== undefined && this.connection.isUnhealthy(channel);
  }

  /** Calls the listener when the client has left the stream's member as unhealthy. Returns a function that unsubscribes. */
  onAbandon(stream: ClientStream, listener: (error: GrpcError) => void): () => void {
    const channel = this.#streams.get(stream)?.channel;
    return channel === undefined ? () => {} : this.connection.onAbandon(channel, listener);
  }

  /** Looks for another member, because the stream's member has not responded. */
  streamUnanswered(stream: ClientStream): void {
    const channel = this.#streams.get(stream)?.channel;
    if (channel !== undefined) this.connection.leave(channel);
  }

  /** Whether a new stream may succeed after a stream ended, or failed to open, with this error. */
  mayRecover(error: Error): boolean {
    if (!(error instanceof GrpcError)) return false;
    if (this.#tokens.isStale(error) || isAwaitingRotation(error)) return true;
    return !classify(error).endsStreams;
  }

  /** Asks for a token now, rather than with the first call. Throws GrpcError. */
  async authenticate(settings: CallSettings = {}): Promise<void> {
    await this.#holding(this.#route(this.#deadline(settings), settings));
  }

  #holding<T>(operation: Promise<T>): Promise<T> {
    this.connection.hold.acquire();
    return operation.finally(() => this.connection.hold.release());
  }

  #deadline(settings: CallSettings): number {
    const timeoutMs = numberOption('timeoutMs', settings.timeoutMs) ?? this.defaultTimeoutMs;
    return timeoutMs === undefined || timeoutMs <= 0
      ? Number.POSITIVE_INFINITY
      : performance.now() + timeoutMs;
  }

  #answered({ channel, metadata }: Route, status: Pick<CallStatus, 'code' | 'message'>): void {
    // A timeout counts too: a member without a quorum responds UNAVAILABLE only after seconds, by which time most calls have
    // timed out.
    const isOutage = status.code === GrpcCode.Unavailable || status.code === GrpcCode.DeadlineExceeded;
    if (status.code === GrpcCode.Unavailable) this.lastOutage = new GrpcError(status.code, status.message);
    if (isOutage && metadata['token'] !== undefined) this.#tokens.renewSoon();
    if (isOutage || classify(status).kind === 'learner') this.connection.leave(channel);
  }

  async #call<Request, Response>(
    method: MethodInfo<Request, Response>,
    request: Request,
    settings: CallSettings,
    deadlineMs: number,
    trace: RequestTrace,
    dedicated?: GrpcChannel,
  ): Promise<Response> {
    const bytes = method.request.encode(request);
    const readOnly = isReadOnly(method, request);
    const { idempotent = false } = settings;
    const repeatable = dedicated === undefined && (readOnly || idempotent || settings.repeatable === true);
    const overdue: Promise<Uint8Array>[] = [];
    let mayBeApplied = false;
    this.connection.hold.acquire();
    try {
      for (let attempt = 1; ; attempt++) {
        const route = await this.#route(deadlineMs, settings, dedicated, readOnly ? 'read' : 'write');
        if (settings.signal?.aborted === true) throw new GrpcError(GrpcCode.Canceled, 'context canceled');
        trace.attempts = attempt;
        if (dedicated === undefined) trace.endpoint = this.connection.endpoint;
        const mayMove = dedicated === undefined && this.connection.hasAlternative;
        try {
          const sentMs = performance.now();
          const sent = this.#send(
            mayMove ? offeringRetry(route) : route,
            method.path,
            bytes,
            deadlineMs,
            settings.signal,
          );
          const resendAfterMs = idempotent ? RESEND_AFTER_MS * (overdue.length + 1) : undefined;
          const response = await (repeatable
            ? this.#firstResponse(route.channel, sent, overdue, resendAfterMs)
            : sent);
          if (this.#idleCheck?.channel === route.channel)
            this.#idleCheck.noteCall(performance.now() - sentMs);
          if (attempt > 1) this.hasRecovered = true;
          if (overdue.length > 0 && method.path === services.Lease.LeaseGrant.path)
            this.#revokeSurplusLeases(response, [...overdue, sent], settings);
          return method.response.decode(response);
        } catch (error) {
          if (!(error instanceof GrpcError)) throw error;
          if (!readOnly && !isUnprocessed(error)) {
            const returnsValues = asksForValues(request as object);
            mayBeApplied ||= !isRejection(error, { bytes: bytes.length, returnsValues });
          }
          const isTurnedAway = dedicated === undefined && needsAnotherChannel(error);
          const retry = { ...settings, repeatable: repeatable || isTurnedAway, mayMove };
          if (!this.#mayRetry(error, attempt, retry, route)) throw error;
          // Retry without the random pause, which would reorder the calls that move to the new channel together.
          if (isTurnedAway && attempt === 1) continue;
        }
        await pause();
      }
    } catch (cause) {
      const error = withNoSpaceAdvice(cause, this.#noSpaceAdvice);
      throw mayBeApplied && error instanceof GrpcError ? new OutcomeUnknownError(error) : asNotApplied(error);
    } finally {
      this.connection.hold.release();
    }
  }

  /**
   * Rejects with UNAVAILABLE if the channel is abandoned or `resendAfterMs` passes. The attempt then joins `overdue`, and its
   * response still counts, so a request that is slow on every member is not restarted forever.
   */
  #firstResponse(
    channel: GrpcChannel,
    sent: Promise<Uint8Array>,
    overdue: Promise<Uint8Array>[],
    resendAfterMs?: number,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const stop = (): void => {
        stopListening();
        timer?.cancel();
      };
      const succeed = (response: Uint8Array): void => {
        stop();
        resolve(response);
      };
      const fail = (error: unknown): void => {
        stop();
        reject(error);
      };
      const giveUp = (error = new GrpcError(GrpcCode.Unavailable, 'the response is overdue')): void => {
        overdue.push(sent);
        fail(error);
      };
      const stopListening = this.connection.onAbandon(channel, giveUp);
      const timer =
        resendAfterMs === undefined
          ? undefined
          : setPausableTimeout(systemClock, resendAfterMs, () => giveUp());
      for (const earlier of overdue) earlier.then(succeed, () => {});
      sent.then(succeed, fail);
    });
  }

  /** Each attempt at a grant can create a lease, but only one is returned. One that cannot be revoked has no keys, and expires. */
  #revokeSurplusLeases(
    returned: Uint8Array,
    attempts: readonly Promise<Uint8Array>[],
    { metadata }: CallSettings,
  ): void {
    const { LeaseGrant, LeaseRevoke } = services.Lease;
    const inUse = LeaseGrant.response.decode(returned).ID;
    const revoke = async (response: Uint8Array): Promise<void> => {
      const { ID } = LeaseGrant.response.decode(response);
      if (ID !== inUse) await this.unary(LeaseRevoke, { ID }, { metadata, timeoutMs: RELEASE_TIMEOUT_MS });
    };
    for (const attempt of attempts) attempt.then(revoke).catch(() => {});
  }

  #mayRetry(
    error: GrpcError,
    attempt: number,
    settings: CallSettings & { readonly mayMove: boolean },
    { metadata }: Route,
  ): boolean {
    if (attempt >= MAX_ATTEMPTS || settings.signal?.aborted === true) return false;
    if (isSentElsewhere(error) || (settings.mayMove && hasKind(error, 'learner'))) return true;
    if (!this.#tokens.isStale(error))
      return error.code === GrpcCode.Unavailable && settings.repeatable === true;
    // UserAdd gives the same error for an empty name, which no login fixes.
    if (attempt > 1 && hasReason(error, 'userEmpty')) return false;
    this.#tokens.invalidate(metadata['token']);
    return true;
  }

  async #send(
    route: Route,
    path: string,
    bytes: Uint8Array,
    deadlineMs: number,
    signal?: AbortSignal,
  ): Promise<Uint8Array> {
    const { channel, metadata } = route;
    try {
      return await channel.unary(path, bytes, { metadata, timeoutMs: remainingMs(deadlineMs), signal });
    } catch (error) {
      if (error instanceof GrpcError) this.#answered(route, error);
      throw error;
    }
  }

  /** Waits for a channel and a token. A login that is interrupted by a failover is repeated. Throws NotAppliedError. */
  async #route(
    deadlineMs: number,
    settings: CallSettings,
    dedicated?: GrpcChannel,
    kind: 'read' | 'write' = 'read',
  ): Promise<Route> {
    for (let attempt = 1; ; attempt++) {
      let mayRepeat = false;
      try {
        const channel = dedicated ?? (await this.connection.ready(deadlineMs, settings.signal));
        if (dedicated === undefined) {
          const idleCheck = this.#idleCheckOf(channel);
          if (idleCheck.use(kind, deadlineMs)) {
            await idleCheck.wait(deadlineMs, settings.signal);
            if (channel !== this.connection.current) continue;
          }
        }
        mayRepeat = dedicated === undefined && attempt < MAX_LOGINS;
        const token = await this.#tokens.get(
          (name, password) => this.#login(channel, name, password, deadlineMs),
          deadlineMs,
          settings.signal,
        );
        return { channel, metadata: this.#metadata(settings, token) };
      } catch (error) {
        // A shared login can run into the deadline of another request.
        const isTransient = hasCode(error, GrpcCode.Unavailable) || hasCode(error, GrpcCode.DeadlineExceeded);
        if (!mayRepeat || !isTransient || performance.now() >= deadlineMs) throw asNotApplied(error);
      }
      await pause();
    }
  }

  #idleCheckOf(channel: GrpcChannel): IdleCheck {
    if (this.#idleCheck?.channel === channel) return this.#idleCheck;
    if (this.#idleCheck !== undefined) this.#tokens.renewSoon();
    this.#idleCheck = new IdleCheck(channel);
    return this.#idleCheck;
  }

  #metadata(settings: CallSettings, token: string | undefined): Readonly<Record<string, string>> {
    const credentials = token === undefined ? {} : { token };
    if (settings.requireLeader === true) return { ...settings.metadata, hasleader: 'true', ...credentials };
    if (settings.metadata !== undefined) return { ...settings.metadata, ...credentials };
    if (this.#usualMetadata['token'] !== token) this.#usualMetadata = Object.freeze(credentials);
    return this.#usualMetadata;
  }

  async #login(
    channel: GrpcChannel,
    name: string,
    password: Secret<string>,
    deadlineMs: number,
  ): Promise<string | undefined> {
    const send = (path: string, request: Uint8Array): Promise<Uint8Array> =>
      this.#firstResponse(channel, this.#send({ channel, metadata: {} }, path, request, deadlineMs), []);
    if (typeof password !== 'function') return logIn(send, name, password, this.#passwordForms);
    try {
      return await logIn(send, name, await this.#readPassword(password), this.#passwordForms);
    } catch (error) {
      if (error instanceof GrpcError && !hasReason(error, 'authFailed')) throw error;
      this.lastOutage = awaitingRotation(
        error instanceof GrpcError
          ? error
          : { code: GrpcCode.Unauthenticated, message: (error as Error).message },
      );
      throw this.lastOutage;
    }
  }
}

/** Caches the metadata that `offeringRetry` makes from each metadata object, so that it is reused just like the original. */
const retryOffers = new WeakMap<Route['metadata'], Route['metadata']>();

/**
 * Adds the header that tells an unhealthy member that the client can retry elsewhere, so that it refuses the request instead of
 * holding it.
 */
function offeringRetry({ channel, metadata }: Route): Route {
  const offer = retryOffers.get(metadata) ?? Object.freeze({ ...metadata, 'quorate-retries': 'true' });
  retryOffers.set(metadata, offer);
  return { channel, metadata: offer };
}

function needsAnotherChannel(error: GrpcError): boolean {
  return error.code === GrpcCode.Unavailable && isUnprocessed(error);
}

function remainingMs(deadlineMs: number): number | undefined {
  return Number.isFinite(deadlineMs) ? Math.max(0, deadlineMs - performance.now()) : undefined;
}

function pause(): Promise<void> {
  return sleep(keepAliveTimers, RETRY_PAUSE_MS * (0.5 + Math.random()));
}

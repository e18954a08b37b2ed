/** The auth token of a client: fetched on demand, shared by all requests, replaced when a member rejects it. */
import { GrpcCode, systemClock } from '@quorate/base';
import { GrpcError } from '@quorate/wire';
import { onAbort } from '../common/abort.ts';
import { TOKEN_RENEWAL_WAIT_MS } from '../common/limits.ts';
import type { Secret } from '../common/secrets.ts';
import { classify } from './error-table.ts';
import { errorReason } from './request-error.ts';

/** A user name and password, or a token issued elsewhere. */
export interface Credentials {
  readonly username?: string | undefined;
  readonly password?: Secret<string> | undefined;
  readonly token?: string | undefined;
}

/** Sends an Authenticate request and returns the token, or undefined while auth is disabled. */
type Login = (name: string, password: Secret<string>) => Promise<string | undefined>;

export class TokenSource {
  readonly #credentials: Credentials;
  #token: string | undefined;
  #pending: Promise<string | undefined> | undefined;
  #shouldRenew = false;
  /** Resolves when a renewal has ended, or is overdue. */
  #renewal: Promise<void> | undefined;

  constructor(credentials: Credentials) {
    this.#credentials = credentials;
    this.#token = credentials.token;
  }

  /** The token; undefined without credentials or while auth is disabled. Concurrent callers share one login. */
  get(login: Login, deadlineMs: number, signal: AbortSignal | undefined): Promise<string | undefined> {
    const { username, password = '' } = this.#credentials;
    if (username === undefined) return Promise.resolve(this.#token);
    if (this.#token !== undefined) {
      if (this.#shouldRenew && this.#pending === undefined)
        this.#renew(login(username, password), deadlineMs);
      const token = this.#token;
      return this.#renewal?.then(() => this.#token ?? token) ?? Promise.resolve(token);
    }
    this.#shouldRenew = false;
    this.#pending ??= this.#store(login(username, password));
    const pending = this.#pending;
    // Apply this request's own deadline, because the shared login may belong to a request with a later one.
    return new Promise((resolve, reject) => {
      const expire = (): void =>
        reject(new GrpcError(GrpcCode.DeadlineExceeded, 'context deadline exceeded'));
      const timer = Number.isFinite(deadlineMs)
        ? systemClock.setTimer(Math.max(0, deadlineMs - performance.now()), expire)
        : undefined;
      const unsubscribe = onAbort([signal], () =>
        reject(new GrpcError(GrpcCode.Canceled, 'context canceled')),
      );
      pending.then(resolve, reject).finally(() => {
        timer?.cancel();
        unsubscribe();
      });
    });
  }

  /** Whether the request was rejected for a stale or missing token, so that another attempt can succeed. */
  isStale(status: Pick<GrpcError, 'code' | 'message'>): boolean {
    if (classify(status).kind !== 'staleToken') return false;
    return this.#credentials.username !== undefined || errorReason(status) === 'authOldRevision';
  }

  /** Discards a rejected token, unless it has been replaced already or cannot be. */
  invalidate(token: string | undefined): void {
    if (this.#token === token && this.#credentials.username !== undefined) this.#token = undefined;
  }

  /**
   * Logs in again before the next request, but keeps the token if that fails. Go etcd holds a request until it has applied the
   * log index in its simple token, which after a restore may never happen. A JWT has no such index.
   */
  renewSoon(): void {
    this.#shouldRenew = this.#token !== undefined && this.#token.split('.').length < 3;
  }

  #renew(login: ReturnType<Login>, deadlineMs: number): void {
    this.#shouldRenew = false;
    const pending = this.#store(login);
    this.#pending = pending;
    this.#renewal = new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.#renewal = undefined;
        resolve();
      };
      const halfLeftMs = Math.max(0, deadlineMs - performance.now()) / 2;
      const timer = systemClock.setTimer(Math.min(TOKEN_RENEWAL_WAIT_MS, halfLeftMs), end);
      pending.then(end, end);
    });
  }

  async #store(login: ReturnType<Login>): Promise<string | undefined> {
    try {
      this.#token = (await login) ?? this.#token;
    } finally {
      this.#pending = undefined;
    }
    return this.#token;
  }
}

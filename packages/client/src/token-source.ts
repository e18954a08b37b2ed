/** The auth token of a client: fetched on demand, shared by all requests, replaced when a member rejects it. */
import { GrpcCode, systemClock } from '@quorate/base';
import { GrpcError } from '@quorate/wire';
import { onAbort } from './abort.ts';
import { errorReason, hasReason } from './request-error.ts';

/** A user name and password, or a token issued elsewhere. */
export interface Credentials {
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly token?: string | undefined;
}

/** Sends an Authenticate request and returns the token. */
type Login = (name: string, password: string) => Promise<string>;

export class TokenSource {
  readonly #credentials: Credentials;
  #token: string | undefined;
  #pending: Promise<string | undefined> | undefined;

  constructor(credentials: Credentials) {
    this.#credentials = credentials;
    this.#token = credentials.token;
  }

  /** The token; undefined without credentials or while auth is disabled. Concurrent callers share one login. */
  get(login: Login, deadlineMs: number, signal: AbortSignal | undefined): Promise<string | undefined> {
    const { username, password = '' } = this.#credentials;
    if (this.#token !== undefined || username === undefined) return Promise.resolve(this.#token);
    this.#pending ??= this.#store(login(username, password));
    const pending = this.#pending;
    // The login may belong to a request with a later deadline.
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
    const reason = errorReason(status);
    if (reason === 'authOldRevision') return true;
    return (
      this.#credentials.username !== undefined && (reason === 'invalidAuthToken' || reason === 'userEmpty')
    );
  }

  /** Discards a rejected token, unless it has been replaced already or cannot be. */
  invalidate(token: string | undefined): void {
    if (this.#token === token && this.#credentials.username !== undefined) this.#token = undefined;
  }

  async #store(login: Promise<string>): Promise<string | undefined> {
    try {
      this.#token = await login;
    } catch (error) {
      if (!hasReason(error, 'authNotEnabled')) throw error;
    } finally {
      this.#pending = undefined;
    }
    return this.#token;
  }
}

// Requests to a member, and the one error class that views see.
import { TOKEN_HEADER } from '../../src/model/config.ts';
import { REQUEST_TIMEOUT_MS } from '../limits.ts';
import { Shared } from '../state.ts';

export type ErrorKind =
  | 'unavailable'
  | 'unauthenticated'
  | 'auth-disabled'
  | 'forbidden'
  | 'v2-forbidden'
  | 'compacted'
  | 'refused'
  | 'other';

export class ApiError extends Error {
  readonly kind: ErrorKind;

  constructor(kind: ErrorKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

export function isKind(error: unknown, kind: ErrorKind): boolean {
  return error instanceof ApiError && error.kind === kind;
}

/** The URL that served the page, without `/ui/`. It has a path behind a reverse proxy. */
export const HOME = new URL('..', location.href).href.slice(0, -1);
/** Where requests go: another member's URL after a failover. */
export const endpoint = new Shared(HOME);

export interface RequestOptions {
  readonly base?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** 0: no timeout. */
  readonly timeoutMs?: number;
  /** If the member rejects the token, the user is not asked to sign in. */
  readonly isOptional?: boolean;
}

/** Moves the token of `etcdctl ui` out of the address bar, so that copied links do not contain it. */
export function adoptRelayToken(): void {
  const token = new URLSearchParams(location.search).get('token');
  if (token === null) return;
  localStorage.setItem(TOKEN_HEADER, token);
  history.replaceState(history.state, '', location.pathname + location.hash);
}

export function unreachable(): never {
  throw new ApiError('unavailable', 'The member did not respond.');
}

export function send(path: string, init: RequestInit, options: RequestOptions = {}): Promise<Response> {
  const { base = endpoint.value, signal, timeoutMs = REQUEST_TIMEOUT_MS } = options;
  const headers = new Headers(init.headers);
  const token = localStorage.getItem(TOKEN_HEADER);
  if (token !== null && `${base}/`.startsWith(`${HOME}/`)) headers.set(TOKEN_HEADER, token);
  const signals = [...(signal ? [signal] : []), ...(timeoutMs > 0 ? [AbortSignal.timeout(timeoutMs)] : [])];
  return fetch(base + path, { ...init, headers, cache: 'no-store', signal: AbortSignal.any(signals) }).catch(
    unreachable,
  );
}

/** The JSON body. Any other body becomes the `message`. */
export async function readJson<T>(response: Response): Promise<Partial<T> & { readonly message?: string }> {
  const text = await response.text().catch(unreachable);
  try {
    return JSON.parse(text);
  } catch {
    return { ...({} as Partial<T>), message: text.trim() || `HTTP status ${response.status}` };
  }
}

export async function* readChunks(response: Response): AsyncGenerator<string> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  try {
    for (;;) {
      const { done, value } = await reader.read().catch(unreachable);
      if (done) return;
      yield value;
    }
  } finally {
    // Cancelling a stream that has failed reports that failure again.
    reader.cancel().catch(() => {});
  }
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

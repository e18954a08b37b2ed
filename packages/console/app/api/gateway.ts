// Calls to the v3 JSON gateway. It omits zero values, and sends bytes as base64 and 64-bit integers as strings.
import { explainRefusal } from '../../src/model/refusals.ts';
import { Shared } from '../state.ts';
import { ApiError, isKind, type RequestOptions, readChunks, readJson, send } from './http.ts';

export interface Header {
  readonly cluster_id: string;
  readonly member_id: string;
  readonly revision?: string;
  readonly raft_term?: string;
}

export interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly create_revision?: string;
  readonly mod_revision: string;
  readonly version?: string;
  readonly lease?: string;
}

export interface RangeResponse {
  readonly header: Header;
  readonly kvs?: readonly KeyValue[];
  readonly more?: boolean;
  readonly count?: string;
}

/** The auth token's name in session storage, which lasts as long as the tab. */
export const AUTH_TOKEN = 'auth-token';
export const needsSignIn = new Shared(false);
/** Obtains a new token without asking the user, where that is possible. */
export const renewal = new Shared<{ readonly renew: () => Promise<void> } | undefined>(undefined);
/** The v2 user's Basic credentials. They contain the password, so they are kept in memory only. */
export const v2Authorization = new Shared<string | undefined>(undefined);

/** Classifies by text: status codes differ between etcd versions, and a cancelled watch has none. */
export function gatewayError(text: string, status = 0, options: RequestOptions = {}): ApiError {
  if (/user name is empty|invalid auth token|revision (of auth store|in header) is old/.test(text)) {
    if (renewal.value === undefined && !options.isOptional) needsSignIn.set(true);
    return new ApiError('unauthenticated', 'Sign in to continue.');
  }
  if (text.includes('v2 auth is enabled'))
    return new ApiError('v2-forbidden', 'This needs the v2 root role. Sign in to the v2 API first.');
  const message = explainRefusal(text);
  if (text.includes('authentication is not enabled')) return new ApiError('auth-disabled', message);
  if (text.includes('permission denied')) return new ApiError('forbidden', message);
  if (text.includes('has been compacted')) return new ApiError('compacted', message);
  if (status >= 502) return new ApiError('unavailable', message);
  // With 408 and 499, a write may still be applied.
  return new ApiError([400, 404, 412, 413, 429].includes(status) ? 'refused' : 'other', message);
}

export async function post(method: string, body: string, options?: RequestOptions): Promise<Response> {
  const attempt = async (
    token = method === 'auth/authenticate' ? null : sessionStorage.getItem(AUTH_TOKEN),
  ): Promise<Response> => {
    const sentToken = sessionStorage.getItem(AUTH_TOKEN);
    const response = await send(
      `/v3/${method}`,
      { method: 'POST', body, headers: token ? { authorization: token } : {} },
      options,
    );
    if (response.ok) return response;
    const { message = '' } = await readJson(response);
    // The user may have signed in since the request was sent.
    const isStale = sentToken !== sessionStorage.getItem(AUTH_TOKEN);
    throw gatewayError(message, response.status, isStale ? { isOptional: true } : options);
  };
  try {
    return await attempt();
  } catch (error) {
    if (isKind(error, 'v2-forbidden') && v2Authorization.value !== undefined)
      return attempt(v2Authorization.value);
    if (!isKind(error, 'unauthenticated') || renewal.value === undefined || method === 'auth/authenticate')
      throw error;
    await renewal.value.renew();
    return attempt();
  }
}

export async function call<T>(method: string, request: object = {}, options?: RequestOptions): Promise<T> {
  return (await readJson(await post(method, JSON.stringify(request), options))) as T;
}

export function openStream(
  method: string,
  requests: readonly object[],
  signal: AbortSignal,
  base?: string,
): Promise<Response> {
  return post(method, requests.map((request) => JSON.stringify(request)).join('\n'), {
    base,
    signal,
    timeoutMs: 0,
  });
}

export async function* stream<T>(
  method: string,
  requests: readonly object[],
  signal: AbortSignal,
  base?: string,
): AsyncGenerator<T> {
  let pending = '';
  for await (const chunk of readChunks(await openStream(method, requests, signal, base))) {
    const lines = chunk.split('\n');
    lines[0] = pending + lines[0];
    pending = lines.pop() as string;
    for (const line of lines) {
      const { result, error } = JSON.parse(line) as { result: T; error?: { message: string } };
      if (error !== undefined) throw gatewayError(error.message, 503);
      yield result;
    }
  }
}

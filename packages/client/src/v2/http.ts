/** Plain HTTP requests to any of the endpoints: failover, redirects, basic authentication, deadlines. */

import { type Agent, globalAgent } from 'node:http';
import { clearTimer, HIDDEN, systemClock, type Timer } from '@quorate/base';
import { createTlsAgent, describeTlsError } from '@quorate/tls';
import {
  ADDRESS_ATTEMPT_MS,
  type ClientTlsOptions,
  exchange,
  openRequest,
  setPausableTimeout,
} from '@quorate/wire';
import { abortable, linkedController } from '../common/abort.ts';
import { numberOption } from '../common/ignored-options.ts';
import { LastUse } from '../common/last-use.ts';
import { MAX_REDIRECTS, MAX_V2_BODY_BYTES, MAX_V2_REDIALS } from '../common/limits.ts';
import { PasswordForms } from '../common/password-forms.ts';
import { readPassword, readTls, type Secret, type TlsSource } from '../common/secrets.ts';
import { V2ClusterError, V2UncertainError } from './errors.ts';

/** The idle timeout of TLS connections. It equals that of Node.js's global agent, which requests without TLS use. */
const IDLE_CONNECTION_MS = 5000;

const lastUses = new WeakMap<object, LastUse>();

/**
 * Closes connections that have been idle for long, because a write on a dead one has an unknown outcome. The agent's own timeout
 * does not fire while the process is frozen.
 */
function closeLongIdle({ freeSockets = {} }: Agent): void {
  for (const socket of Object.values(freeSockets).flat())
    if (socket !== undefined && lastUses.get(socket)?.isLongAgo === true) socket.destroy();
}

export interface V2HttpOptions {
  readonly tls: TlsSource | undefined;
  readonly username: string | undefined;
  readonly password: Secret<string> | undefined;
  /** How long one endpoint has to start its response. */
  readonly headerTimeoutMs: number;
  /** Called with every request as a cURL command. */
  readonly onRequest: ((command: string) => void) | undefined;
}

export interface V2Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** The path and query, already escaped. A function is called again for each endpoint. */
  readonly path: string | (() => string);
  readonly body?: string;
  readonly contentType?: string;
  /**
   * Whether executing the request again, however late, changes nothing. A plain set is not repeatable, because it would undo
   * other clients' writes. Default: true for GET only.
   */
  readonly repeatable?: boolean;
  /** performance.now milliseconds. */
  readonly deadlineMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called when a successful response starts, which may be long before it ends. */
  readonly onHeaders?: (headers: V2Headers) => void;
}

/** A request with the secrets that were read for it. */
interface PreparedRequest extends V2Request {
  readonly tls: ClientTlsOptions | undefined;
  readonly password: string;
}

export type V2Headers = Readonly<Record<string, string | string[] | undefined>>;

export interface V2Response {
  readonly status: number;
  readonly headers: V2Headers;
  readonly body: string;
}

/** The deadline of the whole call has passed. */
export class V2DeadlineError extends Error {
  override readonly name = 'V2DeadlineError';
  constructor() {
    super('context deadline exceeded');
  }
}

/** There was no connection, so the request was not sent. */
class NotSentError extends Error {
  override readonly cause: Error;
  constructor(cause: Error) {
    super(cause.message);
    this.cause = cause;
  }
}

export class V2Http {
  #endpoints: readonly URL[];
  /** The endpoint that responded last. It is tried first. */
  #preferred = 0;
  readonly #tlsAgent = createTlsAgent({ keepAlive: true, timeout: IDLE_CONNECTION_MS });
  readonly #passwordForms = new PasswordForms();
  readonly #options: V2HttpOptions;

  /** Throws TypeError for an endpoint that is no URL. */
  constructor(endpoints: readonly string[], options: V2HttpOptions) {
    this.#endpoints = endpoints.map((endpoint) => new URL(endpoint));
    this.#options = options;
  }

  get endpoints(): readonly string[] {
    return this.#endpoints.map((url) => url.href.replace(/\/$/, ''));
  }

  setEndpoints(endpoints: readonly string[]): void {
    this.#endpoints = endpoints.map((endpoint) => new URL(endpoint));
    this.#preferred = 0;
  }

  /**
   * The first usable response of any endpoint. A write that an endpoint may have executed is not sent to another, unless it is
   * repeatable. Throws V2ClusterError, V2UncertainError, V2DeadlineError.
   */
  async send(request: V2Request): Promise<V2Response> {
    const [tls, password] = await abortable(
      request.signal,
      Promise.all([readTls(this.#options.tls), readPassword(this.#options.password ?? '')]),
    );
    const [first, second] = this.#passwordForms.of(password);
    const response = await this.#sendToAny({ ...request, tls, password: first });
    if (response.status !== 401 || second === undefined) return response;
    const repeated = await this.#sendToAny({ ...request, tls, password: second });
    if (repeated.status !== 401) this.#passwordForms.accept(second);
    return repeated;
  }

  async #sendToAny(request: PreparedRequest): Promise<V2Response> {
    const repeatable = request.repeatable ?? request.method === 'GET';
    const reasons: string[] = [];
    let unreachable = true;
    for (let i = 0; i < this.#endpoints.length; i++) {
      const index = (this.#preferred + i) % this.#endpoints.length;
      const endpoint = this.#endpoints[index] as URL;
      const name = endpoint.href.replace(/\/$/, '');
      let response: V2Response;
      try {
        const path = typeof request.path === 'string' ? request.path : request.path();
        // Use a signal of its own, because node:http would add a listener to the caller's signal for each request.
        const { controller, unlink } = linkedController([request.signal]);
        response = await this.#follow(new URL(path, endpoint), {
          ...request,
          signal: controller.signal,
        }).finally(unlink);
      } catch (error) {
        request.signal?.throwIfAborted();
        if (error instanceof V2DeadlineError) throw error;
        const notSent = error instanceof NotSentError;
        const reason = describe(notSent ? error.cause : (error as Error), endpoint);
        if (!notSent && !repeatable) throw this.#uncertain(index, reason);
        reasons.push(reason);
        continue;
      }
      unreachable = false;
      if (response.status < 500) {
        this.#preferred = index;
        return response;
      }
      const reason = serverFailure(name, response.status);
      if (!repeatable) throw this.#uncertain(index, reason);
      reasons.push(reason);
    }
    throw new V2ClusterError(reasons, unreachable);
  }

  /** The next request begins with another endpoint. */
  #uncertain(index: number, reason: string): V2UncertainError {
    this.#preferred = (index + 1) % this.#endpoints.length;
    return new V2UncertainError(reason);
  }

  async #follow(url: URL, request: PreparedRequest): Promise<V2Response> {
    let target = url;
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const response = await this.#once(target, request);
      const { location } = response.headers;
      if (response.status !== 307 || typeof location !== 'string') return response;
      target = new URL(location, target);
    }
    throw new Error('client: too many redirects');
  }

  #once(url: URL, request: PreparedRequest, redials = 0): Promise<V2Response> {
    const { tls, password } = request;
    const { username, headerTimeoutMs, onRequest } = this.#options;
    if (redials === 0) onRequest?.(curlCommand(url, request));
    const headers: Record<string, string> = {};
    if (request.body !== undefined) {
      headers['content-type'] = request.contentType ?? 'application/x-www-form-urlencoded';
      headers['content-length'] = String(Buffer.byteLength(request.body));
    }
    if (username !== undefined) {
      headers['authorization'] = `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
    }
    const settings = {
      url,
      method: request.method,
      headers,
      signal: request.signal,
    };
    closeLongIdle(url.protocol === 'https:' ? this.#tlsAgent : globalAgent);
    return new Promise((resolve, reject) => {
      const remaining =
        (numberOption('deadlineMs', request.deadlineMs) ?? Number.POSITIVE_INFINITY) - performance.now();
      const sent =
        url.protocol === 'https:'
          ? openRequest({ ...settings, tls: tls ?? {}, agent: this.#tlsAgent })
          : openRequest({ ...settings, agent: 'global' });
      const total = timer(remaining, () => sent.destroy(new V2DeadlineError()));
      // Dial again if this process was paused while it connected, because Node.js and the server count the pause against their
      // dial and handshake timeouts. Nothing was sent yet.
      const redial = (pauseMs: number): void => {
        if (connected || sent.destroyed || pauseMs < ADDRESS_ATTEMPT_MS / 2 || redials === MAX_V2_REDIALS)
          return;
        sent.destroy();
        resolve(this.#once(url, request, redials + 1));
      };
      const expire = (): void => void sent.destroy(new Error('request timed out'));
      const toHeaders = setPausableTimeout(systemClock, Math.max(0, headerTimeoutMs), expire, redial);
      const settle = (): void => {
        clearTimer(total);
        clearTimer(toHeaders);
      };
      let connected = false;
      sent.on('socket', (socket) => {
        lastUses.set(socket, new LastUse());
        // A socket that served an earlier request is already connected.
        if (!socket.connecting) {
          connected = true;
          return;
        }
        const event = url.protocol === 'https:' ? 'secureConnect' : 'connect';
        socket.once(event, () => {
          connected = true;
        });
      });
      sent.on('response', (incoming) => {
        clearTimer(toHeaders);
        if (incoming.statusCode === 200) request.onHeaders?.(incoming.headers);
      });
      const limit = { maxBytes: MAX_V2_BODY_BYTES, message: 'client: response is too large' };
      void exchange(sent, { body: request.body, limit })
        .finally(settle)
        .then(
          (response) => resolve({ ...response, body: response.body.toString() }),
          (error: Error) => {
            const description = describeTlsError(error);
            if (description !== error.message) error.message = description;
            reject(connected || error instanceof V2DeadlineError ? error : new NotSentError(error));
          },
        );
    });
  }
}

function timer(milliseconds: number, fire: () => void): Timer | undefined {
  return Number.isFinite(milliseconds) ? systemClock.setTimer(Math.max(0, milliseconds), fire) : undefined;
}

/** A request as a command, without its passwords. */
function curlCommand(url: URL, { method, body }: V2Request): string {
  const shown = body?.replace(/"password":"(?:[^"\\]|\\.)+"/g, `"password":"${HIDDEN}"`);
  const data = shown === undefined ? '' : ` -d ${JSON.stringify(shown)}`;
  return `curl -X ${method} ${url.origin}${url.pathname}${url.search}${data}`;
}

const ERRNO_TEXTS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset by peer',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  ETIMEDOUT: 'connection timed out',
};

function describe(error: NodeJS.ErrnoException, endpoint: URL): string {
  if (error.syscall === 'connect') {
    const reason = ERRNO_TEXTS[error.code ?? ''] ?? error.message;
    return `dial tcp ${endpoint.host}: connect: ${reason}`;
  }
  const isPlainHangUp = endpoint.protocol === 'http:' && error.message === 'socket hang up';
  return isPlainHangUp
    ? `${endpoint.host} closed the connection (if it serves TLS, use https://)`
    : error.message;
}

function serverFailure(endpoint: string, status: number): string {
  if (status === 500 || status === 503) return `client: etcd member ${endpoint} has no leader`;
  return `client: etcd member ${endpoint} returns server error [${status}]`;
}

// HTTP/1.1 requests to peers, plain or over TLS. Nothing here throws: peer URLs come from the Raft log, and an unusable
// URL must not crash the members that apply it.
import type { ClientRequest, IncomingMessage } from 'node:http';
import { EtcdError, GrpcCode, isTlsSocket } from '@quorate/base';
import { deliveredBytes } from '@quorate/host';
import type { ClientTlsOptions } from '@quorate/tls';
import { type BufferedResponse, callHttp1, type Http1Callback, Http1Pool, openRequest } from '@quorate/wire';
import { DIAL_TIMEOUT_MS, IDLE_CONNECTION_MS, MAX_ANSWER_BYTES, MAX_IDLE_CONNECTIONS } from '../limits.ts';
import { StreamCall, type StreamCallEvents, type StreamRequest } from '../raft/stream-call.ts';
import { addressOf, dial, tcpTarget } from './address.ts';

export interface PeerRequest {
  readonly method: 'GET' | 'POST' | 'OPTIONS';
  /** `http://host:port`, `https://…`, `unix://…` or `unixs://…`. */
  readonly url: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  readonly timeoutMs: number;
  /** Default MAX_ANSWER_BYTES. A larger response fails with an EtcdError, because a retry would fail too. */
  readonly maxAnswerBytes?: number;
  /** Disables the retry on a stale connection, for requests that are not idempotent. */
  readonly atMostOnce?: boolean;
}

/** A request on a dedicated connection. */
export interface OpenedRequest extends Omit<PeerRequest, 'body' | 'timeoutMs'> {
  /** The time for the response headers. Connecting is limited to DIAL_TIMEOUT_MS in any case. */
  readonly timeoutMs?: number;
  /** Speaks plain text even to a TLS port, for a probe that carries no data. */
  readonly withoutTls?: boolean;
}

export type PeerAnswer = BufferedResponse;

/** A request in flight. */
export interface Call {
  /** Aborts the request. No callback follows. */
  cancel(): void;
}

/** The events of a streaming request. `failed` is called at most once, and last. */
export interface StreamEvents {
  /** The response headers have arrived. */
  answered(response: IncomingMessage): void;
  failed(error: Error): void;
}

export class PeerHttpClient {
  readonly #tls: ClientTlsOptions | undefined;
  /** For short requests; idle connections close before the peer closes them. */
  readonly #pools = new Map<string, Http1Pool>();
  readonly #localAddress: string | undefined;
  readonly #route: (url: string) => string;

  /**
   * @param routes the URL to dial in place of a peer's advertised URL
   * @param localAddress the source address of all connections; by default the kernel chooses
   */
  constructor(
    tls?: ClientTlsOptions,
    routes?: Pick<ReadonlyMap<string, string>, 'get'>,
    localAddress?: string,
  ) {
    this.#localAddress = localAddress;
    this.#route = (url) => routes?.get(url) ?? url;
    this.#tls = tls;
  }

  /** Sends a request and buffers the response. `done` is called once, in a later turn. */
  ask(request: PeerRequest, done: Http1Callback): Call {
    const { url, timeoutMs, maxAnswerBytes = MAX_ANSWER_BYTES, atMostOnce } = request;
    const options = {
      timeoutMs,
      timeoutMessage: `no response within ${timeoutMs} ms`,
      maxBytes: maxAnswerBytes,
      tooLarge,
      progress: deliveredBytes,
      retryStale: atMostOnce !== true,
    };
    return callHttp1(this.#pool(url), request, options, done);
  }

  /** `ask` as a promise. */
  fetch(request: PeerRequest): Promise<PeerAnswer> {
    return new Promise((resolve, reject) => {
      this.ask(request, (error, response) => {
        if (response === undefined) reject(error ?? new Error('no response'));
        else resolve(response);
      });
    });
  }

  /** Opens a Raft stream from a peer. */
  stream(request: StreamRequest, events: StreamCallEvents): StreamCall {
    return new StreamCall(
      { ...request, url: this.#route(request.url), localAddress: this.#localAddress },
      this.#tls,
      events,
    );
  }

  /** Starts a request on a dedicated connection. The caller ends the request and reads the response. */
  open(request: OpenedRequest, events: StreamEvents): ClientRequest {
    const call = this.#createRequest(request);
    const expect = (what: string, timeoutMs: number): NodeJS.Timeout =>
      setTimeout(() => {
        call.destroy(Object.assign(new Error(`no ${what} within ${timeoutMs} ms`), { code: 'ETIMEDOUT' }));
      }, timeoutMs);
    const timer = request.timeoutMs === undefined ? undefined : expect('response', request.timeoutMs);
    const dialTimer = expect('connection', DIAL_TIMEOUT_MS);
    call.once('socket', (socket) => {
      socket.once(isTlsSocket(socket) ? 'secureConnect' : 'connect', () => clearTimeout(dialTimer));
    });
    let settled = false;
    const fail = (error: Error): void => {
      clearTimeout(timer);
      clearTimeout(dialTimer);
      if (settled) return;
      settled = true;
      events.failed(error);
    };
    call.on('response', (response) => {
      clearTimeout(timer);
      if (!settled) events.answered(response);
    });
    call.on('error', fail);
    call.on('close', () => fail(new Error('connection closed')));
    return call;
  }

  close(): void {
    for (const pool of this.#pools.values()) pool.close();
  }

  #pool(advertisedUrl: string): Http1Pool {
    const url = this.#route(advertisedUrl);
    let pool = this.#pools.get(url);
    if (pool === undefined) {
      const address = addressOf(url);
      pool = new Http1Pool({
        authority: address.authority,
        dial: (onread) => dial(address, this.#tls, this.#localAddress, onread),
        maxIdle: MAX_IDLE_CONNECTIONS,
        idleTimeoutMs: IDLE_CONNECTION_MS,
      });
      this.#pools.set(url, pool);
    }
    return pool;
  }

  #createRequest({ method, url, path, headers, withoutTls }: OpenedRequest): ClientRequest {
    const { secure, host, port, socketPath } = addressOf(this.#route(url));
    const target =
      socketPath === undefined ? tcpTarget(host, port, this.#localAddress) : { host, socketPath };
    try {
      return openRequest({
        method,
        path,
        headers,
        ...target,
        tls: secure && !withoutTls ? { ...this.#tls } : undefined,
      });
    } catch (error) {
      return failedRequest(error);
    }
  }
}

const tooLarge = (): Error => new EtcdError(GrpcCode.ResourceExhausted, 'peer response is too large');

/** Stands in for a request that cannot be created. It fails in a later turn, like a refused connection. */
function failedRequest(error: unknown): ClientRequest {
  return openRequest({
    createConnection: () => {
      throw error;
    },
  });
}

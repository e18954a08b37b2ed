// HTTP/1.1 requests to members over pooled connections.
import { isIP, type OnReadOpts, type Socket } from 'node:net';
import { joinHostPort } from '@quorate/base';
import type { Endpoint } from '@quorate/client';
import {
  type ClientTlsOptions,
  dialHttp1,
  fetchHttp1,
  type Http1Call,
  type Http1CallEvents,
  type Http1ClientRequest,
  Http1Pool,
} from '@quorate/wire';
import {
  CONTROL_TIMEOUT_MS,
  IDLE_CONNECTION_MS,
  MAX_CONTROL_RESPONSE_BYTES,
  MAX_IDLE_CONNECTIONS,
  TCP_KEEPALIVE_MS,
} from '../limits.ts';

export type MemberRequest = Http1ClientRequest;

export interface MemberResponse {
  readonly status: number;
  readonly text: string;
}

export class HttpTransport {
  readonly #tls: ClientTlsOptions | undefined;
  readonly #pools = new Map<string, Http1Pool>();

  /** @param tls used for `https` endpoints and for endpoints without a scheme */
  constructor(tls: ClientTlsOptions | undefined) {
    this.#tls = tls;
  }

  /** @throws TypeError for an invalid path or header */
  send(endpoint: Endpoint, request: MemberRequest, events: Http1CallEvents): Http1Call {
    return this.#poolOf(endpoint).send(request, events);
  }

  /** Returns the whole response of the first endpoint that responds. Rejects with the error of each endpoint. */
  async fetch(endpoints: readonly Endpoint[], message: MemberRequest): Promise<MemberResponse> {
    const errors: string[] = [];
    for (const endpoint of endpoints) {
      try {
        return await this.fetchFrom(endpoint, message, CONTROL_TIMEOUT_MS);
      } catch (error) {
        errors.push(`${endpoint.text}: ${(error as Error).message}`);
      }
    }
    throw new Error(errors.join('; '));
  }

  close(): void {
    for (const pool of this.#pools.values()) pool.close();
  }

  /** Returns the whole response. Rejects with the code ETIMEDOUT if it takes too long. */
  async fetchFrom(endpoint: Endpoint, request: MemberRequest, timeoutMs: number): Promise<MemberResponse> {
    const limits = { timeoutMs, timeoutMessage: 'request timed out', maxBytes: MAX_CONTROL_RESPONSE_BYTES };
    const { status, body } = await fetchHttp1(this.#poolOf(endpoint), request, limits);
    return { status, text: body.toString() };
  }

  #poolOf(endpoint: Endpoint): Http1Pool {
    const key = endpoint.secure === true ? `${endpoint.text} TLS` : endpoint.text;
    let pool = this.#pools.get(key);
    if (pool === undefined) {
      pool = new Http1Pool({
        authority: authorityOf(endpoint),
        dial: (onread) => this.#dial(endpoint, onread),
        maxIdle: MAX_IDLE_CONNECTIONS,
        idleTimeoutMs: IDLE_CONNECTION_MS,
      });
      this.#pools.set(key, pool);
    }
    return pool;
  }

  /** The target may be one address of the host, so the host's name is given separately. */
  #dial({ target, host, secure = this.#tls !== undefined }: Endpoint, onread: OnReadOpts): Socket {
    const name = 'path' in target || isIP(host) !== 0 ? {} : { servername: host };
    const socket = dialHttp1(target, secure ? { ...name, ...this.#tls } : undefined, onread);
    return socket.setKeepAlive(true, TCP_KEEPALIVE_MS);
  }
}

function authorityOf({ target, host }: Endpoint): string {
  return 'path' in target ? 'localhost' : joinHostPort(host, target.port);
}

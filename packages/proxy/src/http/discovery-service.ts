// A self-hosted v2 discovery service. Each token is a directory in the v2 key space of a backing cluster, and clients
// can reach nothing else in that cluster.
import { randomBytes } from 'node:crypto';
import { parseEndpoint } from '@quorate/client';
import {
  type ClientTlsOptions,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  readBody,
} from '@quorate/wire';
import {
  CONTROL_TIMEOUT_MS,
  DIAL_TIMEOUT_MS,
  MAX_DISCOVERY_BODY_BYTES,
  MAX_DISCOVERY_SIZE,
} from '../limits.ts';
import type { ProxyLogger } from '../logger.ts';
import { forward } from './forward.ts';
import { respondJson, respondText, splitTarget } from './respond.ts';
import { Route } from './route.ts';
import type { MemberRequest } from './transport.ts';

export interface DiscoveryServiceOptions {
  /** Client URLs of the backing cluster, which must serve the v2 API. */
  readonly endpoints: readonly string[];
  readonly tls?: ClientTlsOptions | undefined;
  /** `name:password` of a v2 user of the backing cluster. */
  readonly user?: string | undefined;
  /** Base of the token URLs. Default: the scheme and Host header of each request. */
  readonly advertiseUrl?: string | undefined;
  /** Lifetime of a token; 0 keeps tokens forever. */
  readonly tokenTtlSeconds: number;
  readonly logger: ProxyLogger;
}

const REGISTRY = '/v2/keys/_etcd/registry';
const TOKEN_PATH = /^\/(?<token>[0-9a-f]{32})(?:\/|\/_config\/size|\/(?<member>[0-9a-f]{1,16}))?$/;
const DEFAULT_SIZE = '3';

/** Serve `http` with `createServer` of @quorate/wire. */
export class DiscoveryService {
  readonly #options: DiscoveryServiceOptions;
  readonly #route: Route;

  /** @throws EndpointError */
  constructor(options: DiscoveryServiceOptions) {
    const endpoints = options.endpoints.map(parseEndpoint);
    this.#options = options;
    this.#route = new Route({
      clientTls: options.tls,
      logger: options.logger,
      failureWaitMs: CONTROL_TIMEOUT_MS,
      dialTimeoutMs: DIAL_TIMEOUT_MS,
      writeTimeoutMs: CONTROL_TIMEOUT_MS,
      readTimeoutMs: 0,
    });
    this.#route.pool.set(endpoints);
  }

  readonly http: HttpHandler = (request, response) => {
    readBody(request, MAX_DISCOVERY_BODY_BYTES, (body) => {
      if (body === undefined) {
        respondText(response, 413, `request body is larger than ${MAX_DISCOVERY_BODY_BYTES} bytes\n`);
        return;
      }
      this.#handle(request, body.toString(), response).catch((error: Error) => {
        this.#options.logger.warn('request to the backing cluster failed', { error: error.message });
        respondText(response, 503, 'the token store is unavailable; see the log of the discovery service\n');
      });
    });
  };

  close(): void {
    this.#route.close();
  }

  async #handle(request: HttpRequest, body: string, response: HttpResponse): Promise<void> {
    const { method = 'GET' } = request;
    const [path, query] = splitTarget(request.url);
    const { token, member } = TOKEN_PATH.exec(path)?.groups ?? {};
    const allowed = member === undefined ? ['GET'] : ['GET', 'PUT', 'DELETE'];
    if (path === '/new') {
      await this.#newToken(
        request,
        new URLSearchParams(`${query}&${body}`).get('size') || DEFAULT_SIZE,
        response,
      );
    } else if (path === '/health') {
      forward(this.#route, { method: 'GET', path }, response);
    } else if (token === undefined) {
      respondText(response, 404, 'not a token URL; request one from /new?size=3\n');
    } else if (!allowed.includes(method)) {
      response.setHeader('Allow', allowed.join(', '));
      respondText(response, 405, 'Method Not Allowed\n');
    } else if (
      method === 'PUT' &&
      (await this.#call('GET', `/${token}/_config/size?quorum=true`, '', [200, 404])) === 404
    ) {
      // Refuse the write, which would otherwise create the directory of an unknown or expired token.
      respondJson(response, 404, { errorCode: 100, message: 'Key not found', cause: `/${token}`, index: 0 });
    } else {
      // Use quorum reads, because a new token may be used at once through a member that has not applied its creation yet.
      const isRead = method === 'GET' && new URLSearchParams(query).get('wait') !== 'true';
      forward(
        this.#route,
        this.#request(method, isRead ? `${path}?quorum=true&${query.slice(1)}` : path + query, body),
        response,
      );
    }
  }

  async #newToken({ socket, headers }: HttpRequest, size: string, response: HttpResponse): Promise<void> {
    if (!/^[1-9]\d*$/.test(size) || Number(size) > MAX_DISCOVERY_SIZE) {
      respondText(response, 400, `size must be an integer from 1 to ${MAX_DISCOVERY_SIZE}\n`);
      return;
    }
    const { advertiseUrl, tokenTtlSeconds } = this.#options;
    const token = randomBytes(16).toString('hex');
    await this.#call('PUT', `/${token}`, `dir=true&ttl=${tokenTtlSeconds || ''}`, [201]);
    await this.#call('PUT', `/${token}/_config/size`, `value=${size}`, [200, 201]);
    const base = advertiseUrl || `${socket.encrypted === true ? 'https' : 'http'}://${headers['host']}`;
    response.setHeader('Cache-Control', 'no-store');
    respondText(response, 200, `${base.replace(/\/$/, '')}/${token}`);
  }

  /** Sends a request to the backing cluster and returns its status, which must be one of `expected`. */
  async #call(method: string, key: string, body: string, expected: readonly number[]): Promise<number> {
    const { transport, pool } = this.#route;
    const { status, text } = await transport.fetch(pool.endpoints, this.#request(method, key, body));
    if (!expected.includes(status)) throw new Error(`the v2 API returned status ${status}: ${text.trim()}`);
    return status;
  }

  #request(method: string, key: string, body: string): MemberRequest {
    const { user } = this.#options;
    const headers = {
      'content-type': 'application/x-www-form-urlencoded',
      ...(user ? { authorization: `Basic ${Buffer.from(user).toString('base64')}` } : {}),
    };
    return { method, path: REGISTRY + key, headers, body };
  }
}

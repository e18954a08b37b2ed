// The v2 proxy (`etcd --proxy on`): an HTTP reverse proxy that follows the cluster's membership.
import type { Timer } from '@quorate/base';
import {
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  REQUEST_BUFFER_FULL,
  readBody,
} from '@quorate/wire';
import { MAX_HTTP_BODY_BYTES, MAX_PENDING_REQUEST_BYTES } from '../limits.ts';
import { forward } from './forward.ts';
import { requestHeaders } from './headers.ts';
import { type RefreshOptions, refreshMembers } from './member-refresh.ts';
import { respondJson, respondText, splitTarget } from './respond.ts';
import { Route, type RouteOptions } from './route.ts';
import { V2Metrics } from './v2-metrics.ts';

export interface V2ProxyOptions extends RefreshOptions, RouteOptions {
  /** Reject every method except GET. */
  readonly readOnly: boolean;
}

/** Starts reading the member list when constructed. Serve `http` with `createServer` of @quorate/wire. */
export class V2Proxy {
  readonly #readOnly: boolean;
  readonly #route: Route;
  readonly #refresh: Timer;
  readonly #metrics = new V2Metrics();
  #pendingBytes = 0;

  constructor(options: V2ProxyOptions) {
    this.#readOnly = options.readOnly;
    this.#route = new Route(options);
    this.#refresh = refreshMembers(this.#route.pool, options);
  }

  readonly http: HttpHandler = (request, response) => {
    const { method = 'GET', url = '/' } = request;
    const [path] = splitTarget(url);
    if (this.#readOnly && method !== 'GET') {
      respondJson(response, 501, { message: 'httpproxy: this proxy is read-only' });
    } else if (path === '/metrics') {
      void this.#metrics.registry.metrics().then((text) => respondText(response, 200, text));
    } else if (path === '/v2/config/local/proxy') {
      respondJson(response, 200, { endpoints: this.#route.pool.endpoints.map(({ text }) => text) });
    } else {
      this.#readBody(request, response, (body) => {
        const headers = requestHeaders(request);
        // The proxy's own guard has accepted the origin, which would be foreign to a member.
        delete headers['origin'];
        forward(this.#route, { method, path: url, headers, body }, response, this.#metrics.begin(method));
      });
    }
  };

  close(): void {
    this.#refresh.cancel();
    this.#route.close();
  }

  /** Buffers a body. Once it is complete, it counts as waiting for a member until the response closes. */
  #readBody(request: HttpRequest, response: HttpResponse, onBody: (body: Buffer) => void): void {
    readBody(request, MAX_HTTP_BODY_BYTES, (body, wasEvicted) => {
      if (body === undefined && !wasEvicted) {
        respondJson(response, 413, {
          message: `httpproxy: request body is larger than ${MAX_HTTP_BODY_BYTES} bytes`,
        });
      } else if (body === undefined || this.#pendingBytes + body.length > MAX_PENDING_REQUEST_BYTES) {
        respondJson(response, 503, { message: `httpproxy: ${REQUEST_BUFFER_FULL}` });
      } else if (!response.destroyed) {
        const { length } = body;
        this.#pendingBytes += length;
        response.on('close', () => {
          this.#pendingBytes -= length;
        });
        onBody(body);
      }
    });
  }
}

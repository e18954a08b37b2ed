// Forwards one HTTP request to a member and streams the response back. Another member is tried only if that cannot
// apply a write twice.
import { systemClock, type Timer } from '@quorate/base';
import type { Endpoint } from '@quorate/client';
import { writeProgress } from '@quorate/host';
import type { Http1Call, HttpResponse } from '@quorate/wire';
import { setStallTimeout } from '@quorate/wire';
import { copyResponseHead } from './headers.ts';
import { respondJson, splitTarget } from './respond.ts';
import type { Route } from './route.ts';
import type { MemberRequest } from './transport.ts';

/** The member's status code, or the reason why the request was dropped. */
export type Outcome = number | 'zero_endpoints' | 'failed_sending_request' | 'failed_getting_response';

export function forward(
  route: Route,
  request: MemberRequest,
  response: HttpResponse,
  onOutcome?: (outcome: Outcome) => void,
): void {
  new Exchange(route, request, response, onOutcome).attempt();
}

class Exchange {
  readonly #route: Route;
  readonly #response: HttpResponse;
  readonly #onOutcome: ((outcome: Outcome) => void) | undefined;
  #request: MemberRequest;
  #tried: Endpoint[] = [];
  /** The current attempt. */
  #call: Http1Call | undefined;
  #timer: Timer | undefined;
  #stopMonitoring: (() => void) | undefined;
  /** The current attempt has a connection, so the member may have received the request. */
  #connected = false;
  #headCopied = false;
  /** The response is a long poll that has delivered nothing yet, so another member can continue it. */
  #resumable = false;

  constructor(
    route: Route,
    request: MemberRequest,
    response: HttpResponse,
    onOutcome: ((outcome: Outcome) => void) | undefined,
  ) {
    this.#route = route;
    this.#request = request;
    this.#response = response;
    this.#onOutcome = onOutcome;
    response.on('close', () => this.#abandon());
    response.on('drain', () => this.#call?.socket.resume());
  }

  attempt(): void {
    if (this.#response.destroyed) return;
    const endpoint = this.#route.pool.pickCurrent(this.#tried);
    if (endpoint === undefined) {
      const count = this.#tried.length;
      if (count === 0) this.#drop(503, 'zero_endpoints', 'zero endpoints currently available');
      else this.#drop(502, 'failed_getting_response', `unable to get response from ${count} endpoint(s)`);
      return;
    }
    this.#tried.push(endpoint);
    this.#connected = false;
    try {
      this.#call = this.#route.transport.send(endpoint, this.#request, {
        answered: (status, headers, rawHeaders) => {
          this.#tried = [endpoint];
          this.#onResponse(status, rawHeaders, 'transfer-encoding' in headers);
        },
        received: (bytes) => this.#onData(bytes),
        ended: () => this.#end(),
        failed: (error) => this.#onError(endpoint, error),
      });
    } catch (error) {
      this.#drop(400, 'failed_sending_request', `cannot forward the request: ${(error as Error).message}`);
      return;
    }
    this.#stopMonitoring = this.#route.health.use(endpoint, (reason) => this.#failOver(endpoint, reason));
    const { socket, reused } = this.#call;
    if (reused) this.#onConnect();
    else {
      this.#setTimeout(this.#route.timeouts.dialTimeoutMs, () => socket.destroy(new Error('dial timeout')));
      socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => this.#onConnect());
    }
  }

  #onConnect(): void {
    const socket = this.#call?.socket;
    if (socket === undefined) return;
    const { writeTimeoutMs, readTimeoutMs } = this.#route.timeouts;
    this.#connected = true;
    this.#timer?.cancel();
    if (socket.writableLength > 0 && writeTimeoutMs > 0) {
      const onStall = (): unknown => socket.writableLength > 0 && socket.destroy(new Error('write timeout'));
      this.#timer = setStallTimeout(systemClock, writeTimeoutMs, () => writeProgress(socket), onStall);
    }
    if (readTimeoutMs > 0) socket.setTimeout(readTimeoutMs, this.#onReadTimeout);
  }

  readonly #onReadTimeout = (): void => {
    // An idle long poll is not a member failure. v2 clients poll again after an empty body.
    if (this.#resumable) this.#end();
    else this.#call?.socket.destroy(new Error('read timeout'));
  };

  #setTimeout(delayMs: number, onTimeout: () => void): void {
    this.#timer?.cancel();
    if (delayMs > 0) this.#timer = systemClock.setTimer(delayMs, onTimeout);
  }

  #onResponse(status: number, rawHeaders: readonly string[], isChunked: boolean): void {
    const response = this.#response;
    if (!this.#headCopied) {
      this.#headCopied = true;
      copyResponseHead(status, rawHeaders, response);
      if (isChunked) response.removeHeader('content-length');
      this.#onOutcome?.(status);
      if (status === 200 && !response.hasHeader('content-length')) this.#prepareLongPoll();
    } else if (status !== 200) this.#abort();
  }

  #onData(bytes: Buffer): void {
    const response = this.#response;
    this.#resumable = false;
    if (!response.write(response.copiesWrites === true ? bytes : Buffer.from(bytes)))
      this.#call?.socket.pause();
  }

  #end(): void {
    this.#abandon();
    this.#response.end();
  }

  /** Pins a long poll to the index at which it started, so that no event is missed on another member. */
  #prepareLongPoll(): void {
    const [path, search] = splitTarget(this.#request.path);
    const query = new URLSearchParams(search);
    const index = Number(this.#response.getHeader('x-etcd-index'));
    if (this.#request.method !== 'GET' || !query.has('wait') || !Number.isSafeInteger(index)) return;
    if (Number(query.get('waitIndex')) === 0) query.set('waitIndex', String(index + 1));
    this.#request = { ...this.#request, path: `${path}?${query}` };
    this.#resumable = true;
    this.#response.flushHeaders();
  }

  #onError(endpoint: Endpoint, error: Error): void {
    this.#route.pool.markFailed(endpoint, error);
    this.#failOver(endpoint, error);
  }

  #failOver(endpoint: Endpoint, error: Error): void {
    this.#abandon();
    const { method } = this.#request;
    const repeatable = !this.#connected || method === 'GET' || method === 'HEAD';
    if (this.#headCopied ? this.#resumable : repeatable) this.attempt();
    else {
      this.#drop(
        502,
        'failed_getting_response',
        `no response from ${endpoint.text} (${error.message}); the request may have been applied`,
      );
    }
  }

  #drop(status: number, outcome: Outcome, message: string): void {
    if (this.#headCopied) {
      this.#abort();
      return;
    }
    this.#onOutcome?.(outcome);
    respondJson(this.#response, status, { message: `httpproxy: ${message}` });
  }

  /** Disconnects the client, which must not mistake a truncated response for a complete one. */
  #abort(): void {
    this.#abandon();
    this.#response.destroy?.();
  }

  #abandon(): void {
    this.#stopMonitoring?.();
    this.#timer?.cancel();
    if (this.#route.timeouts.readTimeoutMs > 0) this.#call?.socket.setTimeout(0, this.#onReadTimeout);
    this.#call?.cancel();
    this.#call = undefined;
  }
}

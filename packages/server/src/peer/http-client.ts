// HTTP/1.1 requests to other members, plain or over TLS. Nothing here throws: where members are is for the log to say, and what
// cannot be asked for there must not end whoever reads it.
import { Agent, type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { EtcdError, GrpcCode } from '@quorate/base';
import { type ClientTlsOptions, TlsAgent } from '@quorate/tls';
import { IDLE_CONNECTION_MS, MAX_ANSWER_BYTES } from './limits.ts';
import { addressOf, tcpTarget } from './peer-address.ts';
import { StreamCall, type StreamCallEvents, type StreamRequest } from './stream-call.ts';

export interface PeerRequest {
  readonly method: 'GET' | 'POST' | 'OPTIONS';
  /** `http://host:port`, `https://…`, `unix://…` or `unixs://…`. */
  readonly url: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  readonly timeoutMs: number;
  /** Default MAX_ANSWER_BYTES. A larger answer is a failure with an EtcdError: it would be as large again. */
  readonly maxAnswerBytes?: number;
  /** Rather not at all than twice: for what does harm when it is taken again. */
  readonly atMostOnce?: boolean;
}

export interface PeerAnswer {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: Buffer;
}

/** A request under way. */
export interface Call {
  /** Gives up; nothing more is told. */
  cancel(): void;
}

/** What a streamed exchange tells its owner. `failed` is told at most once and ends it. */
export interface StreamEvents {
  /** The head has come. */
  answered(response: IncomingMessage): void;
  failed(error: Error): void;
}

export class PeerHttpClient {
  readonly #tls: ClientTlsOptions | undefined;
  /** For short requests; idle connections close before the peer closes them. */
  readonly #agent: Agent;
  readonly #tlsAgent: TlsAgent;
  readonly #localAddress: string | undefined;
  readonly #route: (url: string) => string;

  /**
   * @param routes the URL to dial in place of a peer's advertised URL
   * @param localAddress the source address of all connections; by default the kernel chooses
   */
  constructor(tls?: ClientTlsOptions, routes?: ReadonlyMap<string, string>, localAddress?: string) {
    this.#localAddress = localAddress;
    this.#route = (url) => routes?.get(url) ?? url;
    this.#tls = tls;
    const options = { keepAlive: true, timeout: IDLE_CONNECTION_MS, maxFreeSockets: 64 };
    this.#agent = new Agent(options);
    this.#tlsAgent = new TlsAgent(options);
  }

  /** Sends a request and reads the answer whole. `done` is called once, in a later turn. */
  ask(request: PeerRequest, done: (error: Error | undefined, answer: PeerAnswer | undefined) => void): Call {
    return this.#ask(request, done, request.atMostOnce !== true);
  }

  /** `ask` as a promise. */
  fetch(request: PeerRequest): Promise<PeerAnswer> {
    return new Promise((resolve, reject) => {
      this.ask(request, (error, answer) => {
        if (answer === undefined) reject(error ?? new Error('no response'));
        else resolve(answer);
      });
    });
  }

  /** Opens a stream of a peer. */
  stream(request: StreamRequest, events: StreamCallEvents): StreamCall {
    return new StreamCall(
      { ...request, url: this.#route(request.url), localAddress: this.#localAddress },
      this.#tls,
      events,
    );
  }

  /** Opens an exchange on a connection of its own. The owner ends the request and reads the response. */
  open(
    request: Omit<PeerRequest, 'body' | 'timeoutMs'> & { readonly timeoutMs?: number },
    events: StreamEvents,
  ): ClientRequest {
    const call = this.#start(request, false);
    const timer =
      request.timeoutMs === undefined
        ? undefined
        : setTimeout(
            () => call.destroy(new Error(`no response within ${request.timeoutMs} ms`)),
            request.timeoutMs,
          );
    let over = false;
    const fail = (error: Error): void => {
      clearTimeout(timer);
      if (over) return;
      over = true;
      events.failed(error);
    };
    call.on('response', (response) => {
      clearTimeout(timer);
      if (!over) events.answered(response);
    });
    call.on('error', fail);
    call.on('close', () => fail(new Error('connection closed')));
    return call;
  }

  close(): void {
    this.#agent.destroy();
    this.#tlsAgent.destroy();
  }

  #ask(
    request: PeerRequest,
    done: (error: Error | undefined, answer: PeerAnswer | undefined) => void,
    mayRepeat: boolean,
  ): Call {
    const call = this.#start(request, true);
    let inner: Call | undefined;
    let over = false;
    const finish = (error: Error | undefined, answer: PeerAnswer | undefined): void => {
      if (over) return;
      over = true;
      clearTimeout(timer);
      done(error, answer);
    };
    const timer = setTimeout(() => {
      finish(new Error(`no response within ${request.timeoutMs} ms`), undefined);
      call.destroy();
    }, request.timeoutMs);
    call.on('error', (error: NodeJS.ErrnoException) => {
      // The peer has probably closed an idle connection just when it was used again; but it may have taken the request, too.
      const isStale = call.reusedSocket && (error.code === 'ECONNRESET' || error.code === 'EPIPE');
      if (!isStale || !mayRepeat || over) {
        finish(error, undefined);
        return;
      }
      over = true;
      clearTimeout(timer);
      inner = this.#ask(request, done, false);
    });
    call.on('response', (response) => {
      const chunks: Buffer[] = [];
      let length = 0;
      response.on('data', (chunk: Buffer) => {
        length += chunk.length;
        chunks.push(chunk);
        if (length <= (request.maxAnswerBytes ?? MAX_ANSWER_BYTES)) return;
        finish(new EtcdError(GrpcCode.ResourceExhausted, 'peer response is too large'), undefined);
        call.destroy();
      });
      response.on('error', (error) => finish(error, undefined));
      response.on('end', () => {
        finish(undefined, {
          status: response.statusCode ?? 0,
          headers: response.headers,
          body: Buffer.concat(chunks),
        });
      });
      response.on('close', () => finish(new Error('the response was truncated'), undefined));
    });
    call.end(request.body);
    return {
      cancel: () => {
        over = true;
        clearTimeout(timer);
        call.destroy();
        inner?.cancel();
      },
    };
  }

  #start(request: Omit<PeerRequest, 'body' | 'timeoutMs'> & { readonly body?: Uint8Array }, pooled: boolean) {
    const { secure, host, port, socketPath } = addressOf(this.#route(request.url));
    const options: RequestOptions = {
      method: request.method,
      path: request.path,
      headers: {
        ...request.headers,
        ...(request.body === undefined ? {} : { 'Content-Length': request.body.length }),
      },
      ...(socketPath === undefined ? tcpTarget(host, port, this.#localAddress) : { host, socketPath }),
      ...(secure ? { ...this.#tls, agent: pooled ? this.#tlsAgent : new TlsAgent() } : {}),
    };
    try {
      if (!secure) return httpRequest({ ...options, agent: pooled ? this.#agent : false });
      return httpsRequest(options);
    } catch (error) {
      return failedRequest(error);
    }
  }
}

/** In place of a request that cannot be made: it fails in a later turn, as one does that nobody answers. */
function failedRequest(error: unknown): ClientRequest {
  return httpRequest({
    createConnection: () => {
      throw error;
    },
  });
}

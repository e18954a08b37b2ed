// Helpers for the users of `Http1Pool`: dialing a server, and buffering a whole response.
import type { IncomingHttpHeaders } from 'node:http';
import { connect, isIP, type NetConnectOpts, type OnReadOpts, type Socket } from 'node:net';
import { ByteCollector } from '@quorate/base';
import { type ClientTlsOptions, connectTls } from '@quorate/tls';
import { DIAL_OPTIONS } from '../dns/dial-options.ts';
import { HTTP1_SMALL_BODY_BYTES } from '../limits.ts';
import type { Http1Call, Http1ClientRequest, Http1Pool } from './client-pool.ts';

export interface Http1FetchOptions {
  /** For each attempt; undefined means no limit. */
  readonly timeoutMs: number | undefined;
  /** The message of the error after `timeoutMs`. Its code is ETIMEDOUT. */
  readonly timeoutMessage: string;
  /** Counts the bytes sent. With it, the timeout is extended while a large request or any response body makes progress. */
  readonly progress?: (socket: Socket) => number;
  readonly maxBytes: number;
  /** Makes the error for a larger body, in place of the default one. */
  readonly tooLarge?: () => Error;
  /** Sends the request once more if a reused connection is reset before the response. The server may then get it twice. */
  readonly retryStale?: boolean;
}

export interface BufferedResponse {
  readonly status: number;
  /** With lowercase names. */
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export type Http1Callback = (error: Error | undefined, response: BufferedResponse | undefined) => void;

/** Connects to a port or a Unix socket, with TLS unless `tls` is undefined. A host name is sent as the SNI. */
export function dialHttp1(
  target: NetConnectOpts,
  tls: ClientTlsOptions | undefined,
  onread: OnReadOpts,
): Socket {
  const options = { ...DIAL_OPTIONS, ...target, onread };
  const host = 'host' in target ? target.host : undefined;
  const name = host !== undefined && isIP(host) === 0 ? { servername: host } : {};
  const socket = tls === undefined ? connect(options) : connectTls({ ...options, ...name, ...tls });
  return socket.setNoDelay(true);
}

/** Sends a request and buffers its response. `done` is called once, in a later turn, unless the call is canceled. */
export function callHttp1(
  pool: Http1Pool,
  request: Http1ClientRequest,
  options: Http1FetchOptions,
  done: Http1Callback,
): Pick<Http1Call, 'cancel'> {
  const { timeoutMs, timeoutMessage, maxBytes, progress } = options;
  const body = new ByteCollector();
  let head: Omit<BufferedResponse, 'body'> | undefined;
  let call: Http1Call | undefined;
  let retry: Pick<Http1Call, 'cancel'> | undefined;
  let timer: NodeJS.Timeout | undefined;
  const cancel = (): void => {
    clearTimeout(timer);
    call?.cancel();
    retry?.cancel();
  };
  const fail = (error: Error): void => {
    cancel();
    done(error, undefined);
  };
  try {
    call = pool.send(request, {
      answered: (status, headers) => {
        head = { status, headers };
      },
      received: (bytes) => {
        if (body.length + bytes.length <= maxBytes) body.append(Buffer.from(bytes));
        else fail(options.tooLarge?.() ?? new Error(`response is larger than ${maxBytes} bytes`));
      },
      ended: () => {
        clearTimeout(timer);
        done(undefined, head && { ...head, body: body.bytes });
      },
      failed: (error: NodeJS.ErrnoException) => {
        clearTimeout(timer);
        // The server probably closed the idle connection just as it was reused.
        const isStale = call?.reused && (error.code === 'ECONNRESET' || error.code === 'EPIPE');
        if (!isStale || options.retryStale !== true || head !== undefined) fail(error);
        else retry = callHttp1(pool, request, { ...options, retryStale: false }, done);
      },
    });
    const { socket } = call;
    // Sending a small request does not count as progress, because the kernel accepts it even if the server hangs.
    const isLarge = (request.body?.length ?? 0) > HTTP1_SMALL_BODY_BYTES;
    let transferred = 0;
    const expire = (): void => {
      const before = transferred;
      if (progress !== undefined) transferred = body.length + (isLarge ? progress(socket) : 0);
      if (transferred !== before) timer?.refresh();
      else fail(Object.assign(new Error(timeoutMessage), { code: 'ETIMEDOUT' }));
    };
    if (timeoutMs !== undefined) timer = setTimeout(expire, Math.min(timeoutMs, 2 ** 31 - 1));
  } catch (error) {
    timer = setTimeout(fail, 0, error as Error);
  }
  return { cancel };
}

/** `callHttp1` as a promise. */
export function fetchHttp1(
  pool: Http1Pool,
  request: Http1ClientRequest,
  options: Http1FetchOptions,
): Promise<BufferedResponse> {
  return new Promise((resolve, reject) => {
    callHttp1(pool, request, options, (error, response) => (response ? resolve(response) : reject(error)));
  });
}

// The one place that makes requests with node:http. They may stream, tunnel and reach third-party servers, which the
// faster `Http1Pool` does not support.
import { type Agent, type ClientRequest, type RequestOptions, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { ByteCollector } from '@quorate/base';
import { type ClientTlsOptions, createTlsAgent } from '@quorate/tls';
import { DIAL_OPTIONS } from '../dns/dial-options.ts';
import { HTTP1_WRITE_BYTES } from '../limits.ts';
import type { BufferedResponse } from './client-fetch.ts';

export interface OpenRequestOptions extends Omit<RequestOptions, 'agent'> {
  /** In place of a host, port and path. */
  readonly url?: URL | string;
  /** Undefined for plain HTTP. */
  readonly tls?: ClientTlsOptions | undefined;
  /**
   * By default the request has its own connection, which `connectTls` verifies. With `global`, Node.js keeps connections
   * alive and verifies them by its own rules.
   */
  readonly agent?: Agent | 'global';
}

export interface ExchangeOptions {
  readonly body?: Uint8Array | string | undefined;
  /** The size of the largest response body, and the message of the error for a larger one. */
  readonly limit?: { readonly maxBytes: number; readonly message: string };
  /** The exchange fails when nothing was sent or received for this long. */
  readonly stallMs?: number;
  /** Replaces the message of the error for a response that ends early. */
  readonly truncatedMessage?: string;
}

/** Starts a request. The caller ends it, or passes it to `exchange`. @throws TypeError for an invalid address or header */
export function openRequest({ url, tls, agent, ...rest }: OpenRequestOptions): ClientRequest {
  const options: RequestOptions = { ...DIAL_OPTIONS, ...rest, ...tls };
  // Set no agent if the caller passed `createConnection`, because an agent would ignore it and make its own connection.
  if (agent !== 'global' && rest.createConnection === undefined)
    options.agent = agent ?? (tls === undefined ? false : createTlsAgent());
  const request = tls === undefined ? requestHttp : requestHttps;
  return url === undefined ? request(options) : request(url, options);
}

/** Sends the body and buffers the response. The first error rejects, and closes the connection. */
export async function exchange(request: ClientRequest, options: ExchangeOptions): Promise<BufferedResponse> {
  const { body, limit, stallMs, truncatedMessage } = options;
  let timer: NodeJS.Timeout | undefined;
  const progressed = (): void => void timer?.refresh();
  try {
    return await new Promise<BufferedResponse>((resolve, reject) => {
      if (stallMs !== undefined)
        timer = setTimeout(() => reject(new Error(`no progress for ${stallMs} ms`)), stallMs);
      const truncated = (error: Error): void =>
        reject(truncatedMessage === undefined ? error : new Error(truncatedMessage));
      request.on('error', reject);
      request.on('response', (response) => {
        const { statusCode: status = 0, headers } = response;
        const received = new ByteCollector();
        progressed();
        response.on('data', (chunk: Buffer) => {
          progressed();
          if (limit === undefined || received.length + chunk.length <= limit.maxBytes) received.append(chunk);
          else reject(new Error(limit.message));
        });
        response.on('error', truncated);
        response.on('end', () => resolve({ status, headers, body: received.bytes }));
        response.on('close', () => {
          if (!response.complete) truncated(new Error('the response was truncated'));
        });
      });
      if (ArrayBuffer.isView(body)) writeInPieces(request, body, progressed);
      else request.end(body, progressed);
    });
  } catch (error) {
    request.destroy();
    throw error;
  } finally {
    clearTimeout(timer);
    timer = undefined;
    // A server may refuse a request before it has read the body.
    if (!request.writableEnded) request.destroy();
  }
}

/** Writes the body in pieces, because a single write would report no progress until the whole body is sent. */
function writeInPieces(request: ClientRequest, body: Uint8Array, progressed: () => void): void {
  if (body.length <= HTTP1_WRITE_BYTES) return void request.end(body, progressed);
  request.write(body.subarray(0, HTTP1_WRITE_BYTES), (error) => {
    if (error || request.destroyed) return;
    progressed();
    writeInPieces(request, body.subarray(HTTP1_WRITE_BYTES), progressed);
  });
}

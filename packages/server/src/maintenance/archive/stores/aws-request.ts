// One HTTP request to S3 or STS. Redirects are not followed: they would take data and credentials to a host that nobody
// configured.
import { readFile } from 'node:fs/promises';
import type { LookupFunction } from 'node:net';
import { type BufferedResponse, exchange, openRequest } from '@quorate/wire';
import { MAX_S3_MESSAGE_BYTES, S3_STALL_MS } from '../limits.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface HttpOptions {
  readonly environment: Environment;
  readonly signal?: AbortSignal | undefined;
  /** A request fails when nothing was sent or received for this long. Its total time is not limited. */
  readonly stallMs?: number | undefined;
  /** Replaces the usual lookup of host names. */
  readonly lookup?: LookupFunction;
}

export interface HttpRequest {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** Replaces the signal of the options. */
  readonly signal?: AbortSignal | undefined;
  /**
   * A response with a larger body is not read to its end, and is returned with an empty body. The default is
   * `MAX_S3_MESSAGE_BYTES`, which is also the limit for every error.
   */
  readonly maxBytes?: number;
}

/** A failure that a retry cannot fix. Any other request error is worth a retry. */
export class PermanentError extends Error {}

/** @throws Error (rejects) unless a whole response arrives */
export async function awsRequest(request: HttpRequest, options: HttpOptions): Promise<BufferedResponse> {
  const { environment, lookup, stallMs = S3_STALL_MS } = options;
  const { method, url, body, signal = options.signal, maxBytes = MAX_S3_MESSAGE_BYTES } = request;
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url))
    throw new PermanentError('the endpoint is not an http:// or https:// URL');
  const tls = /^https:/i.test(url) ? { ca: await readCaBundle(environment) } : undefined;
  const headers = { ...request.headers, ...(body && { 'content-length': body.length }) };
  signal?.throwIfAborted();
  const outgoing = openRequest({
    url,
    method,
    headers,
    signal,
    tls,
    agent: 'global',
    ...(lookup && { lookup }),
  });
  const truncatedMessage = 'the connection closed during the response';
  const limit = { maxBytes, message: 'the response is too large' };
  let withoutBody: BufferedResponse | undefined;
  outgoing.once('response', ({ statusCode: status = 0, headers }) => {
    if (status >= 300) limit.maxBytes = MAX_S3_MESSAGE_BYTES;
    withoutBody = { status, headers, body: Buffer.alloc(0) };
  });
  return exchange(outgoing, { body, limit, stallMs, truncatedMessage }).catch((error: Error) => {
    if (withoutBody !== undefined && error.message === limit.message) return withoutBody;
    throw explained(error);
  });
}

/** As in the AWS CLI, the bundle replaces the default CAs. It is read for every request, so that it can be rotated. */
async function readCaBundle(environment: Environment): Promise<string | undefined> {
  const path = environment['AWS_CA_BUNDLE'];
  if (!path) return undefined;
  const pem = await readFile(path, 'utf8').catch(({ message }: Error) => {
    throw new PermanentError(`cannot read AWS_CA_BUNDLE: ${message}`);
  });
  if (!pem.includes('CERTIFICATE-----'))
    throw new PermanentError(`AWS_CA_BUNDLE ${path} holds no PEM certificate`);
  return pem;
}

function explained({ message, code = '' }: NodeJS.ErrnoException): Error {
  if (!/SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)/.test(code)) return new Error(message || code);
  return new PermanentError(`${message}; set AWS_CA_BUNDLE to a file with the server's CA certificate`);
}

// One HTTP request to S3 or STS. Redirects are not followed: they would take data and credentials to a host that nobody
// configured.
import { readFile } from 'node:fs/promises';
import type { ClientRequest, IncomingHttpHeaders } from 'node:http';
import { S3_STALL_MS, S3_WRITE_BYTES } from '../limits.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface HttpOptions {
  readonly environment: Environment;
  readonly signal?: AbortSignal | undefined;
  /** A request fails when nothing was sent or received for this long. Its total time is not limited. */
  readonly stallMs?: number | undefined;
}

export interface HttpRequest {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** A failure that repeating the request does not cure. Any other error of a request is worth a retry. */
export class PermanentError extends Error {}

/** @throws Error (rejects) unless a whole response arrives */
export async function exchange(request: HttpRequest, options: HttpOptions): Promise<HttpResponse> {
  const { environment, signal, stallMs = S3_STALL_MS } = options;
  const { method, url, body } = request;
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url))
    throw new PermanentError('the endpoint is not an http:// or https:// URL');
  const isTls = /^https:/i.test(url);
  const ca = isTls ? await readCaBundle(environment) : undefined;
  const transport = isTls ? await import('node:https') : await import('node:http');
  const headers = { ...request.headers, ...(body && { 'content-length': body.length }) };
  const outgoing = transport.request(url, { method, headers, signal, ca });
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<HttpResponse>((resolve, reject) => {
      timer = setTimeout(() => reject(new Error(`no progress for ${stallMs} ms`)), stallMs);
      const progressed = (): void => void timer?.refresh();
      outgoing.on('error', (error) => reject(explained(error)));
      outgoing.on('response', (incoming) => {
        const chunks: Buffer[] = [];
        progressed();
        incoming.on('data', (chunk: Buffer) => {
          chunks.push(chunk);
          progressed();
        });
        incoming.on('error', () => reject(new Error('the connection closed during the response')));
        incoming.on('end', () =>
          resolve({
            status: incoming.statusCode ?? 0,
            headers: incoming.headers,
            body: Buffer.concat(chunks),
          }),
        );
      });
      writeInPieces(outgoing, body ?? new Uint8Array(0), progressed);
    });
  } catch (error) {
    outgoing.destroy();
    throw error;
  } finally {
    clearTimeout(timer);
    timer = undefined;
    // A server may refuse a request before it has read the body.
    if (!outgoing.writableEnded) outgoing.destroy();
  }
}

/** A single write would report nothing until the whole body is sent. */
function writeInPieces(outgoing: ClientRequest, body: Uint8Array, progressed: () => void): void {
  if (body.length <= S3_WRITE_BYTES) return void outgoing.end(body, progressed);
  outgoing.write(body.subarray(0, S3_WRITE_BYTES), (error) => {
    if (error || outgoing.destroyed) return;
    progressed();
    writeInPieces(outgoing, body.subarray(S3_WRITE_BYTES), progressed);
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

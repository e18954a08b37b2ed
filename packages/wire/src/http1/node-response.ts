// Buffers the response to a request of node:http. `fetchHttp1` does the same for the pooled connections of `Http1Pool`.
import type { ClientRequest, IncomingHttpHeaders } from 'node:http';
import { ByteCollector } from '@quorate/base';

export interface BufferedResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface BodyLimit {
  readonly maxBytes: number;
  /** The message of the error for a larger body. */
  readonly message: string;
}

/** The caller ends the request. Rejects on its first error, a truncated response or a body over the limit. */
export function responseOf(request: ClientRequest, limit?: BodyLimit): Promise<BufferedResponse> {
  return new Promise((resolve, reject) => {
    request.on('error', reject);
    request.on('response', (response) => {
      const { statusCode: status = 0, headers } = response;
      const body = new ByteCollector();
      response.on('data', (chunk: Buffer) => {
        if (limit === undefined || body.length + chunk.length <= limit.maxBytes) return body.append(chunk);
        reject(new Error(limit.message));
        request.destroy();
      });
      response.on('error', reject);
      response.on('end', () => resolve({ status, headers, body: body.bytes.toString('utf8') }));
      response.on('close', () => {
        if (!response.complete) reject(new Error('the response was truncated'));
      });
    });
  });
}

// HTTP/1.1 requests to members over pooled connections.
import {
  Agent,
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request,
} from 'node:http';
import { ByteCollector } from '@quorate/base';
import type { Endpoint } from '@quorate/client';
import { TlsAgent } from '@quorate/tls';
import type { ClientTlsOptions } from '@quorate/wire';
import {
  CONTROL_TIMEOUT_MS,
  MAX_CONTROL_RESPONSE_BYTES,
  MAX_IDLE_CONNECTIONS,
  TCP_KEEPALIVE_MS,
} from '../limits.ts';

export interface MemberRequest {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: Uint8Array | string;
}

export interface MemberResponse {
  readonly status: number;
  readonly text: string;
}

const AGENT_OPTIONS = {
  keepAlive: true,
  keepAliveMsecs: TCP_KEEPALIVE_MS,
  maxFreeSockets: MAX_IDLE_CONNECTIONS,
};

export class HttpTransport {
  readonly #tls: ClientTlsOptions | undefined;
  readonly #plainAgent = new Agent(AGENT_OPTIONS);
  readonly #tlsAgent = new TlsAgent(AGENT_OPTIONS);

  /** @param tls used for `https` endpoints and for endpoints without a scheme */
  constructor(tls: ClientTlsOptions | undefined) {
    this.#tls = tls;
  }

  /** Sends a request. The caller handles its `response` and `error` events. @throws TypeError for an invalid path or header */
  send(
    { target, secure = this.#tls !== undefined }: Endpoint,
    { method, path, headers, body }: MemberRequest,
  ): ClientRequest {
    return request({
      method,
      path,
      headers,
      ...('path' in target ? { socketPath: target.path } : target),
      ...(secure ? { ...this.#tls, protocol: 'https:', agent: this.#tlsAgent } : { agent: this.#plainAgent }),
    }).end(body?.length === 0 ? undefined : body);
  }

  /** Returns the whole response of the first endpoint that responds. Rejects with the error of each endpoint. */
  async fetch(endpoints: readonly Endpoint[], message: MemberRequest): Promise<MemberResponse> {
    const errors: string[] = [];
    for (const endpoint of endpoints) {
      try {
        return await readResponse(this.send(endpoint, message));
      } catch (error) {
        errors.push(`${endpoint.text}: ${(error as Error).message}`);
      }
    }
    throw new Error(errors.join('; '));
  }

  close(): void {
    this.#plainAgent.destroy();
    this.#tlsAgent.destroy();
  }
}

async function readResponse(outgoing: ClientRequest): Promise<MemberResponse> {
  const timer = setTimeout(() => outgoing.destroy(new Error('request timed out')), CONTROL_TIMEOUT_MS);
  try {
    const incoming = await new Promise<IncomingMessage>((resolve, reject) => {
      outgoing.on('response', resolve).on('error', reject);
    });
    const body = new ByteCollector();
    for await (const chunk of incoming) {
      body.append(chunk as Buffer);
      if (body.length > MAX_CONTROL_RESPONSE_BYTES) {
        throw new Error(`response is larger than ${MAX_CONTROL_RESPONSE_BYTES} bytes`);
      }
    }
    return { status: incoming.statusCode ?? 0, text: body.bytes.toString() };
  } finally {
    clearTimeout(timer);
  }
}

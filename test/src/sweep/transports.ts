// Sends one request to any method, over gRPC or JSON, and reports its status.
import { Agent, type IncomingMessage, request } from 'node:http';
import { GrpcCode } from '@quorate/base';
import { type AnyMethodInfo, services, WatchResponse } from '@quorate/proto';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { type Fields, toJsonValue, toProtobuf } from './variants.ts';

/** Only a request that hangs takes this long. */
export const TIMEOUT_MS = 30_000;

export interface Status {
  readonly code: number;
  readonly message: string;
  /** The first gRPC response. */
  readonly response?: Uint8Array | undefined;
}

export interface Transport {
  /** Undefined if the method has no such form. */
  send(method: AnyMethodInfo, fields: Fields, token: string | undefined): Promise<Status> | undefined;
  close(): void;
}

const OK: Status = { code: GrpcCode.OK, message: '' };
const isWatch = (method: AnyMethodInfo): boolean => method.path === services.Watch.Watch.path;
const isEndless = (method: AnyMethodInfo): boolean =>
  method.clientStreaming || /\/(Watch|Observe)$/.test(method.path);

/** Most watch requests get no response, so one that does follows each. The first watcher's fate is the status. */
function requestsOf(method: AnyMethodInfo, fields: Fields): Fields[] {
  return isWatch(method) ? [fields, { create_request: { key: 'k' } }] : [fields];
}

function watchStatus(created?: boolean, canceled?: boolean, reason = ''): Status | undefined {
  if (!created) return undefined;
  return canceled ? { code: GrpcCode.Canceled, message: reason } : OK;
}

export class GrpcTransport implements Transport {
  readonly #channel: GrpcChannel;

  constructor(port: number) {
    this.#channel = connectGrpc({ host: '127.0.0.1', port });
  }

  send(method: AnyMethodInfo, fields: Fields, token: string | undefined): Promise<Status> {
    const metadata = token === undefined ? undefined : { token };
    const stream = this.#channel.stream(method.path, { metadata, timeoutMs: TIMEOUT_MS });
    return new Promise((resolve) => {
      let response: Uint8Array | undefined;
      stream.onEnd = ({ code, message }) => resolve({ code, message, response });
      stream.onMessage = (bytes) => {
        response ??= Buffer.from(bytes);
        if (!isEndless(method)) return;
        const watch = isWatch(method) ? WatchResponse.decode(bytes) : undefined;
        const status =
          watch === undefined ? OK : watchStatus(watch.created, watch.canceled, watch.cancelReason);
        if (status === undefined) return;
        resolve(status);
        stream.cancel();
      };
      for (const each of requestsOf(method, fields)) stream.send(toProtobuf(method.request, each));
      if (!method.clientStreaming) stream.halfClose();
    });
  }

  close(): void {
    this.#channel.close({ force: true });
  }
}

/** A response of the gateway, or one line of a stream. */
interface JsonResponse {
  readonly code?: number;
  readonly message?: string;
  readonly error?:
    | string
    | { readonly code?: number; readonly grpc_code?: number; readonly message?: string };
  readonly result?: {
    readonly created?: boolean;
    readonly canceled?: boolean;
    readonly cancel_reason?: string;
  };
}

async function* linesOf(response: IncomingMessage): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of response) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() as string;
    yield* lines;
  }
  if (rest !== '') yield rest;
}

export class HttpTransport implements Transport {
  readonly #port: number;
  readonly #agent = new Agent({ keepAlive: true, timeout: 2000 });

  constructor(port: number) {
    this.#port = port;
  }

  request(
    method: string,
    path: string,
    headers: Record<string, string>,
    body = '',
  ): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const options = { host: '127.0.0.1', port: this.#port, agent: this.#agent, method, path };
      const length = { 'Content-Length': Buffer.byteLength(body) };
      request(
        { ...options, headers: { ...headers, ...length }, signal: AbortSignal.timeout(TIMEOUT_MS) },
        resolve,
      )
        .on('error', reject)
        .end(body);
    });
  }

  send(method: AnyMethodInfo, fields: Fields, token: string | undefined): Promise<Status> | undefined {
    const [path] = method.http;
    if (path === undefined) return undefined;
    const body = requestsOf(method, fields).map((each) => JSON.stringify(toJsonValue(method.request, each)));
    return this.request('POST', path, token === undefined ? {} : { Authorization: token }, body.join('\n'))
      .then((response) => statusOf(method, response))
      .catch((error: Error) => ({
        code: error.name === 'AbortError' ? GrpcCode.DeadlineExceeded : GrpcCode.Unavailable,
        message: error.message,
      }));
  }

  close(): void {
    this.#agent.destroy();
  }
}

async function statusOf(method: AnyMethodInfo, response: IncomingMessage): Promise<Status> {
  for await (const line of linesOf(response)) {
    const { error, result, ...unary } = JSON.parse(line) as JsonResponse;
    const failure = typeof error === 'object' ? error : unary;
    const code = 'grpc_code' in failure ? failure.grpc_code : failure.code;
    if (code !== undefined) return { code, message: failure.message ?? '' };
    if (!isEndless(method)) continue;
    const status = isWatch(method)
      ? watchStatus(result?.created, result?.canceled, result?.cancel_reason)
      : OK;
    if (status !== undefined) return status;
  }
  return OK;
}

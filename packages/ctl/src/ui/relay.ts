// Relays the page's requests. v3 calls are translated to gRPC, because a member's JSON gateway may be disabled and
// does not accept a certificate's common name as the user. v2 and /metrics stay HTTP.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream';
import { GrpcCode } from '@quorate/base';
import {
  type AnyMethodInfo,
  fromJson,
  MemberListResponse,
  type MessageType,
  services,
  toJson,
} from '@quorate/proto';
import { GrpcError, openRequest, readBody } from '@quorate/wire';
import { HISTORY_POLL_MS } from '../edits/limits.ts';
import type { UserAndPassword } from '../v3/credentials.ts';
import type { Upstream, Upstreams } from './upstreams.ts';

export interface RelayOptions {
  readonly upstreams: Upstreams;
  readonly credentials: UserAndPassword | undefined;
  readonly v2Credentials: UserAndPassword | undefined;
  /** `--auth-jwt-token`. */
  readonly authToken: string | undefined;
}

interface Exchange {
  readonly request: IncomingMessage;
  readonly body: Buffer;
  readonly response: ServerResponse;
  readonly upstream: Upstream;
}

const MAX_REQUEST_BYTES = 32 * 1024 * 1024;
const PROGRESS_REQUEST = '{"progress_request":{}}';
const HTTP_STATUS: Readonly<Record<number, number>> = {
  [GrpcCode.Unauthenticated]: 401,
  [GrpcCode.PermissionDenied]: 403,
  [GrpcCode.NotFound]: 404,
  [GrpcCode.Unavailable]: 503,
  [GrpcCode.DeadlineExceeded]: 504,
};
const METHODS = Object.values(services).flatMap((methods) =>
  Object.values(methods as Readonly<Record<string, AnyMethodInfo>>),
);

export function fail(response: ServerResponse, code: number, message: string): void {
  if (response.headersSent) response.end(`${JSON.stringify({ error: { code, message } })}\n`);
  else response.writeHead(HTTP_STATUS[code] ?? 400).end(JSON.stringify({ code, message }));
}

function relayGrpc(
  method: AnyMethodInfo,
  { request, body, response, upstream }: Exchange,
  options: RelayOptions,
): void {
  const { credentials, authToken, upstreams } = options;
  const input = method.request as unknown as MessageType<unknown>;
  const output = method.response as unknown as MessageType<unknown>;
  const isLogin = method.path === services.Auth.Authenticate.path;
  let json = body.toString();
  if (isLogin && json === '{}')
    json = JSON.stringify({ name: credentials?.username, password: credentials?.password });
  const messages = (method.clientStreaming ? json.split('\n') : [json]).map((text) =>
    input.encode(fromJson(input, text)),
  );
  const token = isLogin ? undefined : (request.headers.authorization ?? authToken);
  const stream = upstream.channel.stream(method.path, { metadata: token === undefined ? {} : { token } });
  stream.onMessage = (message) => {
    if (method.path === services.Cluster.MemberList.path)
      upstreams.members = MemberListResponse.decode(message).members;
    const text = toJson(output, output.decode(message));
    if (!response.write(method.serverStreaming ? `{"result":${text}}\n` : text)) stream.pause();
  };
  stream.onEnd = ({ code, message }) =>
    code === GrpcCode.OK ? response.end() : fail(response, code, message);
  response.on('drain', () => stream.resume());
  response.on('close', () => stream.cancel());
  for (const message of messages) stream.send(message);
  if (method.path !== services.Watch.Watch.path) stream.halfClose();
  else if (json.endsWith(PROGRESS_REQUEST)) {
    // Repeat the progress request, because Go etcd ignores it while the watch catches up, and the browser cannot send another.
    const timer = setInterval(() => response.writableEnded || stream.send(messages.at(-1)!), HISTORY_POLL_MS);
    response.on('close', () => clearInterval(timer));
  }
}

function relayHttp(
  path: string,
  { request, body, response, upstream }: Exchange,
  { v2Credentials: credentials }: RelayOptions,
): void {
  const {
    endpoint: { target },
    tls,
  } = upstream;
  const { authorization, 'content-type': type } = request.headers;
  const outgoing = openRequest({
    ...('path' in target ? { socketPath: target.path } : target),
    tls,
    method: request.method,
    path,
    auth:
      credentials && path.startsWith('/v2/') ? `${credentials.username}:${credentials.password}` : undefined,
    headers: {
      ...(authorization && { authorization }),
      ...(type && { 'content-type': type }),
      'content-length': body.length,
    },
  });
  outgoing.on('response', (incoming) => {
    const { date = '', 'x-etcd-index': index = '' } = incoming.headers;
    response.writeHead(incoming.statusCode ?? 502, { date, 'x-etcd-index': index }).flushHeaders();
    // A failure destroys the response, which is how the page learns of it.
    pipeline(incoming, response, () => {});
  });
  outgoing.on('error', (error) =>
    response.headersSent ? response.destroy() : fail(response, GrpcCode.Unavailable, error.message),
  );
  response.on('close', () => outgoing.destroy());
  outgoing.end(body);
}

/** @throws GrpcError, or another Error for a malformed request */
export async function relay(
  request: IncomingMessage,
  response: ServerResponse,
  options: RelayOptions,
): Promise<void> {
  const [, memberId, path = ''] = /^(?:\/members\/(\d+))?(\/.*)$/.exec(request.url ?? '') ?? [];
  const method = request.method === 'POST' ? METHODS.find(({ http }) => http.includes(path)) : undefined;
  if (method === undefined && path !== '/metrics' && !path.startsWith('/v2/')) {
    throw new GrpcError(GrpcCode.NotFound, 'the console is at /ui/');
  }
  const body = await new Promise<Buffer | undefined>((resolve) =>
    readBody(request, MAX_REQUEST_BYTES, resolve),
  );
  if (body === undefined) throw new Error(`the request body exceeds ${MAX_REQUEST_BYTES} bytes`);
  const exchange = { request, body, response, upstream: await options.upstreams.connect(memberId) };
  if (response.destroyed) return;
  if (method === undefined) relayHttp(path, exchange, options);
  else relayGrpc(method, exchange, options);
}

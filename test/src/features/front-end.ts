// Makes any v3 call over gRPC, the JSON gateway or WebSocket. It never retries or resumes, so a test sees what the server did.
import { Agent } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { createRequire } from 'node:module';
import { GrpcCode } from '@quorate/base';
import { fromJson, type MethodInfo, services, toJson } from '@quorate/proto';
import { type ClientTlsOptions, connectGrpc, type GrpcChannel, GrpcError, openRequest } from '@quorate/wire';
import type { Deployment } from './deployment.ts';

const { WebSocket }: typeof import('ws') = createRequire(import.meta.url)('ws');

export const PROTOCOLS = ['grpc', 'gateway', 'websocket'] as const;
type Protocol = (typeof PROTOCOLS)[number];

const { Auth, Election, Lock } = services;
const LOGIN_TIMEOUT_MS = 10_000;
const WAITING_CALLS = [Lock.Lock.path, Election.Campaign.path];

interface Listener<Response> {
  message(response: Response): void;
  /** Only the first call counts. */
  end(error?: unknown): void;
}

interface Sender<Request> {
  send(request: Request): void;
  abort(): void;
}

export interface OpenCall<Request> {
  send(request: Partial<Request>): void;
  cancel(): void;
  /** Rejects with a GrpcError, or with what `onMessage` threw. */
  readonly ended: Promise<void>;
}

export class FrontEnd {
  readonly protocol: Protocol;
  readonly #url: URL;
  readonly #tls: ClientTlsOptions | undefined;
  readonly #user: Deployment['user'];
  readonly #agent: Agent;
  readonly #cancellers = new Set<() => void>();
  #channel: GrpcChannel | undefined;
  #credentials: { readonly authorization?: string } = {};
  #login: Promise<{ token: string }> | undefined;
  #isClosed = false;

  constructor(protocol: Protocol, url: string, { tls, user }: Pick<Deployment, 'tls' | 'user'>) {
    this.protocol = protocol;
    this.#url = new URL(url);
    this.#tls = url.startsWith('https:') ? tls : undefined;
    this.#user = user;
    this.#agent = new (this.#tls === undefined ? Agent : TlsAgent)({ keepAlive: true });
  }

  /** Collects the responses to one request. @throws GrpcError (rejects) */
  async collect<In, Out>(
    method: MethodInfo<In, Out>,
    request: Partial<In>,
    timeoutMs: number,
  ): Promise<Out[]> {
    const responses: Out[] = [];
    const call = await this.open(method, request, (response) => responses.push(response));
    const timer = setTimeout(call.cancel, timeoutMs);
    await call.ended.finally(() => clearTimeout(timer));
    return responses;
  }

  /** @throws GrpcError (rejects) */
  async call<In, Out>(method: MethodInfo<In, Out>, request: Partial<In>, timeoutMs: number): Promise<Out> {
    const responses = await this.collect(method, request, timeoutMs);
    if (responses.length !== 1) throw new Error(`${method.path} had ${responses.length} responses`);
    return responses[0] as Out;
  }

  /** Logs in if it has no token. @throws GrpcError (rejects) */
  async open<In, Out>(
    method: MethodInfo<In, Out>,
    first: Partial<In>,
    onMessage: (response: Out) => void,
  ): Promise<OpenCall<In>> {
    if (
      this.#user &&
      this.#credentials.authorization === undefined &&
      method.path !== Auth.Authenticate.path
    ) {
      this.#login ??= this.call(Auth.Authenticate, this.#user, LOGIN_TIMEOUT_MS).finally(() => {
        this.#login = undefined;
      });
      this.#credentials = { authorization: (await this.#login).token };
    }
    const credentials = this.#credentials;
    if (this.#isClosed) throw new GrpcError(GrpcCode.Canceled, 'no connection: the client is closed');
    let end!: Listener<Out>['end'];
    const ended = new Promise<void>((resolve, reject) => {
      end = (error) => {
        if (!this.#cancellers.delete(cancel)) return;
        if (error === undefined) return resolve();
        if (this.#credentials === credentials && /invalid auth token|auth store is old/.test(String(error)))
          this.#credentials = {};
        sender.abort();
        reject(error);
      };
    });
    const cancel = (): void => end(new GrpcError(GrpcCode.Canceled, 'context canceled'));
    const message = (response: Out): void => {
      try {
        if (this.#cancellers.has(cancel)) onMessage(response);
      } catch (error) {
        end(error);
      }
    };
    const sender = this.#start(method, { message, end });
    this.#cancellers.add(cancel);
    const send = (request: Partial<In>): void => sender.send(method.request.create(request));
    send(first);
    return { send, cancel, ended };
  }

  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#cancellers) cancel();
    this.#channel?.close({ force: true });
    this.#agent.destroy();
  }

  #start<In, Out>(method: MethodInfo<In, Out>, listener: Listener<Out>): Sender<In> {
    if (this.protocol === 'grpc') return this.#grpc(method, listener);
    // A WebSocket for each short call would spend the run on handshakes.
    const isShort = !method.serverStreaming && !WAITING_CALLS.includes(method.path);
    return this.protocol === 'gateway' || isShort
      ? this.#http(method, listener)
      : this.#webSocket(method, listener);
  }

  #grpc<In, Out>(method: MethodInfo<In, Out>, { message, end }: Listener<Out>): Sender<In> {
    if (this.#channel?.state !== 'ready' && this.#channel?.state !== 'connecting') {
      const target = { host: this.#url.hostname, port: Number(this.#url.port) };
      this.#channel = connectGrpc(target, this.#tls && { tls: this.#tls });
    }
    const stream = this.#channel.stream(method.path, { metadata: this.#credentials });
    stream.onMessage = (bytes) => message(method.response.decode(Buffer.from(bytes)));
    stream.onEnd = (status) =>
      end(status.code === GrpcCode.OK ? undefined : new GrpcError(status.code, status.message));
    return {
      send: (request) => {
        stream.send(method.request.encode(request));
        if (!method.clientStreaming) stream.halfClose();
      },
      abort: () => stream.cancel(),
    };
  }

  #http<In, Out>(method: MethodInfo<In, Out>, listener: Listener<Out>): Sender<In> {
    const http = openRequest({
      url: new URL(method.http[0] as string, this.#url),
      method: 'POST',
      headers: this.#credentials,
      tls: this.#tls,
      agent: this.#agent,
    });
    http.on('error', (error) => listener.end(disconnected(error)));
    http.on('response', (response) => {
      let rest = '';
      response.setEncoding('utf8').on('data', (text: string) => {
        const lines = (rest + text).split('\n');
        rest = lines.pop() as string;
        for (const line of lines) takeJson(method, line, listener);
      });
      response.on('error', (error) => listener.end(disconnected(error)));
      response.on('end', () => {
        if (rest !== '') takeJson(method, rest, listener);
        listener.end();
      });
    });
    return {
      send: (request) => {
        const json = toJson(method.request, request);
        if (method.clientStreaming) http.write(json);
        else http.end(json);
      },
      abort: () => http.destroy(),
    };
  }

  #webSocket<In, Out>(method: MethodInfo<In, Out>, listener: Listener<Out>): Sender<In> {
    const url = new URL(method.http[0] as string, this.#url);
    const socket = new WebSocket(url, { headers: this.#credentials, ca: this.#tls?.ca });
    const opened = new Promise((resolve) => socket.once('open', resolve));
    socket.on('message', (data) => takeJson(method, String(data), listener));
    socket.on('error', (error) => listener.end(disconnected(error)));
    socket.on('close', (code) =>
      listener.end(code === 1000 ? undefined : disconnected(new Error(`closed with ${code}`))),
    );
    return {
      send: (request) => void opened.then(() => socket.send(toJson(method.request, request))),
      abort: () => socket.terminate(),
    };
  }
}

/** A refused connection has the text that gRPC clients give it. */
function disconnected({ code, message }: NodeJS.ErrnoException): GrpcError {
  return new GrpcError(
    GrpcCode.Unavailable,
    code === 'ECONNREFUSED' ? `connection error: ${message}` : message,
  );
}

function takeJson<In, Out>(method: MethodInfo<In, Out>, line: string, { message, end }: Listener<Out>): void {
  try {
    // A member that is starting or stopping responds in plain text.
    if (!line.startsWith('{')) throw new GrpcError(GrpcCode.Unavailable, line);
    const body = JSON.parse(line);
    const failure = typeof body.error === 'object' ? body.error : body;
    if (failure.message !== undefined)
      throw new GrpcError(failure.grpc_code ?? failure.code, failure.message);
    message(fromJson(method.response, method.serverStreaming ? JSON.stringify(body.result) : line));
  } catch (error) {
    end(error);
  }
}

// gRPC calls under one fixed token. Unlike the client library, a session never retries or logs in again.
import { prefixRangeEnd, utf8Bytes } from '@quorate/base';
import {
  type MethodInfo,
  PermissionType,
  services,
  WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from '@quorate/proto';
import { type CallOptions, connectGrpc, type GrpcChannel } from '@quorate/wire';
import { eventually } from '../harness/cluster.ts';

const { Auth, KV, Watch } = services;
const TIMEOUT_MS = 120_000;

export const CHEAP_BCRYPT: readonly string[] = ['--bcrypt-cost', '4'];
export const DENIED = /etcdserver: permission denied/;
export const ANONYMOUS = /etcdserver: user name is empty/;
export const INVALID_TOKEN = /etcdserver: invalid auth token/;

export function passwordOf(name: string): string {
  return `secret-of-${name}`;
}

export function prefix(text: string): { key: Uint8Array; rangeEnd: Uint8Array } {
  return { key: utf8Bytes(text), rangeEnd: prefixRangeEnd(utf8Bytes(text)) };
}

export interface Stream<Request, Response> {
  send(request: Partial<Request>): void;
  /** @throws the stream's status once it has ended */
  next(): Promise<Response>;
}

export class Session {
  readonly token: string | undefined;
  readonly #channel: GrpcChannel;
  readonly #options: CallOptions;

  constructor(channel: GrpcChannel, token?: string, metadata: Readonly<Record<string, string>> = {}) {
    this.token = token;
    this.#channel = channel;
    this.#options = {
      timeoutMs: TIMEOUT_MS,
      metadata: token === undefined ? metadata : { ...metadata, token },
    };
  }

  /** Sessions derived from this one share its connection. */
  static connect({ clientPort }: { readonly clientPort: number }): Session {
    return new Session(connectGrpc({ host: '127.0.0.1', port: clientPort }));
  }

  close(): void {
    this.#channel.close({ force: true });
  }

  withToken(token: string | undefined): Session {
    return new Session(this.#channel, token);
  }

  withMetadata(metadata: Readonly<Record<string, string>>): Session {
    return new Session(this.#channel, this.token, metadata);
  }

  async login(name: string, password: string = passwordOf(name)): Promise<Session> {
    return this.withToken((await this.call(Auth.Authenticate, { name, password })).token);
  }

  async call<Request, Response>(
    method: MethodInfo<Request, Response>,
    request: NoInfer<Partial<Request>> = {},
  ): Promise<Response> {
    const encoded = method.request.encode(method.request.create(request));
    return method.response.decode(await this.#channel.unary(method.path, encoded, this.#options));
  }

  stream<Request, Response>(
    method: MethodInfo<Request, Response>,
    first: NoInfer<Partial<Request>>,
  ): Stream<Request, Response> {
    const call = this.#channel.stream(method.path, this.#options);
    const received: (Response | Error)[] = [];
    call.onMessage = (bytes) => received.push(method.response.decode(Buffer.from(bytes)));
    call.onEnd = ({ message }) => received.push(new Error(`the stream ended: ${message}`));
    const send = (request: Partial<Request>): void => {
      call.send(method.request.encode(method.request.create(request)));
    };
    send(first);
    if (!method.clientStreaming) call.halfClose();
    return {
      send,
      next: async () => {
        const next = await eventually(`a response of ${method.path}`, TIMEOUT_MS, async () =>
          received.shift(),
        );
        if (next instanceof Error) throw next;
        return next;
      },
    };
  }

  watch(request: Partial<WatchCreateRequest>): Stream<WatchRequest, WatchResponse> {
    return this.stream(Watch.Watch, { createRequest: WatchCreateRequest.create(request) });
  }

  async put(key: string, lease = 0n): Promise<void> {
    await this.call(KV.Put, { key: utf8Bytes(key), value: utf8Bytes('v'), lease });
  }

  async has(key: string): Promise<boolean> {
    return (await this.call(KV.Range, { key: utf8Bytes(key) })).count === 1;
  }

  /** Adds a user, and a role of the same name with access to the prefix `name/`. */
  async addTenant(name: string, permType: PermissionType = PermissionType.READWRITE): Promise<void> {
    await this.call(Auth.UserAdd, { name, password: passwordOf(name) });
    await this.call(Auth.RoleAdd, { name });
    await this.call(Auth.RoleGrantPermission, { name, perm: { permType, ...prefix(`${name}/`) } });
    await this.call(Auth.UserGrantRole, { user: name, role: name });
  }

  /** Returns a session of root. */
  async enableAuth(): Promise<Session> {
    await this.call(Auth.UserAdd, { name: 'root', password: passwordOf('root') });
    await this.call(Auth.UserGrantRole, { user: 'root', role: 'root' });
    await this.call(Auth.AuthEnable);
    return this.login('root');
  }
}

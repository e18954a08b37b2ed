// A client library: it keeps a connection to each member, logs in when it must, and may retry as etcd's Go client does.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { type MethodInfo, services } from '@quorate/proto';
import { tryElsewhere } from '@quorate/server/internal';
import { Connection } from './connection.ts';
import { Draw } from './draw.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

/** The password of every user. */
export const PASSWORD = 'secret';
/** A client with a password logs in after these, and repeats its call. */
export const LOGIN_ERRORS: readonly EtcdError[] = [
  errors.userEmpty,
  errors.invalidAuthToken,
  errors.authOldRevision,
];

const GO_HEADERS = { 'client-api-version': '3.7', 'user-agent': 'grpc-go/1.75.0' };
/** The user agents of other gRPC libraries. A member's load shedding treats each of them differently. */
const OTHER_AGENTS = ['grpc-python/1.51.1', 'grpc-node-js/1.14.0', 'grpc-java-netty/1.70.0'];
const MAX_ATTEMPTS = 100;
const BACKOFF_MS = 25;
const RECONNECT_MS = 500;

export interface ClientKind {
  /** Where a failed call is sent again: nowhere, to the same member, or to each member in turn. */
  readonly retries: 'never' | 'same' | 'next';
  /** The common name in the client's certificate; root by default. A client with a password always logs in as root. */
  readonly user?: string;
  readonly credentials: 'certificate' | 'password' | { readonly token: string };
}

export function drawClientKind(draw: Draw): ClientKind {
  return {
    retries: draw.pick(['never', 'same', 'next', 'next'] as const),
    credentials: draw.pick(['certificate', 'password'] as const),
  };
}

export interface RequestOptions<Response> {
  /** The member of the first attempt. */
  readonly node: SimNode;
  /** The world time at which the caller cancels the request. */
  readonly deadlineMs?: number | undefined;
  readonly requiresLeader?: boolean;
  /** Whether it is safe to repeat when its outcome is unknown. */
  readonly isRepeatable?: boolean;
  /** Runs when an attempt reaches a member. */
  arrived?(connection: Connection): void;
  respond(outcome: Response | EtcdError): void;
}

export class SimClient {
  readonly name: string;
  readonly kind: ClientKind;
  readonly #world: World;
  readonly #draw: Draw;
  readonly #address: string;
  readonly #agent: string;
  readonly #connections = new Map<SimNode, Connection>();
  #token: string | undefined;

  constructor(world: World, name: string, kind: ClientKind) {
    this.name = name;
    this.kind = kind;
    this.#world = world;
    this.#draw = new Draw(world.seed, name);
    this.#address = `10.1.0.${this.#draw.whole(1, 4)}`;
    this.#agent = new Draw(world.seed, `${name} agent`).pick(OTHER_AGENTS);
    if (typeof kind.credentials === 'object') this.#token = kind.credentials.token;
  }

  /** Undefined if the member's client port is closed. */
  connect(node: SimNode): Connection | undefined {
    if (node.router === undefined || node.disk.crashed) return undefined;
    const current = this.#connections.get(node);
    if (current?.isOpen !== true || current.isDraining) {
      const tlsCommonName = this.kind.credentials === 'certificate' ? (this.kind.user ?? 'root') : undefined;
      const peer = {
        remoteAddress: this.#address,
        remotePort: this.#draw.whole(1024, 65_535),
        encrypted: true,
        tlsCommonName,
      };
      this.#connections.set(node, new Connection(this.#world, node, peer, this.#draw));
    }
    return this.#connections.get(node);
  }

  headers({ requiresLeader = false }: { readonly requiresLeader?: boolean }): Record<string, string> {
    const headers: Record<string, string> =
      this.kind.retries === 'never' ? { 'user-agent': this.#agent } : { ...GO_HEADERS };
    if (this.#token !== undefined) headers['token'] = this.#token;
    if (requiresLeader) headers['hasleader'] = 'true';
    return headers;
  }

  /** A unary call, or a stream that is closed after its first response. @returns the function that cancels it */
  request<Request, Response>(
    method: MethodInfo<Request, Response>,
    request: Request,
    options: RequestOptions<Response>,
  ): () => void {
    const world = this.#world;
    const { retries, credentials } = this.kind;
    let { node } = options;
    let attempts = 0;
    let cancel: (() => void) | undefined;
    const attempt = (): void => {
      attempts++;
      const connection = this.connect(node);
      const headers = this.headers(options);
      if (connection === undefined) respond(tryElsewhere);
      else {
        const arrived = (): void => options.arrived?.(connection);
        cancel = connection.open(method, request, {
          headers,
          deadlineMs: options.deadlineMs,
          arrived,
          respond,
        }).cancel;
      }
    };
    const retry = (): void => {
      const open = retries === 'next' ? world.nodes.filter(({ router }) => router !== undefined) : [];
      node = open[(open.indexOf(node) + 1) % open.length] ?? node;
      world.count('retries');
      const backoffMs = node.router === undefined ? RECONNECT_MS : BACKOFF_MS;
      const event = world.scheduler.after(backoffMs * this.#draw.between(0.9, 1.1), attempt);
      cancel = () => {
        event.cancelled = true;
      };
    };
    const respond = (outcome: Response | EtcdError): void => {
      cancel?.();
      if (!(outcome instanceof EtcdError) || attempts === MAX_ATTEMPTS) options.respond(outcome);
      else if (credentials === 'password' && LOGIN_ERRORS.includes(outcome))
        cancel = this.logIn(node, (isLoggedIn) => (isLoggedIn ? retry() : options.respond(outcome)));
      else if (retries !== 'never' && isSafeToRetry(outcome, options)) retry();
      else options.respond(outcome);
    };
    attempt();
    return () => cancel?.();
  }

  /** @returns the function that cancels it */
  logIn(node: SimNode, done: (isLoggedIn: boolean) => void): () => void {
    this.#token = undefined;
    return this.request(
      services.Auth.Authenticate,
      { name: 'root', password: PASSWORD },
      {
        node,
        isRepeatable: true,
        respond: (outcome) => {
          if (outcome instanceof EtcdError) return done(false);
          this.#world.count('logins');
          this.#token = outcome.token;
          done(true);
        },
      },
    );
  }
}

/** The Go client retries a write only if it considers the write unsent. */
function isSafeToRetry(
  error: EtcdError,
  { isRepeatable = false }: { readonly isRepeatable?: boolean },
): boolean {
  return (
    error === tryElsewhere ||
    (isRepeatable && error.code === GrpcCode.Unavailable && error !== errors.noLeader)
  );
}

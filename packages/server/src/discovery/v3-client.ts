// The v3 calls of a member that is still looking for its cluster: discovery, --join and --self-heal. A call tries each
// endpoint once and reports every failure. Its callers decide when to try again, which `EtcdClient` would do by itself.
import { type Clock, errors, GrpcCode } from '@quorate/base';
import { type Endpoint, EndpointError, parseEndpoint } from '@quorate/client/endpoint';
import { type MethodInfo, services } from '@quorate/proto';
import {
  type CallOptions,
  type ClientStream,
  type ClientTlsOptions,
  type ConnectOptions,
  connectGrpc,
  type GrpcChannel,
  GrpcError,
  type Target,
} from '@quorate/wire';
import { DiscoveryFailure, RegistryUnavailable } from './failures.ts';
import { MAX_ANSWER_BYTES, SHORTEST_KEEPALIVE_TIME_MS } from './limits.ts';

/** What is needed of a connection. */
export type V3Channel = Pick<GrpcChannel, 'state' | 'ready' | 'unary' | 'stream' | 'close'>;

export interface V3ClientOptions {
  readonly endpoints: readonly string[];
  readonly dialTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  /** TLS for endpoints that ask for it. */
  readonly tls: ClientTlsOptions;
  /** Whether endpoints that do not say which are spoken to in TLS. */
  readonly secure: boolean;
  /** Empty: nobody logs in. */
  readonly user: string;
  readonly password: string;
  readonly clock: Clock;
  /** Default: over the network. */
  readonly connect?: (target: Target, options: ConnectOptions) => V3Channel;
}

/** Codes of calls that another endpoint, or the same one later, may answer. */
const TRANSIENT_CODES: ReadonlySet<number> = new Set([
  GrpcCode.Unavailable,
  GrpcCode.DeadlineExceeded,
  GrpcCode.Canceled,
  GrpcCode.ResourceExhausted,
  GrpcCode.Internal,
  GrpcCode.Unknown,
]);

interface Connection {
  readonly channel: V3Channel;
  readonly options: CallOptions;
}

export class V3Client {
  readonly #options: V3ClientOptions;
  readonly #endpoints: readonly Endpoint[];
  #next = 0;
  #connection: Connection | undefined;

  /** @throws DiscoveryFailure for an invalid endpoint */
  constructor(options: V3ClientOptions) {
    this.#options = options;
    this.#endpoints = options.endpoints.map(parseStrictEndpoint);
  }

  /** @throws RegistryUnavailable or DiscoveryFailure (rejects) */
  async unary<Request, Response>(
    { path, request, response }: MethodInfo<Request, Response>,
    values: Partial<Request>,
  ): Promise<Response> {
    const message = request.encode(request.create(values));
    const failed: string[] = [];
    for (let tries = 0; tries < this.#endpoints.length; tries++) {
      const { text } = this.#endpoints[this.#next] as Endpoint;
      try {
        const { channel, options } = await this.#connected();
        return response.decode(await channel.unary(path, message, options));
      } catch (error) {
        this.#drop();
        if (!isTransient(error)) throw new DiscoveryFailure(`discovery: ${(error as Error).message}`);
        failed.push(`${text}: ${(error as Error).message}`);
        this.#next = (this.#next + 1) % this.#endpoints.length;
      }
    }
    throw new RegistryUnavailable(failed.join('; '));
  }

  /** A stream on the connection that answered last. @throws RegistryUnavailable (rejects) */
  async stream(path: string): Promise<ClientStream> {
    try {
      const { channel, options } = await this.#connected();
      return channel.stream(path, options.metadata === undefined ? {} : { metadata: options.metadata });
    } catch (error) {
      this.#drop();
      if (!isTransient(error)) throw new DiscoveryFailure(`discovery: ${(error as Error).message}`);
      throw new RegistryUnavailable((error as Error).message);
    }
  }

  close(): void {
    this.#drop();
  }

  #drop(): void {
    this.#connection?.channel.close({ force: true });
    this.#connection = undefined;
  }

  async #connected(): Promise<Connection> {
    if (this.#connection !== undefined && this.#connection.channel.state === 'ready') return this.#connection;
    this.#drop();
    const settings = this.#options;
    const { target, secure } = this.#endpoints[this.#next] as Endpoint;
    const channel = (settings.connect ?? connectGrpc)(target, {
      clock: settings.clock,
      connectTimeoutMs: settings.dialTimeoutMs,
      maxReceiveBytes: MAX_ANSWER_BYTES,
      limits: {
        keepaliveIntervalMs: Math.max(settings.keepaliveTimeMs, SHORTEST_KEEPALIVE_TIME_MS),
        keepaliveTimeoutMs: settings.keepaliveTimeoutMs,
      },
      ...((secure ?? settings.secure) ? { tls: settings.tls } : {}),
    });
    try {
      await channel.ready();
      const token = await this.#logIn(channel);
      const options: CallOptions = {
        timeoutMs: settings.requestTimeoutMs,
        ...(token === undefined ? {} : { metadata: { token } }),
      };
      this.#connection = { channel, options };
      return this.#connection;
    } catch (error) {
      channel.close({ force: true });
      throw error;
    }
  }

  /** @returns the token of the calls to come; undefined when the service has no users */
  async #logIn(channel: V3Channel): Promise<string | undefined> {
    const { user, password, requestTimeoutMs } = this.#options;
    if (user === '') return undefined;
    const { path, request, response } = services.Auth.Authenticate;
    const message = request.encode({ name: user, password });
    try {
      return response.decode(await channel.unary(path, message, { timeoutMs: requestTimeoutMs })).token;
    } catch (error) {
      if (error instanceof GrpcError && error.message === errors.authNotEnabled.message) return undefined;
      throw error;
    }
  }
}

/** Unlike a client's endpoint, it has a lowercase scheme, a host and no path. @throws DiscoveryFailure */
export function parseStrictEndpoint(text: string): Endpoint {
  const [, socket, address = ''] =
    /^(unixs?:\/\/.+)$|^((?:https?:\/\/)?[^:/][^/]*)\/?$/.exec(text.trim()) ?? [];
  try {
    return { ...parseEndpoint(socket ?? address), text };
  } catch (error) {
    if (!(error instanceof EndpointError)) throw error;
    throw new DiscoveryFailure(`discovery: ${JSON.stringify(text)} is not a valid endpoint`);
  }
}

function isTransient(error: unknown): boolean {
  if (!(error instanceof GrpcError)) return false;
  // The token has expired, and the next connection logs in again.
  return TRANSIENT_CODES.has(error.code) || error.message === errors.invalidAuthToken.message;
}

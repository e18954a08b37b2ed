// The v3 calls of a member that is still looking for its cluster: discovery, --join and --self-heal. It dials and logs in
// with the client's code, but has another retry policy: a call tries each endpoint once and reports every failure.
import { addAbortListener, type Clock, errors, GrpcCode, removeAbortListener } from '@quorate/base';
import { type Endpoint, EndpointError, parseEndpoint } from '@quorate/client/endpoint';
import { type ChannelSettings, logIn, openChannel } from '@quorate/client/internal';
import type { MethodInfo } from '@quorate/proto';
import {
  type CallOptions,
  type ClientStream,
  type ConnectOptions,
  connectGrpc,
  type GrpcChannel,
  GrpcError,
  type Target,
} from '@quorate/wire';
import { DiscoveryFailure, RegistryUnavailable } from './failures.ts';
import { MAX_ANSWER_BYTES } from './limits.ts';

/** The part of a gRPC channel that this client uses. */
export type V3Channel = Pick<GrpcChannel, 'state' | 'ready' | 'unary' | 'stream' | 'close'>;

export interface V3ClientOptions extends ChannelSettings {
  readonly endpoints: readonly string[];
  readonly dialTimeoutMs: number;
  readonly requestTimeoutMs: number;
  /** If empty, the client does not log in. */
  readonly user: string;
  readonly password: string;
  readonly clock: Clock;
  /** Fails the calls in flight, and all later ones. */
  readonly signal?: AbortSignal | undefined;
  /** Default: over the network. */
  readonly connect?: (target: Target, options: ConnectOptions) => V3Channel;
}

/** Status codes after which a retry may succeed, on another endpoint or later on the same one. */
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
    addAbortListener(options.signal, () => this.#drop());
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

  /** Opens a stream on the connection that responded last. @throws RegistryUnavailable (rejects) */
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
    const { user, password, signal, requestTimeoutMs: timeoutMs } = settings;
    signal?.throwIfAborted();
    const channel = openChannel(
      settings.connect ?? connectGrpc,
      this.#endpoints[this.#next] as Endpoint,
      settings,
      {
        clock: settings.clock,
        connectTimeoutMs: settings.dialTimeoutMs,
        maxReceiveBytes: MAX_ANSWER_BYTES,
      },
    );
    const cancel = (): void => channel.close({ force: true });
    addAbortListener(signal, cancel);
    try {
      await channel.ready();
      const token =
        user === ''
          ? undefined
          : await logIn((path, request) => channel.unary(path, request, { timeoutMs }), user, password);
      this.#connection = {
        channel,
        options: token === undefined ? { timeoutMs } : { timeoutMs, metadata: { token } },
      };
      return this.#connection;
    } catch (error) {
      cancel();
      throw error;
    } finally {
      removeAbortListener(signal, cancel);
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

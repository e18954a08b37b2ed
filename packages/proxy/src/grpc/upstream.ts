// The gRPC proxy's connection to the cluster. It uses one member at a time and switches to another when that member fails.
import { GrpcCode } from '@quorate/base';
import { describeError } from '@quorate/client';
import { Connection } from '@quorate/client/internal';
import { type MethodInfo, RangeRequest, services } from '@quorate/proto';
import {
  type ClientTlsOptions,
  connectGrpc,
  type GrpcChannel,
  GrpcError,
  type Metadata,
} from '@quorate/wire';
import { CONTROL_RETRY_MS, CONTROL_TIMEOUT_MS, DIAL_TIMEOUT_MS, HEALTH_INTERVAL_MS } from '../limits.ts';
import type { ProxyLogger } from '../logger.ts';

export interface UpstreamOptions {
  readonly endpoints: readonly string[];
  /** TLS settings for connections to members. */
  readonly tls?: ClientTlsOptions | undefined;
  /** Idle time before a member is pinged; 0 disables pings. */
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly maxResponseBytes: number;
  readonly logger: ProxyLogger;
}

/** With authentication enabled, a working member rejects the anonymous health check with one of these. */
const AUTH_CODES: readonly number[] = [
  GrpcCode.InvalidArgument,
  GrpcCode.PermissionDenied,
  GrpcCode.Unauthenticated,
];

/** Makes the proxy's own requests to one member, on behalf of a client. */
export interface MemberCaller {
  unary<Request, Response>(method: MethodInfo<Request, Response>, request: Request): Promise<Response>;
}

export function memberCaller(channel: GrpcChannel, metadata: Metadata | undefined): MemberCaller {
  const options = { metadata, timeoutMs: CONTROL_TIMEOUT_MS };
  return {
    unary: async ({ path, request, response }, message) =>
      response.decode(await channel.unary(path, request.encode(message), options)),
  };
}

const MEMBER_FAILURE_CODES: readonly number[] = [
  GrpcCode.Unavailable,
  GrpcCode.Canceled,
  GrpcCode.DeadlineExceeded,
  GrpcCode.ResourceExhausted,
];

/** Whether the same request may succeed later or on another member. */
export function isMemberFailure(error: unknown): boolean {
  return error instanceof GrpcError && MEMBER_FAILURE_CODES.includes(error.code);
}

export class Upstream {
  readonly connection: Connection;
  /** Called after the proxy has switched away from a member that is still connected. */
  readonly moveListeners: Set<() => void> = new Set();
  readonly #logger: ProxyLogger;
  #check: Promise<string> | undefined;
  #nextCheckMs = 0;

  /** @throws EndpointError */
  constructor(options: UpstreamOptions) {
    const { endpoints, tls, keepaliveTimeMs, keepaliveTimeoutMs, maxResponseBytes } = options;
    this.#logger = options.logger;
    this.connection = new Connection({
      endpoints,
      tls,
      keepaliveTimeMs,
      keepaliveTimeoutMs,
      dialTimeoutMs: DIAL_TIMEOUT_MS,
      healthCheckIntervalMs: HEALTH_INTERVAL_MS,
      userAgent: undefined,
      dial: (target, settings) => connectGrpc(target, { ...settings, maxReceiveBytes: maxResponseBytes }),
    });
    this.connection.onExchange = () => {
      for (const listener of this.moveListeners) listener();
    };
  }

  /** A connected channel. Rejects with UNAVAILABLE if no member accepts within the dial timeout. */
  channel(): Promise<GrpcChannel> {
    return this.connection.ready(Number.POSITIVE_INFINITY);
  }

  /**
   * Reports a call that failed or was abandoned. Its client may be at fault, for example with a short deadline, so a
   * health check decides whether to move all clients to another member.
   */
  suspect(): void {
    if (performance.now() < this.#nextCheckMs) return;
    this.#nextCheckMs = performance.now() + CONTROL_RETRY_MS;
    void this.checkHealth();
  }

  /** Makes a linearizable read. Resolves with the reason why it failed, or with an empty string. */
  checkHealth(): Promise<string> {
    this.#check ??= this.#read().finally(() => {
      this.#check = undefined;
    });
    return this.#check;
  }

  async #read(): Promise<string> {
    let channel: GrpcChannel | undefined;
    try {
      channel = await this.channel();
      const request = RangeRequest.encode(
        RangeRequest.create({ key: Buffer.from('health'), countOnly: true }),
      );
      await channel.unary(services.KV.Range.path, request, {
        metadata: { hasleader: 'true' },
        timeoutMs: CONTROL_TIMEOUT_MS,
      });
      return '';
    } catch (error) {
      if (AUTH_CODES.includes((error as GrpcError).code)) return '';
      const reason = describeError(error);
      if (!this.connection.closed) this.#logger.warn('member health check failed', { error: reason });
      if (channel !== undefined) this.connection.leave(channel);
      return reason;
    }
  }
}

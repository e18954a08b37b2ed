// The members that `etcdctl ui` relays to: the command's endpoints in turn, or one member by its ID.
import { GrpcCode } from '@quorate/base';
import { type Endpoint, parseEndpoint } from '@quorate/client';
import type { Member } from '@quorate/proto';
import { type ClientTlsOptions, connectGrpc, type GrpcChannel, GrpcError } from '@quorate/wire';

export interface Upstream {
  readonly endpoint: Endpoint;
  /** Undefined for plain text. */
  readonly tls: ClientTlsOptions | undefined;
  readonly channel: GrpcChannel;
}

const MAX_RESPONSE_BYTES = 256 * 1024 * 1024;

export class Upstreams {
  readonly #endpoints: readonly Endpoint[];
  readonly #tls: ClientTlsOptions | undefined;
  readonly #dialTimeoutMs: number;
  readonly #open = new Map<string, Upstream>();
  #preferred: readonly Endpoint[] = [];
  /** From the latest member list that was relayed. The page can name a member, but never an address. */
  members: readonly Member[] = [];

  /** @throws EndpointError */
  constructor(endpoints: readonly string[], tls: ClientTlsOptions | undefined, dialTimeoutMs: number) {
    this.#endpoints = endpoints.map(parseEndpoint);
    this.#tls = tls;
    this.#dialTimeoutMs = dialTimeoutMs;
  }

  /** Connects before anything is sent, so a failover never repeats a request. @throws GrpcError */
  async connect(memberId?: string): Promise<Upstream> {
    const candidates =
      memberId === undefined
        ? new Set([...this.#preferred, ...this.#endpoints])
        : this.#endpointsOf(memberId);
    const failures: string[] = [];
    for (const endpoint of candidates) {
      try {
        const upstream = this.#dial(endpoint);
        await upstream.channel.ready();
        if (memberId === undefined) this.#preferred = [endpoint];
        return upstream;
      } catch (error) {
        failures.push(`cannot connect to ${endpoint.text}: ${(error as Error).message}`);
      }
    }
    throw new GrpcError(
      GrpcCode.Unavailable,
      failures.join('; ') || `member ${memberId} has no usable client URL`,
    );
  }

  close(): void {
    for (const { channel } of this.#open.values()) channel.close({ force: true });
  }

  #isSecure({ secure }: Endpoint): boolean {
    return secure ?? this.#tls !== undefined;
  }

  /** Credentials given for TLS endpoints are never sent to a plain-text URL that a member advertises. */
  #endpointsOf(memberId: string): Endpoint[] {
    const needsTls = this.#endpoints.every((endpoint) => this.#isSecure(endpoint));
    const urls = this.members.find(({ ID }) => String(ID) === memberId)?.clientURLs ?? [];
    return urls.map(parseEndpoint).filter((endpoint) => !needsTls || this.#isSecure(endpoint));
  }

  #dial(endpoint: Endpoint): Upstream {
    const known = this.#open.get(endpoint.text);
    if (known?.channel.state === 'ready' || known?.channel.state === 'connecting') return known;
    const tls = this.#isSecure(endpoint) ? (this.#tls ?? {}) : undefined;
    const channel = connectGrpc(endpoint.target, {
      tls,
      connectTimeoutMs: this.#dialTimeoutMs || undefined,
      maxReceiveBytes: MAX_RESPONSE_BYTES,
    });
    const upstream = { endpoint, tls, channel };
    this.#open.set(endpoint.text, upstream);
    return upstream;
  }
}

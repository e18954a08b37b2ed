// The proxy's own requests to the cluster: it follows the member list, registers itself and lists the other proxies.
import { hostname } from 'node:os';
import type { Timer } from '@quorate/base';
import { describeError, EtcdClient, prefixRange, Session } from '@quorate/client';
import { Member, MemberListResponse, ResponseHeader } from '@quorate/proto';
import { CONTROL_RETRY_MS, CONTROL_TIMEOUT_MS } from '../limits.ts';
import { repeat } from '../repeat.ts';
import type { Upstream, UpstreamOptions } from './upstream.ts';

export interface MembershipOptions extends UpstreamOptions {
  /** Prefix for every key. */
  readonly namespace?: string;
  /** The address that MemberList returns and that is registered. */
  readonly advertiseClientUrl?: string;
  /** MemberList returns the proxies registered under this key prefix. */
  readonly resolverPrefix?: string;
  /** TTL of this proxy's registration; 0 does not register it. */
  readonly resolverTtlSeconds?: number;
  /** How often the endpoints are replaced by the members' client URLs; 0 disables this. */
  readonly autoSyncIntervalMs?: number;
  /** `name:password` for the proxy's own requests. Never used for a forwarded request. */
  readonly user?: string;
}

export class Membership {
  readonly #options: MembershipOptions;
  readonly #client: EtcdClient;
  readonly #prefix: string;
  readonly #timers: Timer[] = [];
  #session: Session | undefined;

  constructor(upstream: Upstream, options: MembershipOptions) {
    const {
      endpoints,
      tls,
      namespace = '',
      resolverPrefix,
      resolverTtlSeconds,
      autoSyncIntervalMs,
    } = options;
    const [, username, password] = /^([^:]+):(.*)$/s.exec(options.user ?? '') ?? [];
    this.#options = options;
    this.#client = new EtcdClient({ endpoints, tls, username, password, timeoutMs: CONTROL_TIMEOUT_MS });
    this.#prefix = `${namespace}${resolverPrefix}/`;
    if (autoSyncIntervalMs)
      this.#repeat('sync the endpoints', autoSyncIntervalMs, () => this.#sync(upstream));
    if (resolverPrefix && resolverTtlSeconds)
      this.#repeat('register the proxy', CONTROL_RETRY_MS, () => this.#register(resolverTtlSeconds));
  }

  /** Lists proxies as the members, so that a client that syncs its endpoints keeps using proxies. */
  async memberList(): Promise<MemberListResponse> {
    const { resolverPrefix, advertiseClientUrl = '' } = this.#options;
    if (!resolverPrefix) {
      const self = Member.create({ name: hostname(), clientURLs: [advertiseClientUrl] });
      return MemberListResponse.create({ header: ResponseHeader.create(), members: [self] });
    }
    const { header, kvs } = await this.#client.kv.range(prefixRange(this.#prefix));
    return MemberListResponse.create({
      header,
      members: kvs.flatMap(({ value }) => parseRegistration(value) ?? []),
    });
  }

  /** Removes the registration. If that fails, it expires with its lease. */
  async close(): Promise<void> {
    for (const timer of this.#timers) timer.cancel();
    await this.#session?.close().catch((error: unknown) => this.#warn('deregister the proxy', error));
    this.#client.close();
  }

  #repeat(action: string, intervalMs: number, task: () => Promise<void>): void {
    const run = async (): Promise<number> => {
      await task().catch((error: unknown) => this.#warn(action, error));
      return intervalMs;
    };
    this.#timers.push(repeat(run));
  }

  #warn(action: string, error: unknown): void {
    if (!this.#client.closeSignal.aborted)
      this.#options.logger.warn(`failed to ${action}`, { error: describeError(error) });
  }

  async #sync({ connection }: Upstream): Promise<void> {
    await this.#client.syncEndpoints();
    const { endpoints } = this.#client;
    if (endpoints.join() === connection.endpoints.join()) return;
    connection.setEndpoints(endpoints);
    this.#options.logger.info('updated the endpoints from the member list', { endpoints });
  }

  async #register(ttlSeconds: number): Promise<void> {
    if (this.#session?.lost === false) return;
    this.#session?.orphan();
    const { advertiseClientUrl: address, logger } = this.#options;
    const session = await Session.open(this.#client, ttlSeconds);
    // The format of etcd's gRPC name resolver.
    const value = JSON.stringify({ Op: 0, Addr: address, Metadata: JSON.stringify({ name: hostname() }) });
    try {
      await this.#client.kv.put(this.#prefix + address, value, { lease: session.leaseId });
    } catch (error) {
      session.orphan();
      throw error;
    }
    this.#session = session;
    logger.info('registered the proxy', { address, 'ttl-seconds': ttlSeconds });
  }
}

/** Undefined for a value that no proxy wrote. */
function parseRegistration(value: Uint8Array): Member | undefined {
  try {
    const { Addr, Metadata } = JSON.parse(Buffer.from(value).toString()) as Record<string, unknown>;
    const { name } = JSON.parse(String(Metadata ?? '{}')) as Record<string, unknown>;
    return typeof Addr === 'string'
      ? Member.create({ name: String(name ?? ''), clientURLs: [Addr] })
      : undefined;
  } catch {
    return undefined;
  }
}

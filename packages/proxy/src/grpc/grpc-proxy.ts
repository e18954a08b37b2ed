// The gRPC proxy (`etcd grpc-proxy start`): gives every v3 RPC its handler, and serves health and metrics over HTTP.
import { GrpcCode, systemClock } from '@quorate/base';
import { parseEndpoint } from '@quorate/client';
import { residentBytes } from '@quorate/host';
import { type AnyMethodInfo, MemberListResponse, services } from '@quorate/proto';
import {
  type CallContext,
  GrpcRouter,
  type HttpHandler,
  type HttpResponse,
  type StreamHandler,
  type UnaryHandler,
} from '@quorate/wire';
import { respondJson, respondText, splitTarget } from '../http/respond.ts';
import { HttpTransport } from '../http/transport.ts';
import { LeaseHub } from './lease-hub.ts';
import { Membership, type MembershipOptions } from './membership.ts';
import { Namespace } from './namespace.ts';
import { RangeCache } from './range-cache.ts';
import { serverStreamHandler } from './server-stream.ts';
import { Hubs } from './shared-stream.ts';
import { statusOf } from './status.ts';
import { UnaryForwarder } from './unary.ts';
import { Upstream } from './upstream.ts';
import { WatchHub } from './watch-hub.ts';

export interface GrpcProxyOptions extends MembershipOptions {
  /** Size at which watch responses are split for clients that allow fragments. */
  readonly fragmentBytes: number;
  /** Never return a lower revision than an earlier response had. Disables the cache. */
  readonly serializableOrdering?: boolean;
  /** Log the method and client address of every call. */
  readonly logCalls?: boolean;
}

/** The services whose keys `--namespace` applies to. Role permissions name full keys. */
const NAMESPACED: ReadonlySet<string> = new Set(['KV', 'Watch', 'Lease', 'Lock', 'Election']);

const ACTIVITY_REFUSED =
  'a proxy with --namespace does not serve activity or space reports, which name the keys of all namespaces; connect to a member';

/** Serve `grpc` and `http` with `createServer` of @quorate/wire. */
export class GrpcProxy {
  readonly grpc: GrpcRouter = new GrpcRouter();
  readonly #options: GrpcProxyOptions;
  readonly #upstream: Upstream;
  readonly #membership: Membership;
  readonly #transport: HttpTransport;
  readonly #cache = new RangeCache(systemClock);
  readonly #unary: UnaryForwarder;
  readonly #watches: Hubs<WatchHub>;
  #coalescedEvents = 0;

  /** @throws EndpointError */
  constructor(options: GrpcProxyOptions) {
    const namespace = new Namespace(options.namespace ?? '');
    const onCoalesced = (events: number): void => {
      this.#coalescedEvents += events;
    };
    const watchOptions = { namespace, fragmentBytes: options.fragmentBytes, onCoalesced };
    this.#options = options;
    this.#upstream = new Upstream(options);
    this.#membership = new Membership(this.#upstream, options);
    this.#transport = new HttpTransport(options.tls);
    this.#unary = new UnaryForwarder(this.#upstream, this.#cache, options);
    this.#watches = new Hubs(
      this.#upstream,
      services.Watch.Watch.path,
      (stream) => new WatchHub(stream, watchOptions),
    );
    for (const [service, methods] of Object.entries(services)) {
      const keys = NAMESPACED.has(service) ? namespace : new Namespace('');
      for (const method of Object.values<AnyMethodInfo>(methods)) {
        if (method.serverStreaming)
          this.grpc.stream(method.path, this.#logged(this.#streamHandler(method, keys)));
        else this.grpc.unary(method.path, this.#logged(this.#unaryHandler(method, keys)));
      }
    }
  }

  readonly http: HttpHandler = (request, response) => {
    const [path] = splitTarget(request.url);
    if (path === '/health' || path === '/proxy/health') void this.#health(response);
    else if (path === '/metrics') void this.#memberMetrics(response);
    else if (path === '/proxy/metrics') respondText(response, 200, this.#metrics());
    else respondText(response, 404, '404 page not found\n');
  };

  async close(): Promise<void> {
    this.#upstream.connection.close();
    this.#transport.close();
    await this.#membership.close();
  }

  #streamHandler(method: AnyMethodInfo, namespace: Namespace): StreamHandler {
    if (method === services.Watch.Watch) return this.#watches.handler;
    if (method === services.Lease.LeaseKeepAlive)
      return new Hubs(this.#upstream, method.path, (stream) => new LeaseHub(stream)).handler;
    return serverStreamHandler(this.#upstream, method, namespace);
  }

  #unaryHandler(method: AnyMethodInfo, namespace: Namespace): UnaryHandler {
    const { advertiseClientUrl, resolverPrefix } = this.#options;
    if (this.#options.namespace && Object.values<AnyMethodInfo>(services.Activity).includes(method))
      return (call) => call.fail(GrpcCode.FailedPrecondition, ACTIVITY_REFUSED);
    if (method !== services.Cluster.MemberList || !(advertiseClientUrl || resolverPrefix))
      return this.#unary.handler(method, namespace);
    return (call) => {
      this.#membership.memberList().then(
        (response) => call.reply(MemberListResponse.encode(response)),
        (error: unknown) => call.fail(...statusOf(error)),
      );
    };
  }

  #logged<Args extends [CallContext, ...unknown[]]>(
    handler: (...args: Args) => void,
  ): (...args: Args) => void {
    const { logCalls, logger } = this.#options;
    if (logCalls !== true) return handler;
    return (...args) => {
      const [{ path, peer }] = args;
      logger.info('received gRPC call', { method: path, remote: `${peer.remoteAddress}:${peer.remotePort}` });
      handler(...args);
    };
  }

  async #health(response: HttpResponse): Promise<void> {
    const reason = await this.#upstream.checkHealth();
    respondJson(response, reason === '' ? 200 : 503, { health: String(reason === ''), reason });
  }

  async #memberMetrics(response: HttpResponse): Promise<void> {
    try {
      const endpoints = this.#upstream.connection.endpoints.map(parseEndpoint);
      const { status, text } = await this.#transport.fetch(endpoints, { method: 'GET', path: '/metrics' });
      respondText(response, status, text);
    } catch (error) {
      respondText(response, 502, `cannot read the metrics of any member: ${(error as Error).message}\n`);
    }
  }

  /** The names and types are etcd's. */
  #metrics(): string {
    const watchers = [...this.#watches.active.values()].reduce((sum, hub) => sum + hub.coalescedWatchers, 0);
    const metric = (name: string, type: string, value: number, help: string): string =>
      `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${name} ${value}\n`;
    return [
      metric('etcd_grpc_proxy_cache_hits_total', 'gauge', this.#cache.hits, 'Reads served from the cache.'),
      metric('etcd_grpc_proxy_cache_misses_total', 'gauge', this.#cache.misses, 'Cacheable reads forwarded.'),
      metric('etcd_grpc_proxy_cache_keys_total', 'gauge', this.#cache.size, 'Entries in the cache.'),
      metric('etcd_grpc_proxy_watchers_coalescing_total', 'gauge', watchers, 'Watches saved by coalescing.'),
      metric(
        'etcd_grpc_proxy_events_coalescing_total',
        'counter',
        this.#coalescedEvents,
        'Events saved by coalescing.',
      ),
      metric('process_resident_memory_bytes', 'gauge', residentBytes(), 'Resident memory in bytes.'),
    ].join('');
  }
}

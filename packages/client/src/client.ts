/** The v3 client: one connection, all services. */
import { inCallerContext } from '@quorate/base';
import type { MessageInit, WatchCreateRequest } from '@quorate/proto';
import type { ClientOptions } from './client-options.ts';
import { numberOption } from './common/ignored-options.ts';
import {
  DEFAULT_DIAL_TIMEOUT_MS,
  DEFAULT_ENDPOINT,
  DEFAULT_HEALTH_CHECK_INTERVAL_MS,
  DEFAULT_KEEPALIVE_TIME_MS,
  DEFAULT_KEEPALIVE_TIMEOUT_MS,
} from './common/limits.ts';
import type { Bytes } from './common/range.ts';
import { sharedController } from './common/shared-controller.ts';
import { Auth } from './connection/auth.ts';
import { Background } from './connection/background.ts';
import { Caller, type CallSettings } from './connection/caller.ts';
import { Cluster } from './connection/cluster.ts';
import { Connection } from './connection/connection.ts';
import { Detour } from './connection/detour.ts';
import { startEndpointSync } from './connection/endpoint-sync.ts';
import { publishConnectionEvent } from './connection/events.ts';
import { Kv } from './connection/kv.ts';
import { Leases } from './connection/lease.ts';
import { Maintenance } from './connection/maintenance.ts';
import { Waits } from './connection/waits.ts';
import type { Watch, WatchOptions } from './connection/watch.ts';
import { WatchPool } from './connection/watch-pool.ts';
import { textCodec } from './keyspace/codec.ts';
import { Scope } from './keyspace/scope.ts';
import { Keyspace } from './keyspace.ts';
import { warnOfUnknownOptions } from './unknown-options.ts';

/** A client of an etcd cluster's v3 API, and its root keyspace with string values. Connects when first used. */
export class EtcdClient extends Keyspace<string, Bytes> {
  readonly kv: Kv;
  readonly lease: Leases;
  readonly cluster: Cluster;
  readonly maintenance: Maintenance;
  readonly auth: Auth;
  readonly #connection: Connection;
  readonly #caller: Caller;
  readonly #background: Background;
  #closing: Promise<void> | undefined;
  /**
   * The watches that do not require a leader. Those that do have their own pool, because the requirement applies to a whole
   * stream.
   */
  readonly #watches: WatchPool;
  readonly #leaderWatches: WatchPool;
  #configuredEndpoints: readonly string[];
  readonly #end = sharedController();

  /** Without `endpoints`, uses 127.0.0.1:2379. Throws EndpointError. */
  constructor(options: Partial<ClientOptions> = {}) {
    super(new Scope(() => this, textCodec));
    const settings = {
      endpoints: endpointsOf(options),
      tls: options.tls,
      dialTimeoutMs: numberOption('dialTimeoutMs', options.dialTimeoutMs) ?? DEFAULT_DIAL_TIMEOUT_MS,
      keepaliveTimeMs: numberOption('keepaliveTimeMs', options.keepaliveTimeMs) ?? DEFAULT_KEEPALIVE_TIME_MS,
      keepaliveTimeoutMs:
        numberOption('keepaliveTimeoutMs', options.keepaliveTimeoutMs) ?? DEFAULT_KEEPALIVE_TIMEOUT_MS,
      userAgent: options.userAgent,
      dial: options.dial,
      healthCheckIntervalMs:
        numberOption('healthCheckIntervalMs', options.healthCheckIntervalMs) ??
        DEFAULT_HEALTH_CHECK_INTERVAL_MS,
      unref: true,
    };
    this.#connection = new Connection({
      ...settings,
      returnsHome: true,
      onEvent: (event) => {
        publishConnectionEvent(event);
        options.onConnectionEvent?.(event);
      },
    });
    this.#configuredEndpoints = this.#connection.endpoints;
    warnOfUnknownOptions(options);
    const timeoutMs = numberOption('timeoutMs', options.timeoutMs);
    const caller = new Caller(this.#connection, options, timeoutMs, options.noSpaceAdvice);
    this.#caller = caller;
    const connect = inCallerContext(
      (endpoints: readonly string[]) =>
        new Caller(new Connection({ ...settings, endpoints }), options, timeoutMs),
    );
    this.#background = new Background(this, caller);
    Waits.of(this).detour = new Detour(caller, connect);
    this.kv = new Kv(caller);
    this.lease = new Leases(caller);
    this.cluster = new Cluster(caller);
    this.maintenance = new Maintenance(caller);
    this.auth = new Auth(caller);
    this.#watches = new WatchPool(caller, { requireLeader: false });
    this.#leaderWatches = new WatchPool(caller, { requireLeader: true });
    // In a failover, only the watches that require a leader follow the calls. The others stay until their member fails a health
    // check.
    this.#connection.onExchange = (move) => {
      this.#leaderWatches.follow(move);
      if (move.isPlanned) this.#watches.follow(move);
    };
    const intervalMs = numberOption('syncIntervalMs', options.syncIntervalMs) ?? 0;
    if (intervalMs > 0) {
      const configured = (): readonly string[] => this.#configuredEndpoints;
      startEndpointSync(this.#connection, this.cluster, {
        intervalMs,
        configured,
        hasTls: options.tls !== undefined,
      });
    }
  }

  get endpoints(): readonly string[] {
    return this.#connection.endpoints;
  }

  /** The default deadline of requests. */
  get timeoutMs(): number | undefined {
    return this.#caller.defaultTimeoutMs;
  }

  /** Why there is no connection; undefined while there is one, and before the first attempt has failed. */
  get connectionError(): string | undefined {
    return this.#connection.current === undefined ? this.#connection.lastError : undefined;
  }

  /** Throws EndpointError. */
  setEndpoints(endpoints: readonly string[]): void {
    this.#connection.setEndpoints(endpoints);
    this.#configuredEndpoints = this.#connection.endpoints;
  }

  /** Replaces the endpoints by the client URLs of the cluster's members. */
  async syncEndpoints(): Promise<void> {
    const { members } = await this.cluster.memberList();
    const endpoints = members.filter((member) => !member.isLearner).flatMap((member) => member.clientURLs);
    if (endpoints.length > 0) this.setEndpoints(endpoints);
  }

  /** Logs in now instead of at the first call. Does nothing without a user name. Throws GrpcError. */
  authenticate(settings?: CallSettings): Promise<void> {
    return this.#caller.authenticate(settings);
  }

  /** Why the last attempt to connect failed, if it did. */
  get lastConnectionError(): string | undefined {
    return this.#connection.lastError;
  }

  /**
   * Starts a watch; it survives lost connections and ends by `cancel()` or a response with `canceled` set. The reason is
   * then the watch's `error`.
   */
  watch(request: MessageInit<WatchCreateRequest>, options: WatchOptions): Watch {
    const hub = options.requireLeader === true ? this.#leaderWatches : this.#watches;
    return hub.watch(request, options);
  }

  /** Requests a progress notification. Every watch receives it as a response without events. */
  requestProgress(): void {
    this.#watches.requestProgress();
    this.#leaderWatches.requestProgress();
  }

  /** Aborts when the client is closed. Watches then end without a final response. */
  get closeSignal(): AbortSignal {
    return this.#end.signal;
  }

  /** Ends all of the client's activity at once. Idle consumers then leave their work queues, which takes at most a second. */
  close(): void {
    this.#end.abort();
    this.#watches.close();
    this.#leaderWatches.close();
    this.#closing ??= this.#background.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
    await this.#closing;
  }
}

/** An address passed in the wrong form must not fall back to the default, which may be a different cluster. */
function endpointsOf(options: Partial<ClientOptions>): readonly string[] {
  if (Array.isArray(options.endpoints)) return options.endpoints;
  const hasAddress =
    typeof options !== 'object' ||
    Array.isArray(options) ||
    options.endpoints !== undefined ||
    ['endpoint', 'host', 'hosts', 'port', 'url'].some((name) => name in options);
  if (hasAddress) throw new TypeError("pass the cluster's addresses as { endpoints: ['host:2379'] }");
  return [DEFAULT_ENDPOINT];
}

// The server: opens listeners, checks their connections for timeouts, and shuts down gracefully or immediately.

import { type AddressInfo, createServer as createNetServer, type Server as NetServer } from 'node:net';
import type { SecureContextOptions, Server as TlsServer } from 'node:tls';
import type { Timer } from '@quorate/base';
import { SWEEP_INTERVAL_MS, type WireLimits } from './limits.ts';
import { AcceptedSockets } from './server/accepted-sockets.ts';
import { Connections } from './server/connections.ts';
import {
  type ContextOptions,
  createContext,
  type ReportError,
  type ServerContext,
} from './server/context.ts';
import { NodeHttp } from './server/node-http.ts';
import { ProtocolDetector } from './server/protocol-detector.ts';
import { createTlsListener } from './server/tls-listener.ts';
import type { ListenAddress, Listener, ServerStats, ServerTlsOptions, UpgradeHandler } from './types.ts';

/** The length of the accept queue. It equals Linux's default `somaxconn`, which Go uses too. */
const LISTEN_BACKLOG = 4096;

export interface ServerOptions extends ContextOptions {
  /** HTTP/1.1 Upgrade requests. */
  readonly upgrade?: UpgradeHandler;
  /** Which HTTP/1.1 implementation serves plain requests; `node` leaves all of them to node:http. Default `lean`. */
  readonly http1?: 'lean' | 'node';
  /** Default TLS for all listeners. */
  readonly tls?: ServerTlsOptions;
  /** Called when a connection closes because of a peer error: a protocol error, a flood or a TLS failure. */
  readonly onConnectionError?: (error: Error, remoteAddress: string) => void;
}

export interface WireServer {
  listen(address: ListenAddress): Promise<Listener>;
  /** Stops listening, drains (GOAWAY), and destroys the remaining connections after `timeoutMs`. */
  closeGracefully(timeoutMs: number): Promise<void>;
  destroy(): void;
  stats(): ServerStats;
}

/** A server without listeners; `listen` opens them. @throws RangeError for limits that contradict each other */
export function createServer(options: ServerOptions): WireServer {
  return new Server(options);
}

class Server implements WireServer {
  readonly #tls: ServerTlsOptions | undefined;
  readonly #reportError: ReportError;
  readonly #context: ServerContext;
  readonly #nodeHttp: NodeHttp;
  readonly #sockets: AcceptedSockets;
  readonly #connections: Connections;
  readonly #detector: ProtocolDetector;
  readonly #listeners = new Set<NetServer>();
  #closing = false;
  readonly #sweepIntervalMs: number;
  #sweepTimer: Timer | undefined;
  #onAllClosed: (() => void) | undefined;

  constructor(options: ServerOptions) {
    const context = createContext(options);
    const { limits, clock, http, requestMemory } = context;
    const reportError: ReportError = (error, address) => options.onConnectionError?.(error, address);
    this.#tls = options.tls;
    this.#reportError = reportError;
    this.#context = context;
    this.#sweepIntervalMs = sweepInterval(limits);
    const offer = options.upgrade;
    const upgrade: UpgradeHandler | undefined =
      offer &&
      ((request, socket, head) =>
        !context.probeReserve.refuses(request.socket, '') && offer(request, socket, head));
    const nodeHttp = new NodeHttp({ limits, http, requestMemory, upgrade, reportError });
    this.#nodeHttp = nodeHttp;
    this.#sockets = new AcceptedSockets({
      limits,
      clock,
      probeReserve: context.probeReserve,
      onAccepted: () => {
        context.counters.connectionsAccepted++;
        this.#sweepTimer ??= this.#armSweep();
      },
      onAllClosed: () => this.#onAllClosed?.(),
    });
    this.#connections = new Connections({ context, nodeHttp, lean: options.http1 !== 'node', reportError });
    this.#detector = new ProtocolDetector(this.#sockets, this.#connections);
  }

  listen(address: ListenAddress): Promise<Listener> {
    const tls = address.tls ?? this.#tls ?? false;
    const served = address.serve ?? 'all';
    const detector = this.#detector;
    const secure =
      tls === false
        ? undefined
        : createTlsListener({
            tls,
            served,
            limits: this.#context.limits,
            sockets: this.#sockets,
            reportError: this.#reportError,
            onSecure: (socket) => detector.acceptTls(socket, served),
          });
    const server = createNetServer({ noDelay: true }, (socket) => {
      if (secure === undefined) detector.acceptPlain(socket, served);
      else detector.acceptSecure(socket, served, secure, address.plainToo === true);
    });
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      const where =
        address.path !== undefined
          ? { path: address.path }
          : {
              host: address.host ?? '0.0.0.0',
              port: address.port ?? 0,
              reusePort: address.reusePort === true,
            };
      // Listen exclusively. Otherwise workers of node:cluster would share the port, and clients would reach unrelated stores
      // through it.
      server.listen(
        { ...where, exclusive: true, backlog: LISTEN_BACKLOG, ipv6Only: address.ipv6Only },
        () => {
          server.off('error', reject);
          server.on('error', (error) => this.#reportError(error, ''));
          const listener = describe(server, secure, address);
          if (this.#closing) server.close();
          else this.#listeners.add(server);
          resolve(listener);
        },
      );
    });
  }

  closeGracefully(timeoutMs: number): Promise<void> {
    this.#closeListeners();
    this.#sockets.close();
    const idleTimer = this.#connections.drain();
    return new Promise((resolve) => {
      const timer = this.#context.clock.setTimer(timeoutMs, () => this.destroy());
      this.#onAllClosed = () => {
        timer.cancel();
        idleTimer.cancel();
        this.#sweepTimer?.cancel();
        this.#nodeHttp.close();
        this.#onAllClosed = undefined;
        resolve();
      };
      if (this.#sockets.size === 0) this.#onAllClosed();
    });
  }

  destroy(): void {
    this.#closeListeners();
    this.#sweepTimer?.cancel();
    this.#nodeHttp.close();
    this.#sockets.destroy();
  }

  #closeListeners(): void {
    this.#closing = true;
    for (const listener of this.#listeners) listener.close();
    this.#listeners.clear();
  }

  stats(): ServerStats {
    const { connectionsAccepted, connectionsRefused, callsStarted, grpcBytesReceived, grpcBytesSent } =
      this.#context.counters;
    return {
      connections: this.#sockets.size,
      connectionsAccepted,
      connectionLimit: Math.min(
        this.#context.limits.maxConnections,
        this.#context.limits.maxConnectionsOfAll,
      ),
      probeConnections: this.#context.probeReserve.size,
      connectionsRefused,
      callsStarted,
      grpcBytesReceived,
      grpcBytesSent,
      ...this.#connections.traffic(),
    };
  }

  /** Checks connections for timeouts periodically, while any are open. */
  #armSweep(): Timer {
    return this.#context.clock.setTimer(this.#sweepIntervalMs, () => {
      const nowMs = this.#context.clock.nowMs();
      this.#sockets.sweep(nowMs);
      this.#connections.sweep(nowMs);
      this.#sweepTimer = this.#sockets.size > 0 ? this.#armSweep() : undefined;
    });
  }
}

/** A sweep interval that is short enough to enforce the shortest timeout. */
function sweepInterval(limits: WireLimits): number {
  const shortestMs = Math.min(
    limits.frameTimeoutMs,
    limits.handshakeTimeoutMs,
    limits.keepaliveIntervalMs,
    limits.keepaliveTimeoutMs,
    limits.writeStallTimeoutMs,
    limits.http1HeadersTimeoutMs,
    limits.http1KeepAliveTimeoutMs,
  );
  return Math.max(10, Math.min(SWEEP_INTERVAL_MS, shortestMs / 4));
}

function describe(server: NetServer, secure: TlsServer | undefined, address: ListenAddress): Listener {
  const bound = server.address() as AddressInfo | string | null;
  const onSocket = bound !== null && typeof bound === 'object';
  return {
    host: onSocket ? bound.address : '',
    port: onSocket ? bound.port : 0,
    path: address.path,
    acceptsPlaintext: secure === undefined || address.plainToo === true,
    acceptsTls: secure !== undefined,
    serves: address.serve ?? 'all',
    updateTls: (context: SecureContextOptions) => secure?.setSecureContext(context),
    close: () =>
      new Promise((resolve) => {
        // Only stops listening; open connections go on.
        server.close();
        resolve();
      }),
  };
}

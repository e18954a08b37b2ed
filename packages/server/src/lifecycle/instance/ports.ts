// The peer, metrics and client ports of one instance, or of a process that waits without a member.
import { systemClock } from '@quorate/base';
import {
  createServer,
  type GrpcRouter,
  type HttpHandler,
  type Listener,
  type WireServer,
} from '@quorate/wire';
import { guardMetricsPort, guardPeerPort } from '../../api/ops/http-guard.ts';
import { respond } from '../../api/ops/ops-http.ts';
import type { ServerConfig } from '../../config/index.ts';
import { type LifecycleView, lifecycleLine } from '../../contracts/lifecycle.ts';
import type { Logger } from '../../logging/logger.ts';
import { REPORT_PATH } from '../../peer/http/paths.ts';
import { announceWait } from '../../peer/requests/relayed-wait.ts';
import { refusingClients } from '../tls/peer-certificates.ts';
import type { MemberTls } from '../tls/tls.ts';
import { createClientServer } from './client-server.ts';
import { PEER_CONNECTIONS } from './connection-limits.ts';
import { connectionErrorLog, listenAll } from './listeners.ts';

export interface PortParts {
  readonly config: ServerConfig;
  readonly tls: MemberTls;
  readonly logger: Logger;
  readonly state: LifecycleView;
}

export class Ports {
  /** The servers of the client and metrics ports. */
  readonly clientServers: WireServer[] = [];
  readonly #parts: PortParts;
  #peerServer: WireServer | undefined;

  constructor(parts: PortParts) {
    this.#parts = parts;
  }

  /**
   * Opens the peer and metrics ports, and checks that the client ports are free. Those stay closed until `openToClients`, so
   * that clients try another member. A port that is taken thus ends a start before anything is written or changed.
   * @throws FatalError (rejects)
   */
  async open(peers: HttpHandler, probes: HttpHandler, { hasClientPorts = false } = {}): Promise<void> {
    const { config, tls, logger, state } = this.#parts;
    const onConnectionError = connectionErrorLog(logger, 'peer');
    const members = refusingClients(config, peers, onConnectionError);
    this.#peerServer = createServer({
      http: guardPeerPort((request, response) => {
        if (request.url === REPORT_PATH) announceWait(response, state);
        if (request.url?.split('?', 1)[0] !== '/readyz') return members(request, response);
        // The peer port serves /readyz too, because tools know only a member's client and peer URLs.
        request.resume();
        respond(
          response,
          state.name === 'serving' ? 200 : 503,
          'text/plain; charset=utf-8',
          lifecycleLine(state),
        );
      }),
      clock: systemClock,
      // Peers are trusted, and one of their messages may be as large as the budget for clients' requests.
      limits: { ...PEER_CONNECTIONS, maxBufferedBytes: Number.POSITIVE_INFINITY },
      onConnectionError,
    });
    await listenAll(this.#peerServer, config.listenPeerUrls, tls.peers);
    if (config.listenMetricsUrls.length > 0) {
      const server = this.#clientServer(guardMetricsPort(config, probes));
      await listenAll(server, config.listenMetricsUrls, tls.clients, 'http');
    }
    if (hasClientPorts) return;
    const trial = createServer({ clock: systemClock });
    await this.#listenToClients(trial).finally(() => trial.destroy());
  }

  /** @throws FatalError (rejects) */
  openToClients(http: HttpHandler, grpc: GrpcRouter, memberUrls: () => string[]): Promise<Listener[]> {
    return this.#listenToClients(this.#clientServer(http, grpc, memberUrls));
  }

  /** Waits up to `timeoutMs` for open calls to end. The peer port stays open. */
  async drainClients(timeoutMs: number): Promise<void> {
    await Promise.all(this.clientServers.map((server) => server.closeGracefully(timeoutMs)));
  }

  close(): void {
    this.#peerServer?.destroy();
    for (const server of this.clientServers) server.destroy();
  }

  #clientServer(http: HttpHandler, grpc?: GrpcRouter, memberUrls?: () => string[]): WireServer {
    const { config, logger } = this.#parts;
    const server = createClientServer(config, http, grpc, logger, memberUrls);
    this.clientServers.push(server);
    return server;
  }

  async #listenToClients(server: WireServer): Promise<Listener[]> {
    const { config, tls } = this.#parts;
    const hasHttpPort = config.listenClientHttpUrls.length > 0;
    return [
      ...(await listenAll(server, config.listenClientUrls, tls.clients, hasHttpPort ? 'grpc' : 'all')),
      ...(await listenAll(server, config.listenClientHttpUrls, tls.clients, 'http')),
    ];
  }
}

// The real network of --self-heal: DNS, the peers' ports, and this member's own ports while it waits.
import { type DiskLock, hex64, nodeDisk, systemClock } from '@quorate/base';
import { createServer, type HttpHandler } from '@quorate/wire';
import { JoinClient } from '../bootstrap/join-client.ts';
import { readSeeds } from '../bootstrap/seeds.ts';
import type { ServerConfig } from '../config/index.ts';
import type { JoinCredentials } from '../config/join-settings.ts';
import type { ClusterMember } from '../contracts/cluster-member.ts';
import type { RosterChange } from '../contracts/healing.ts';
import { dataPaths, lockDataDir } from '../datadir/data-dir.ts';
import { type RunningPeer, sharesUrl } from '../heal/decide.ts';
import type { HealNetwork, Reception } from '../heal/parts.ts';
import type { Logger } from '../log/logger.ts';
import { createMetrics } from '../ops/metrics.ts';
import { StartPages } from '../ops/start-pages.ts';
import { PeerHttpClient } from '../peer/http/client.ts';
import { HEAL_PATH, headerText, parseId, senderOf } from '../peer/http/headers.ts';
import { fail } from '../peer/http/respond.ts';
import { askStanding, requestChange, respondWithStanding } from '../peer/requests/healing.ts';
import type { MemberTls } from '../tls/tls.ts';
import { createClientServer } from './client-server.ts';
import { PEER_CONNECTIONS } from './connection-limits.ts';
import { connectionErrorLog, listenAll } from './listeners.ts';

export class RealHealNetwork implements HealNetwork {
  readonly #config: ServerConfig;
  readonly #credentials: JoinCredentials;
  readonly #tls: MemberTls;
  readonly #logger: Logger;
  readonly #client: PeerHttpClient;
  #changes = 0;

  constructor(config: ServerConfig, credentials: JoinCredentials, tls: MemberTls, logger: Logger) {
    this.#config = config;
    this.#credentials = credentials;
    this.#tls = tls;
    this.#logger = logger;
    this.#client = new PeerHttpClient(tls.toPeers, config.peerRoutes, config.memberLocalAddress);
  }

  seeds() {
    return readSeeds(this.#config);
  }

  ask(peerURLs: readonly string[]) {
    return askStanding(this.#client, peerURLs);
  }

  change(via: RunningPeer, change: RosterChange): Promise<readonly ClusterMember[]> {
    const { urls, standing } = via;
    if (!standing.acceptsChanges) return this.#changeAsClient(via, change);
    return requestChange(this.#client, urls[this.#changes++ % urls.length]!, standing.clusterId, change);
  }

  async #changeAsClient(
    { urls, standing }: RunningPeer,
    change: RosterChange,
  ): Promise<readonly ClusterMember[]> {
    const { members, clusterId } = standing;
    const responder = members.filter(({ peerURLs }) => sharesUrl(peerURLs, urls));
    // The URLs come from a peer that may not be authenticated, so with a CA the password goes only to verified servers.
    const needsTls = this.#credentials.caFile !== '' && this.#credentials.user !== '';
    const endpoints = (responder.length > 0 ? responder : members)
      .flatMap(({ clientURLs }) => clientURLs)
      .filter((url) => !needsTls || /^\w+s:/.test(url));
    if (endpoints.length === 0)
      throw new Error(`${urls} advertises no client URL${needsTls ? ' with TLS' : ''}`);
    const client = new JoinClient({ ...this.#credentials, endpoints });
    // An advertised URL such as localhost:2379 may lead to another cluster from here.
    const reached = (await client.list()).clusterId;
    if (reached !== clusterId) throw new Error(`${endpoints} belongs to another cluster, ${hex64(reached)}`);
    if (change.kind === 'addLearner') {
      const added = await client.addLearner(change.peerURLs);
      return added.members.map(({ ID, ...member }) => ({ ...member, id: ID }));
    }
    await (change.kind === 'remove' ? client.remove(change.id) : client.promote(change.id, []));
    return members;
  }

  async listen(reception: Reception): Promise<() => void> {
    const [config, tls] = [this.#config, this.#tls];
    const peers = createServer({
      http: waitingHandler(reception),
      clock: systemClock,
      limits: PEER_CONNECTIONS,
      onConnectionError: connectionErrorLog(this.#logger, 'peer'),
    });
    const pages = new StartPages(createMetrics(tls.expiries), 'self-heal');
    const metrics = createClientServer(
      config,
      pages.handler,
      undefined,
      connectionErrorLog(this.#logger, 'client'),
    );
    const clients = createServer({ clock: systemClock });
    let lock: DiskLock | undefined;
    const close = (): void => {
      peers.destroy();
      metrics.destroy();
      lock?.release();
    };
    try {
      // A client port that is taken must stop this member before it changes the membership.
      await listenAll(
        clients,
        [...config.listenClientUrls, ...config.listenClientHttpUrls],
        tls.clients,
      ).finally(() => clients.destroy());
      await listenAll(peers, config.listenPeerUrls, tls.peers);
      await listenAll(metrics, config.listenMetricsUrls, tls.clients, 'http');
      lock = lockDataDir(nodeDisk, dataPaths(config.dataDir, config.walDir));
      return close;
    } catch (error) {
      close();
      throw error;
    }
  }

  disconnect(): void {
    this.#client.close();
  }
}

function waitingHandler(reception: Reception): HttpHandler {
  return (request, response) => {
    request.resume();
    if (request.method === 'GET' && request.url === HEAL_PATH)
      return respondWithStanding(response, reception.standing());
    const clusterId = parseId(headerText(request.headers, 'x-etcd-cluster-id'));
    const sender = senderOf(request.headers);
    if (clusterId !== undefined && sender !== undefined) reception.dialled(clusterId, sender.peerURLs);
    fail(response, 503, 'the member is starting');
  };
}

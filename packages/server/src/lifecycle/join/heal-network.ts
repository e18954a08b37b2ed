// The real network of a member that looks for its place: DNS, the peers' ports, and this member's own ports while it waits.
import { assert, FatalError, hex64, parseHex64, systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { Wal } from '@quorate/storage';
import type { HttpHandler } from '@quorate/wire';
import type { Metrics } from '../../api/ops/metrics.ts';
import { StartPages } from '../../api/ops/start-pages.ts';
import { peerRoutesOf } from '../../config/pinned-paths.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { RosterChange } from '../../contracts/healing.ts';
import type { DiscoveredCluster } from '../../contracts/startup.ts';
import { dataPaths, lockDataDir } from '../../datadir/data-dir.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { createDiscovery } from '../../peer/discovery/discover.ts';
import { PeerHttpClient } from '../../peer/http/client.ts';
import { headerText, senderOf } from '../../peer/http/headers.ts';
import { HEAL_PATH } from '../../peer/http/paths.ts';
import { fail } from '../../peer/http/respond.ts';
import { askStanding, requestChange, respondWithStanding } from '../../peer/requests/healing.ts';
import { parseMemberUrls } from '../../state/membership/urls.ts';
import { sameAddresses } from '../bootstrap/resolve.ts';
import type { RunningPeer } from '../decision/observation.ts';
import { type PortParts, Ports } from '../instance/ports.ts';
import type { HealNetwork, Reception, Seeds } from '../parts.ts';
import { NotYet } from './engine.ts';
import { JoinClient } from './join-client.ts';
import { readSeeds } from './seeds.ts';

export class RealHealNetwork implements HealNetwork {
  readonly #parts: PortParts & { readonly metrics: Metrics };
  readonly #client: PeerHttpClient;
  /** For the client URLs of --join. */
  readonly #joinClient: JoinClient | undefined;
  #discovered: DiscoveredCluster | undefined;
  #changes = 0;
  readonly sameAddresses = sameAddresses;

  constructor(parts: PortParts & { readonly metrics: Metrics }) {
    const { config, tls } = parts;
    this.#parts = parts;
    this.#client = new PeerHttpClient(tls.toPeers, peerRoutesOf(config), config.memberLocalAddress);
    this.#joinClient = config.join && new JoinClient(config.join);
  }

  async seeds(options?: Parameters<HealNetwork['seeds']>[0]): Promise<Seeds> {
    const { config, logger } = this.#parts;
    if (!options?.isEmpty) return readSeeds(config);
    if (this.#joinClient !== undefined) return joinSeeds(this.#joinClient, config.initialAdvertisePeerUrls);
    const discover = createDiscovery(config, {
      clock: systemClock,
      logger: logger.named('server/discovery'),
      signal: options.signal,
      isBeingFounded: (cluster) => this.#isBeingFounded(cluster),
    });
    this.#discovered ??= await discover?.(
      Wal.exists(nodeDisk, dataPaths(config.dataDir, config.walDir).walDir),
    );
    const wasAdded = config.initialClusterState === 'existing' && config.selfHeal === undefined;
    return readSeeds({ ...config, ...this.#discovered, wasAdded });
  }

  async #isBeingFounded(cluster: DiscoveredCluster): Promise<boolean> {
    const { others, plan } = await readSeeds({ ...this.#parts.config, ...cluster });
    if (typeof plan === 'string') return false;
    const standings = await Promise.all(others.map((urls) => this.ask(urls)));
    return standings.some((standing) => standing.kind === 'waiting' && standing.founds === plan.clusterId);
  }

  ask(peerURLs: readonly string[], timeoutMs?: number) {
    return askStanding(this.#client, peerURLs, timeoutMs);
  }

  change(via: RunningPeer, change: RosterChange): Promise<readonly ClusterMember[]> {
    const { urls, standing } = via;
    if (this.#joinClient !== undefined)
      return this.#joinClient.change(change).catch((cause: Error) => {
        throw cause instanceof NotYet ? cause : new FatalError(cause.message, { cause });
      });
    if (!standing.acceptsChanges) return this.#changeAsClient(via, change);
    return requestChange(this.#client, urls[this.#changes++ % urls.length]!, standing.clusterId, change);
  }

  async #changeAsClient(
    { urls, standing }: RunningPeer,
    change: RosterChange,
  ): Promise<readonly ClusterMember[]> {
    const credentials = this.#parts.config.selfHeal?.credentials;
    assert(credentials !== undefined, 'only --self-heal and --join change the membership');
    const { members, clusterId } = standing;
    const responder = members.filter(({ peerURLs }) => sharesUrl(peerURLs, urls));
    // The URLs come from a peer that may not be authenticated, so with a CA the password goes only to verified servers.
    const needsTls = credentials.caFile !== '' && credentials.user !== '';
    const endpoints = (responder.length > 0 ? responder : members)
      .flatMap(({ clientURLs }) => clientURLs)
      .filter((url) => !needsTls || /^\w+s:/.test(url));
    if (endpoints.length === 0)
      throw new Error(`${urls} advertises no client URL${needsTls ? ' with TLS' : ''}`);
    const client = new JoinClient({ ...credentials, endpoints });
    // An advertised URL such as localhost:2379 may lead to another cluster from here.
    const reached = (await client.list()).clusterId;
    if (reached !== clusterId) throw new Error(`${endpoints} belongs to another cluster, ${hex64(reached)}`);
    return client.change(change);
  }

  async listen(reception: Reception): Promise<() => void> {
    const { config, metrics } = this.#parts;
    const ports = new Ports(this.#parts);
    try {
      await ports.open(
        waitingHandler(reception),
        new StartPages(metrics, config.selfHeal ? 'self-heal' : 'join').handler,
      );
      const lock = lockDataDir(nodeDisk, dataPaths(config.dataDir, config.walDir));
      return () => {
        ports.close();
        lock.release();
      };
    } catch (error) {
      ports.close();
      throw error;
    }
  }

  disconnect(): void {
    this.#client.close();
  }
}

async function joinSeeds(client: JoinClient, advertised: readonly string[]): Promise<Seeds> {
  const ownUrls = parseMemberUrls(advertised);
  const roster = await client
    .list()
    .catch((error: Error) => ({ problem: error.message, isPermanent: !(error instanceof NotYet) }));
  const listed = 'members' in roster ? roster.members.map(({ peerURLs }) => peerURLs) : [];
  const others = listed.filter((urls) => !sharesUrl(urls, ownUrls));
  return { ownUrls, others, plan: 'this member joins a cluster', roster };
}

function waitingHandler(reception: Reception): HttpHandler {
  return (request, response) => {
    request.resume();
    if (request.method === 'GET' && request.url === HEAL_PATH)
      return respondWithStanding(response, reception.standing());
    const clusterId = parseHex64(headerText(request.headers, 'x-etcd-cluster-id'));
    const sender = senderOf(request.headers);
    if (clusterId !== undefined && sender !== undefined) reception.dialled(clusterId, sender.peerURLs);
    fail(response, 503, 'the member is starting');
  };
}

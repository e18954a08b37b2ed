// The real network of a member that looks for its place: DNS, the peers' ports, and this member's own ports while it waits.
import { assert, hex64, parseHex64 } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import type { HttpHandler } from '@quorate/wire';
import type { Metrics } from '../../api/ops/metrics.ts';
import { StartPages } from '../../api/ops/start-pages.ts';
import type { JoinCredentials } from '../../config/join-settings.ts';
import { peerRoutesOf } from '../../config/pinned-paths.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { RosterChange } from '../../contracts/healing.ts';
import { dataPaths, lockDataDir } from '../../datadir/data-dir.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { PeerHttpClient } from '../../peer/http/client.ts';
import { headerText, senderOf } from '../../peer/http/headers.ts';
import { HEAL_PATH } from '../../peer/http/paths.ts';
import { fail } from '../../peer/http/respond.ts';
import { askStanding, requestChange, respondWithStanding } from '../../peer/requests/healing.ts';
import { type PortParts, Ports } from '../instance/ports.ts';
import type { HealNetwork, Reception } from '../parts.ts';
import { JoinClient } from './join-client.ts';
import type { RunningPeer } from './observation.ts';
import { readSeeds } from './seeds.ts';

export class RealHealNetwork implements HealNetwork {
  readonly #parts: PortParts & { readonly metrics: Metrics };
  /** Only --self-heal has them, and changes the membership. */
  readonly #credentials: JoinCredentials | undefined;
  readonly #client: PeerHttpClient;
  #changes = 0;

  constructor(parts: PortParts & { readonly metrics: Metrics }, credentials: JoinCredentials | undefined) {
    const { config, tls } = parts;
    this.#parts = parts;
    this.#credentials = credentials;
    this.#client = new PeerHttpClient(tls.toPeers, peerRoutesOf(config), config.memberLocalAddress);
  }

  seeds() {
    return readSeeds(this.#parts.config);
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
    assert(this.#credentials !== undefined, 'only --self-heal changes the membership');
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

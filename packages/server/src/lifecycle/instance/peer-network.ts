// The peer side of a server: its port, which is open before there is a member, and the connections to the others.

import { randomUUID } from 'node:crypto';
import { API_LEVEL, type Clock, systemRandom } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import type { Message } from '@quorate/raft';
import type { ClientTlsOptions } from '@quorate/tls';
import type { HttpHandler } from '@quorate/wire';
import type { PeerView } from '../../api/ops/metrics/network-metrics.ts';
import type { ServerConfig } from '../../config/index.ts';
import { peerRoutesOf } from '../../config/pinned-paths.ts';
import type { Standing, SurvivorPosition } from '../../contracts/healing.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { stoppedReport } from '../../contracts/peer-report.ts';
import type { PeerReceiver, TransportCluster } from '../../contracts/transport.ts';
import { dataPaths } from '../../datadir/data-dir.ts';
import { readHistory } from '../../datadir/record.ts';
import type { Logger } from '../../logging/logger.ts';
import { PeerHttpClient } from '../../peer/http/client.ts';
import type { Identity } from '../../peer/http/headers.ts';
import { HEAL_PATH } from '../../peer/http/paths.ts';
import { PeerPort } from '../../peer/peer-port.ts';
import { type AskHash, createHashAsker } from '../../peer/requests/hash.ts';
import { askStanding, respondWithStanding } from '../../peer/requests/healing.ts';
import type { HealingService } from '../../peer/requests/healing-service.ts';
import {
  dropStaged,
  IntakeThread,
  SnapshotProvider,
  type StagedIndex,
  StoreIntake,
  stageSnapshot,
} from '../../peer/snapshot-files/index.ts';
import type { SinkEvents, StoreSink } from '../../peer/snapshot-transfer/body.ts';
import { confirmsDownload, DownloadTickets } from '../../peer/snapshot-transfer/confirmation.ts';
import { SnapshotServer } from '../../peer/snapshot-transfer/download.ts';
import { fetchSnapshot } from '../../peer/snapshot-transfer/fetch.ts';
import type { SnapshotReceiveCounters } from '../../peer/snapshot-transfer/receive-counters.ts';
import { SnapshotReceiver, type StagedPages } from '../../peer/snapshot-transfer/receiver.ts';
import { SnapshotSender } from '../../peer/snapshot-transfer/sender.ts';
import { EtcdTransport } from '../../peer/transport.ts';
import { compareVersions, parseVersion, SERVER_VERSION } from '../../state/membership/version.ts';
import type { PeerLinks } from '../explain-wait.ts';
import { MAX_LEARNED_PEERS } from '../limits.ts';
import { survivorPosition } from '../recover/survivor-position.ts';
import { admitsOnlyMembers } from '../tls/peer-certificates.ts';

/**
 * The version that is announced to peers, from which the cluster version is derived. A limit on the cluster version also caps the
 * announced version, because another member may be the one that decides.
 */
export function announcedVersion(limit: string): string {
  const version = limit === '' ? undefined : parseVersion(limit);
  if (version === undefined || compareVersions(version, SERVER_VERSION) >= 0) return API_LEVEL;
  return `${version.major}.${version.minor}.0`;
}

export class PeerNetwork {
  /** The peer URLs of the senders that were rejected for their history. */
  readonly rejectedUrls = new Set<string>();
  readonly #config: ServerConfig;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #client: PeerHttpClient;
  readonly #port = new PeerPort();
  readonly #tickets = new DownloadTickets();
  #transport: EtcdTransport | undefined;
  #isOpen = false;
  #restoreToken: string | undefined;
  #remotes: TransportCluster['remotes'] = [];
  #snapshotServer: SnapshotServer | undefined;
  #receiver: PeerReceiver | undefined;
  #stagedIndex: StagedIndex | undefined;
  /** The thread that is waiting to receive a store. */
  #thread: IntakeThread | undefined;

  constructor(config: ServerConfig, tls: ClientTlsOptions | undefined, clock: Clock, logger: Logger) {
    this.#config = config;
    this.#clock = clock;
    this.#logger = logger.named('peer/transport');
    this.#client = new PeerHttpClient(tls, peerRoutesOf(config), config.memberLocalAddress);
  }

  readonly handler: HttpHandler = (request, response) => {
    if (this.#tickets.serve(request, response)) return;
    const isAsked = !this.#isOpen && request.url === HEAL_PATH;
    const recovery = isAsked ? this.#recovery() : undefined;
    const token = recovery?.historyId ?? this.#restoreToken;
    if (!isAsked || token === undefined) return this.#port.handler(request, response);
    request.resume();
    respondWithStanding(response, {
      kind: 'waiting',
      token,
      founds: undefined,
      ...(recovery ? { recovery } : { isRestored: true }),
    });
  };

  /** See `StartParts.announce`. */
  announceRestore(): string {
    this.#restoreToken = randomUUID();
    return this.#restoreToken;
  }

  askStanding(peerURLs: readonly string[], timeoutMs?: number): Promise<Standing> {
    return askStanding(this.#client, peerURLs, timeoutMs);
  }

  #recovery(): SurvivorPosition | undefined {
    try {
      return survivorPosition(nodeDisk, dataPaths(this.#config.dataDir, this.#config.walDir));
    } catch {
      // The start reports an unreadable data directory.
      return undefined;
    }
  }

  /** Creates the transport of the member that is being created. */
  createTransport(receiver: PeerReceiver, cluster: TransportCluster): EtcdTransport {
    const identity: Identity = {
      id: cluster.memberId,
      clusterId: cluster.clusterId,
      serverVersion: announcedVersion(this.#config.clusterVersionLimit),
      peerURLs: this.#config.initialAdvertisePeerUrls,
      report: (asker) => receiver.report(asker),
      admit: (sender) => receiver.admit(sender),
    };
    const shared = { identity, client: this.#client, receiver, clock: this.#clock, logger: this.#logger };
    const openState = (takesPages: boolean | Promise<boolean>) => {
      const { backend, v2 } = receiver.appliedState();
      const applied = () => receiver.appliedState();
      return new SnapshotProvider({ backend, v2, clock: this.#clock, applied }).open(takesPages);
    };
    this.#snapshotServer = new SnapshotServer({
      logger: this.#logger,
      openState,
      confirms: (urls, ticket) => confirmsDownload(this.#client, urls, ticket),
    });
    const transport = new EtcdTransport({
      ...shared,
      snapshots: new SnapshotSender({ ...shared, openState }),
      timeouts: { readMs: this.#config.raftReadTimeoutMs, writeMs: this.#config.raftWriteTimeoutMs },
    });
    this.#transport = transport;
    this.#remotes = cluster.remotes;
    this.#receiver = receiver;
    return transport;
  }

  /** Starts serving peers, now that the member exists. */
  open(member: MemberApi & HealingService['member'], counters: SnapshotReceiveCounters): void {
    if (this.#transport === undefined) return;
    // The peers cannot be added earlier, because a dial carries the member's report.
    for (const { id, peerURLs } of this.#remotes) {
      if (!this.#transport.peers.has(id)) this.#transport.addPeer(id, peerURLs);
    }
    const paths = dataPaths(this.#config.dataDir, this.#config.walDir);
    this.#isOpen = true;
    this.#port.open({
      member,
      healing: {
        member,
        acceptsChanges: admitsOnlyMembers(this.#config),
        foundedWith: this.#config.origin?.foundedWith ?? [],
        recovery: this.#recovery(),
        processToken: randomUUID(),
        maxLearners: this.#config.maxLearners,
      },
      transport: this.#transport,
      snapshots: new SnapshotReceiver({
        directory: paths.snapDir,
        logger: this.#logger,
        counters,
        isOpen: () => this.#receiver?.takesSnapshots() === true,
        stage: async (path, { snapshot }) => {
          const { index, term } = snapshot?.metadata ?? { index: 0, term: 0 };
          this.#stagedIndex = undefined;
          await stageSnapshot(path, paths.backendDir, { atLeast: { index, term } });
        },
        openPages: (events) => this.#openPages(paths.backendDir, events),
        unstage: () => {
          this.#stagedIndex = undefined;
          return dropStaged(paths.backendDir);
        },
      }),
      snapshotServer: this.#snapshotServer,
      onRejected: (urls) => {
        for (const url of urls) if (this.rejectedUrls.size < MAX_LEARNED_PEERS) this.rejectedUrls.add(url);
      },
      clock: this.#clock,
      logger: this.#logger,
    });
  }

  /** The index of the staged store, if it was built while that store was being received. */
  get stagedIndex(): StagedIndex | undefined {
    return this.#stagedIndex;
  }

  /** Starts the thread that receives a store ahead of time, because a store will probably arrive. */
  expectStore(): void {
    this.#thread = new IntakeThread();
  }

  /** Stops that thread, because no store has arrived or it has been received already. */
  expectNoStore(): void {
    this.#thread?.end();
    this.#thread = undefined;
  }

  #openPages(storeDirectory: string, events: SinkEvents): StoreSink<StagedPages> {
    const thread = this.#thread?.isThere === true ? this.#thread : undefined;
    this.#thread = undefined;
    const intake = new StoreIntake(storeDirectory, systemRandom, events, thread);
    return {
      write: (chunk) => intake.write(chunk),
      abandon: () => intake.abandon(),
      finish: async (message) => {
        const taken = await intake.finish(message);
        return {
          place: async () => {
            this.#stagedIndex = undefined;
            await taken.place();
            // Copy the fields: the next `Member` keeps this object, and the methods of `taken` would retain the current `Member`.
            this.#stagedIndex = { position: taken.position, index: taken.index };
          },
          drop: () => taken.drop(),
        };
      },
    };
  }

  get links(): PeerLinks {
    return { remotes: this.#remotes, isConnected: (id) => this.#transport?.activeSinceMs(id) !== undefined };
  }

  /** For metrics. */
  peers(): PeerView[] {
    const peers = this.#transport?.peers.values() ?? [];
    return [...peers].map((peer) => ({
      id: peer.id,
      isActive: peer.status.activeSinceMs !== undefined,
      counters: peer.counters,
      wait: peer.wait,
    }));
  }

  /** Asks other members for the hashes of their data. */
  get askHash(): AskHash {
    return createHashAsker(this.#client);
  }

  /** Gets the whole state of the member at `url`; see `fetchSnapshot`. */
  fetchSnapshot(memberId: bigint, clusterId: bigint, url: string, path: string): Promise<Message> {
    const stored = readHistory(nodeDisk, dataPaths(this.#config.dataDir, this.#config.walDir).memberDir);
    const history = stored?.memberId === memberId ? stored.history : undefined;
    const identity: Identity = {
      id: memberId,
      clusterId,
      serverVersion: announcedVersion(this.#config.clusterVersionLimit),
      peerURLs: this.#config.initialAdvertisePeerUrls,
      report: () => stoppedReport(memberId, clusterId, history),
    };
    return this.#tickets.during((ticket) => fetchSnapshot(this.#client, identity, { url, ticket }, path));
  }

  /** Call after a failed start. */
  close(): void {
    this.expectNoStore();
    this.#client.close();
  }
}

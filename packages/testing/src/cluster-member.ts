/** One member of a test cluster. Clients and each of its peers reach it through links of their own. */

import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { majorityOf } from '@quorate/admin/voters';
import { EtcdClient } from '@quorate/client';
import type { RunningMember } from '@quorate/server';
import { type ServerConfig, startAdjustedMember } from '@quorate/server/internal';
import { Link } from './link.ts';
import { withoutStoreSync } from './store-sync.ts';
import { startOptions, type TestOptions } from './test-member.ts';
import type { WitnessLink } from './witness-link.ts';

/** How long a start, or the wait for a leader, may take. */
export const QUORUM_TIMEOUT_MS = 30_000;
export const LEADER_POLL_MS = 10;
/** Time for a leader to notice closed peer connections. Otherwise it spends seconds on a futile leadership transfer. */
const DISCONNECT_NOTICE_MS = 50;

export interface TestClusterMember {
  readonly name: string;
  /** The member's client URLs, which stay the same after a restart. */
  readonly endpoints: readonly string[];
  /** A client of this member alone. */
  readonly client: EtcdClient;
  /** Stops the member and keeps its data. */
  stop(): Promise<void>;
  /** Cuts all its connections at once, with no leadership transfer, and stops it. Its data stays. */
  crash(): Promise<void>;
  /** Holds back all its traffic while connections stay open, so that clients and peers see a frozen process. */
  pause(): void;
  /** Ends a pause, as stopping or restarting the member does. */
  resume(): void;
  /**
   * Stops the member if it is running, and starts it again. Resolves once it serves clients, which takes a quorum. If it
   * completes a pair with a witness, it also waits until the pair would survive a failure.
   */
  restart(): Promise<void>;
}

export class ClusterMember implements TestClusterMember {
  readonly name: string;
  readonly client = new EtcdClient({ endpoints: [] });
  readonly #dataDir: string;
  readonly #options: TestOptions;
  readonly #clientLink = new Link();
  /** The links to this member, keyed by the member that dials. This member's link to itself is its advertised peer URL. */
  readonly #peerLinks = new Map<ClusterMember, Link>();
  readonly #witness: WitnessLink | undefined;
  #running: RunningMember | undefined;
  #starting = new AbortController();
  /** Starts and stops run one at a time. */
  #lastOperation: Promise<unknown> = Promise.resolve();
  #isDisposed = false;
  #fault: 'crashed' | 'paused' | undefined;
  #isolatedFrom: ReadonlySet<ClusterMember> = new Set();
  #isCutOffFromWitness = false;

  constructor(name: string, directory: string, options: TestOptions, witness: WitnessLink | undefined) {
    this.name = name;
    this.#dataDir = join(directory, name);
    this.#options = options;
    this.#witness = witness;
  }

  get endpoints(): readonly string[] {
    return [this.#clientLink.url];
  }

  get isLeader(): boolean {
    return this.#fault === undefined && this.#running?.isLeader === true;
  }

  /** Whether this member has a quorum as it is connected now. With a witness, one member of two can be a quorum. */
  get hasQuorum(): boolean {
    const state = this.#running?.pairState;
    if (state === undefined)
      return majorityOf([...this.#peerLinks.keys()]).canServeWithout((member) =>
        this.#isolatedFrom.has(member),
      );
    return !this.#awaitsProtection && (state === 'alone' || this.#reachesAll);
  }

  get #reachesAll(): boolean {
    const isUp = (member: ClusterMember): boolean =>
      member.#running !== undefined && member.#fault === undefined;
    return this.#isolatedFrom.size === 0 && [...this.#peerLinks.keys()].every(isUp);
  }

  /** Whether a pair has both members and its witness, but would not survive a failure yet. */
  get #awaitsProtection(): boolean {
    if (this.#witness?.isOpen !== true || !this.#reachesAll) return false;
    const states = [...this.#peerLinks.keys()].map((member) => member.#running?.pairState);
    return states.some((state) => state !== undefined) && states.some((state) => state !== 'protected');
  }

  async openLinks(members: readonly ClusterMember[]): Promise<void> {
    for (const member of members) this.#peerLinks.set(member, new Link());
    for (const link of this.#links) await link.listen();
    this.client.setEndpoints(this.endpoints);
    this.#updateLinks();
  }

  linkFrom(peer: ClusterMember): Link {
    return this.#peerLinks.get(peer) as Link;
  }

  /** Blocks the connections that these peers open to this member, and unblocks the others. */
  isolateFrom(peers: readonly ClusterMember[], { witness }: { readonly witness: boolean }): void {
    this.#isolatedFrom = new Set(peers);
    this.#isCutOffFromWitness = witness;
    this.#updateLinks();
  }

  crash(): Promise<void> {
    this.#setFault('crashed');
    return this.stop();
  }

  pause(): void {
    if (this.#fault === undefined) this.#setFault('paused');
  }

  resume(): void {
    if (this.#fault === 'paused') this.#setFault(undefined);
  }

  stop(): Promise<void> {
    this.resume();
    this.#starting.abort(new Error(`member ${this.name} was stopped while it was starting`));
    this.#starting = new AbortController();
    return this.#enqueue(() => this.#stop());
  }

  restart(): Promise<void> {
    if (this.#isDisposed)
      return Promise.reject(new Error(`cannot restart member ${this.name}: the cluster is stopped`));
    if (this.#starting.signal.aborted) this.#starting = new AbortController();
    const starting = this.#starting;
    this.resume();
    return this.#enqueue(() => this.#stop().then(() => this.#start(starting)));
  }

  async dispose(): Promise<void> {
    this.#isDisposed = true;
    this.client.close();
    await Promise.all(this.#links.map((link) => link.close()));
    await this.stop();
  }

  get #links(): Link[] {
    return [this.#clientLink, ...this.#peerLinks.values()];
  }

  get #peerUrl(): string {
    return this.linkFrom(this).url;
  }

  #setFault(fault: 'crashed' | 'paused' | undefined): void {
    this.#fault = fault;
    for (const member of this.#peerLinks.keys()) member.#updateLinks();
  }

  #updateLinks(): void {
    if (this.#isDisposed) return;
    // A crashed or paused member still runs. It would take the witness's record, and so keep its peer from going on.
    if (this.#witness !== undefined)
      this.#witness.isOpen = this.#fault === undefined && !this.#isCutOffFromWitness;
    for (const [peer, link] of [[this, this.#clientLink] as const, ...this.#peerLinks]) {
      const faults = [this.#fault, peer.#fault];
      if (faults.includes('crashed') || this.#isolatedFrom.has(peer)) link.block();
      else link.unblock();
      if (faults.includes('paused')) link.pause();
      else link.resume();
    }
  }

  #enqueue(operation: () => Promise<void>): Promise<void> {
    const result = this.#lastOperation.then(operation, operation);
    this.#lastOperation = result;
    return result;
  }

  async #stop(): Promise<void> {
    if (this.#running?.isLeader === true) await delay(DISCONNECT_NOTICE_MS);
    await this.#running?.stop();
    this.#running = undefined;
    for (const link of this.#links) link.targetPort = undefined;
    if (this.#fault === 'crashed') this.#setFault(undefined);
  }

  async #start(starting: AbortController): Promise<void> {
    const members = [...this.#peerLinks.keys()];
    const routes = new Map(members.map((peer) => [peer.#peerUrl, peer.linkFrom(this).url]));
    const connectLinks = (config: ServerConfig): ServerConfig => {
      this.#clientLink.targetPort = config.listenClientUrls[0]?.port;
      for (const link of this.#peerLinks.values()) link.targetPort = config.listenPeerUrls[0]?.port;
      return { ...withoutStoreSync(config, this.#dataDir), peerRoutes: routes };
    };
    const options = startOptions(this.#dataDir, this.#options);
    const timer = setTimeout(() => {
      const message =
        this.#running === undefined
          ? `member ${this.name} found no quorum in ${QUORUM_TIMEOUT_MS} ms; heal the partition or restart a majority together`
          : `the pair would still not survive a failure after ${QUORUM_TIMEOUT_MS} ms; a "logger" shows why`;
      starting.abort(new Error(message));
    }, QUORUM_TIMEOUT_MS);
    try {
      this.#running = await startAdjustedMember(
        {
          ...options,
          name: this.name,
          initialCluster: Object.fromEntries(members.map((member) => [member.name, member.#peerUrl])),
          witnessUrl: this.#witness && pathToFileURL(this.#witness.path).href,
          flags: {
            ...options.flags,
            'advertise-client-urls': this.endpoints,
            'initial-advertise-peer-urls': this.#peerUrl,
          },
          signal: starting.signal,
        },
        connectLinks,
      );
      while (this.#awaitsProtection) {
        starting.signal.throwIfAborted();
        await delay(LEADER_POLL_MS);
      }
    } finally {
      clearTimeout(timer);
    }
  }
}

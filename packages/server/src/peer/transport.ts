// Connections to all other members, in etcd's peer protocol.
import { type Clock, hex64, Throttle, type Timer } from '@quorate/base';
import { type Message, MessageType } from '@quorate/raft';
import type { Logger } from '../contracts/logger.ts';
import type { Forwarder } from '../contracts/member-api.ts';
import type { PeerReport } from '../contracts/peer-report.ts';
import type { PeerReceiver, PeerSoftware, PeerTransport, SendTime } from '../contracts/transport.ts';
import { removedFromCluster } from '../state/membership/removed.ts';
import type { PeerHttpClient } from './http/client.ts';
import { type Headers, type Identity, requestHeaders } from './http/headers.ts';
import { REPORT_PATH, type StreamKind } from './http/paths.ts';
import { UrlPicker } from './http/url-picker.ts';
import { MAX_REMOTES, REPORT_INTERVAL_MS, SWEEP_MS } from './limits.ts';
import { Peer, type PeerHooks, type StreamTimeouts } from './peer.ts';
import { Pipeline } from './raft/pipeline.ts';
import type { Outgoing } from './raft/stream-writer.ts';
import { leaseTimeToLive, promoteMember, renewLease, renewLeases } from './requests/leader-requests.ts';
import { waitIn } from './requests/relayed-wait.ts';
import { RenewalBatcher } from './requests/renewal-batch.ts';
import { reportIn } from './requests/report.ts';
import type { SnapshotSender } from './snapshot-transfer/sender.ts';

/** A member outside the local membership: it sent a request, or belongs to the cluster being joined. */
interface Remote {
  readonly picker: UrlPicker;
  readonly pipeline: Pipeline;
  /** The headers of its last request. A joining member needs the leader's release before it has connected to the leader. */
  headers?: Headers;
}

import { withCanonicalEntries } from './raft/canonical-append.ts';

export interface TransportOptions {
  readonly identity: Identity;
  readonly receiver: PeerReceiver;
  readonly client: PeerHttpClient;
  readonly clock: Clock;
  readonly logger: Logger;
  /** If undefined, sending a snapshot fails and Raft retries. */
  readonly snapshots: SnapshotSender | undefined;
  readonly timeouts?: StreamTimeouts;
}

export class EtcdTransport implements PeerTransport {
  readonly identity: Identity;
  readonly #options: TransportOptions;
  readonly #receiver: PeerReceiver;
  readonly #peers = new Map<bigint, Peer>();
  readonly #remotes = new Map<bigint, Remote>();
  readonly #hooks: PeerHooks;
  #renewals:
    | { readonly leader: bigint; readonly term: number | undefined; readonly batcher: RenewalBatcher }
    | undefined;
  #sweeper: Timer | undefined;
  #stopped = false;
  readonly #misdirectedWarnings = new Throttle(REPORT_INTERVAL_MS);

  constructor(options: TransportOptions) {
    this.#options = options;
    this.identity = options.identity;
    this.#receiver = options.receiver;
    const { receiver } = options;
    this.#hooks = {
      deliver: (message) => this.receive(message),
      unreachable: (id) => receiver.reportUnreachable(id),
      reachable: (id) => receiver.peerReachable(id),
      gone: (id) => receiver.peerGone(id),
      sendSnapshot: (peer, message) => this.#sendSnapshot(peer, message),
      appendSent: (id, latencyMs, succeeded) => receiver.appendSent(id, latencyMs, succeeded),
      removed: () => this.#removed(),
    };
    this.#scheduleSweep();
  }

  get peers(): ReadonlyMap<bigint, Peer> {
    return this.#peers;
  }

  // ------------------------------------------------------------------------------------------------ PeerTransport

  send(messages: readonly Message[], when: SendTime): void {
    if (this.#stopped) return;
    for (const original of messages) {
      if (original.to === 0n) continue;
      const peer = this.#peers.get(original.to);
      // Re-encode entries for Go etcd unless the peer is a connected Quorate member. A disconnected one may come back as Go etcd.
      const isQuorate = peer?.status.software?.isOurs === true && peer.status.activeSinceMs !== undefined;
      const message = isQuorate ? original : withCanonicalEntries(original);
      if (peer !== undefined) peer.send(message);
      else if (message.type === MessageType.MsgSnap) this.#receiver.reportSnapshot(message.to, false);
      else this.#remotes.get(message.to)?.pipeline.send(message);
    }
    for (const peer of this.#peers.values()) {
      if (when === 'now') peer.flush();
      // Deferred, so that writes to clients and peers keep their order.
      else peer.flushSoon();
    }
  }

  isPostingProposal(id: bigint): boolean {
    return this.#peers.get(id)?.isPostingProposal === true;
  }

  addPeer(id: bigint, peerURLs: readonly string[]): void {
    if (this.#stopped || id === this.identity.id) return;
    const headers = this.#remotes.get(id)?.headers;
    this.#dropRemote(id);
    const known = this.#peers.get(id);
    if (known !== undefined) {
      if (known.picker.urls.join() !== peerURLs.join()) known.update(peerURLs);
      return;
    }
    const { client, clock, logger, timeouts } = this.#options;
    const peer = new Peer({
      id,
      peerURLs,
      identity: this.identity,
      client,
      clock,
      logger,
      hooks: this.#hooks,
      timeouts,
    });
    this.#peers.set(id, peer);
    if (headers !== undefined) peer.status.noteHeaders(headers);
    peer.start();
    logger.info('registered a peer', {
      'local-member-id': hex64(this.identity.id),
      'remote-peer-id': hex64(id),
      'remote-peer-urls': peerURLs,
    });
  }

  removePeer(id: bigint): void {
    this.#dropRemote(id);
    this.#peers.get(id)?.stop();
    this.#peers.delete(id);
  }

  updatePeer(id: bigint, peerURLs: readonly string[]): void {
    this.#peers.get(id)?.update(peerURLs);
  }

  activeSinceMs(id: bigint): number | undefined {
    return this.#peers.get(id)?.status.activeSinceMs;
  }

  streamEndedMs(id: bigint): number | undefined {
    return this.#peers.get(id)?.status.streamEndedMs;
  }

  versionOf(id: bigint): string | undefined {
    return this.#peers.get(id)?.status.version;
  }

  softwareOf(id: bigint): PeerSoftware | undefined {
    return this.#peers.get(id)?.status.software;
  }

  renewLease(leader: bigint, leaseId: bigint, term?: number): Promise<number> {
    if (this.#renewals?.leader !== leader || this.#renewals.term !== term) {
      const forwarder = this.#asForwarder(term);
      const { client, clock } = this.#options;
      const renewOne = (id: bigint): Promise<number> =>
        renewLease(client, this.#pickerOf(leader), id, forwarder);
      const renewMany = (ids: Buffer): Promise<Buffer | undefined> =>
        renewLeases(client, this.#pickerOf(leader), ids, forwarder);
      this.#renewals = { leader, term, batcher: new RenewalBatcher({ renewOne, renewMany }, clock) };
    }
    return this.#renewals.batcher.renew(leaseId);
  }

  batchesOverLongLink(leader: bigint): boolean {
    return this.#renewals?.leader === leader && this.#renewals.batcher.isOverLongLink;
  }

  leaseTimeToLive(leader: bigint, leaseId: bigint, withKeys: boolean, term?: number) {
    return leaseTimeToLive(
      this.#options.client,
      this.#pickerOf(leader),
      leaseId,
      withKeys,
      this.#asForwarder(term),
    );
  }

  #asForwarder(term: number | undefined): Forwarder | undefined {
    return term === undefined ? undefined : { memberId: this.identity.id, term };
  }

  promoteMember(leader: bigint, id: bigint, token?: string): Promise<void> {
    return promoteMember(this.#options.client, this.#pickerOf(leader), id, token);
  }

  askReport(id: bigint, timeoutMs: number, done: (report: PeerReport | undefined) => void): void {
    const url = this.#pickerOf(id).pick();
    const headers = requestHeaders(this.identity);
    this.#options.client.ask(
      { method: 'GET', url, path: REPORT_PATH, headers, timeoutMs },
      (_error, response) => {
        this.#peers.get(id)?.noteWait(response && waitIn(response.headers));
        done(reportIn(response));
      },
    );
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  stop(): Promise<void> {
    this.#stopped = true;
    this.#sweeper?.cancel();
    for (const peer of this.#peers.values()) peer.stop();
    for (const { pipeline } of this.#remotes.values()) pipeline.stop();
    this.#options.snapshots?.stop();
    this.#options.client.close();
    return Promise.resolve();
  }

  // ------------------------------------------------------------------------------------------ for the peer port

  /** Passes an incoming message to Raft. */
  receive(message: Message): void {
    if (this.#stopped) return;
    if (message.to !== this.identity.id) {
      this.#reportMisdirected(message);
      return;
    }
    if (message.type === MessageType.MsgApp) this.#receiver.appendReceived();
    this.#receiver.step(message);
  }

  isRemoved(id: bigint): boolean {
    return this.#receiver.isRemoved(id);
  }

  /** Records the URLs of an unknown sender, so that responses can reach it. */
  addRemote(id: bigint, peerURLs: readonly string[]): void {
    if (this.#stopped || id === this.identity.id || this.#peers.has(id) || this.#remotes.has(id)) return;
    if (this.isRemoved(id)) return;
    if (!peerURLs.every((url) => /^(https?|unixs?):\/\/[^/]+$/.test(url))) return;
    if (this.#remotes.size >= MAX_REMOTES) this.#dropRemote(this.#remotes.keys().next().value as bigint);
    const { client, clock, logger } = this.#options;
    const picker = new UrlPicker(peerURLs);
    const pipeline = new Pipeline({
      identity: this.identity,
      client,
      picker,
      clock,
      succeeded: () => {},
      failed: (_message, reason) => {
        logger.debug('failed to send a message to an unknown peer', {
          'remote-peer-id': hex64(id),
          error: reason,
        });
      },
      removed: () => this.#removed(),
    });
    this.#remotes.set(id, { picker, pipeline });
    logger.info('registered a peer that is not in the member list yet', {
      'remote-peer-id': hex64(id),
      'remote-peer-urls': peerURLs,
    });
  }

  /** Records the software that a peer, or a remote, announces in a request. */
  noteHeaders(id: bigint, headers: Headers): void {
    this.#peers.get(id)?.status.noteHeaders(headers);
    const remote = this.#remotes.get(id);
    if (remote !== undefined) remote.headers = headers;
  }

  /** Attaches an outbound stream. The caller has checked that `id` is a peer. */
  attach(id: bigint, kind: StreamKind, connection: Outgoing): void {
    this.#peers.get(id)?.attach(kind, connection);
  }

  // ----------------------------------------------------------------------------------------------------- internal

  #pickerOf(id: bigint): UrlPicker {
    // A batch of renewals that leaves after `stop` must not open a connection.
    return (this.#stopped ? undefined : this.#peers.get(id)?.picker) ?? new UrlPicker([]);
  }

  #dropRemote(id: bigint): void {
    this.#remotes.get(id)?.pipeline.stop();
    this.#remotes.delete(id);
  }

  #sendSnapshot(peer: Peer, message: Message): void {
    const { snapshots } = this.#options;
    if (snapshots === undefined) this.#receiver.reportSnapshot(peer.id, false);
    else snapshots.send(peer, message);
  }

  #removed(): void {
    this.#receiver.reportFailure(removedFromCluster());
  }

  #reportMisdirected(message: Message): void {
    if (!this.#misdirectedWarnings.allows(this.#options.clock.nowMs())) return;
    this.#options.logger.warn('rejected Raft message; mismatch member ID', {
      'local-member-id': hex64(this.identity.id),
      'mismatch-member-id': hex64(message.to),
      from: hex64(message.from),
    });
  }

  #scheduleSweep(): void {
    this.#sweeper = this.#options.clock.setTimer(SWEEP_MS, () => {
      if (this.#stopped) return;
      const nowMs = this.#options.clock.nowMs();
      for (const peer of this.#peers.values()) peer.sweep(nowMs);
      this.#scheduleSweep();
    });
  }
}

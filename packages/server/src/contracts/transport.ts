// What the member needs of the connections to its peers. A cluster of one has none.

import type { ConfState, Message } from '@quorate/raft';
import type { Backend } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { ClusterMember } from './cluster-member.ts';
import type { PeerReport, Rejection } from './peer-report.ts';

/** Send immediately, or after the responses that this turn's callbacks send to clients. */
export type SendTime = 'now' | 'after-answers';

/** What a member runs. */
export interface PeerSoftware {
  /** The version of Go etcd, or the etcd version that a Quorate member implements: `3.4.23`. */
  readonly version: string;
  /** Whether it is Quorate, as opposed to Go etcd. */
  readonly isOurs: boolean;
}

/** Reaches the other members. No method throws or waits; messages may be lost. */
export interface PeerTransport {
  /** Sends raft messages; those to unknown peers are dropped. */
  send(messages: readonly Message[], when: SendTime): void;
  /** Whether a proposal is on its way to this peer outside the stream, where a later one could overtake it. */
  isPostingProposal(id: bigint): boolean;
  addPeer(id: bigint, peerURLs: readonly string[]): void;
  /** Also called with the member's own ID when it is removed. The member then only waits for a peer to confirm the removal. */
  removePeer(id: bigint): void;
  updatePeer(id: bigint, peerURLs: readonly string[]): void;
  /** Monotonic time since which the peer is connected; undefined while it is not. */
  activeSinceMs(id: bigint): number | undefined;
  /** Monotonic time at which a stream from the peer last ended, even if it was reopened at once. */
  streamEndedMs(id: bigint): number | undefined;
  /** The version that a peer last said it runs (`3.4.23`); undefined while unknown. */
  versionOf(id: bigint): string | undefined;
  /** What a peer last said it runs, also if it cannot be reached now; undefined before it has said anything. */
  softwareOf(id: bigint): PeerSoftware | undefined;
  /**
   * Asks the leader to renew a lease. Resolves with the TTL, or 0 if the lease does not exist, and rejects if the leader is
   * unreachable. If `term` gives this member's current term, the leader may count the request as confirming its leadership.
   */
  renewLease(leader: bigint, leaseId: bigint, term?: number): Promise<number>;
  /** Whether this leader is far away, and takes renewals in batches. */
  batchesOverLongLink(leader: bigint): boolean;
  /**
   * Asks the leader for a lease's TTL. Resolves with undefined if the lease does not exist. Rejects with an EtcdError if the
   * response is too large, and with another error if the leader is unreachable.
   */
  leaseTimeToLive(
    leader: bigint,
    leaseId: bigint,
    withKeys: boolean,
    term?: number,
  ): Promise<{ ttl: number; grantedTtl: number; keyFields: Uint8Array } | undefined>;
  /** Asks the leader to promote a learner. Rejects with the leader's EtcdError, or another when it cannot be reached. */
  promoteMember(leader: bigint, id: bigint, token?: string): Promise<void>;
  /** Requests a report from the process at a peer's URLs. `done` is called in a later turn, with undefined if there is no report. */
  askReport(id: bigint, timeoutMs: number, done: (report: PeerReport | undefined) => void): void;
  stop(): Promise<void>;
}

/** The member's identity and initial peers, which are known before the transport is created. */
export interface TransportCluster {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** Members of the running cluster that this one joins: they can be reached before the log names them. */
  readonly remotes: readonly ClusterMember[];
}

/** What the transport needs of the member. */
export interface PeerReceiver {
  /** A message from a peer. */
  step(message: Message): void;
  /**
   * Whether the store from a leader's snapshot may be staged. It may not while Raft holds a snapshot that the WAL does not record
   * yet: after a restart, the log would be at one snapshot and the store at the other.
   */
  takesSnapshots(): boolean;
  isRemoved(id: bigint): boolean;
  /** What this member tells its peers about itself. @param asker the report of the peer that has asked for it */
  report(asker?: PeerReport): PeerReport;
  /** Why messages from the sender of this report must not be passed to `step`, or undefined. */
  admit(sender: PeerReport): Rejection | undefined;
  reportUnreachable(id: bigint): void;
  reportSnapshot(id: bigint, succeeded: boolean): void;
  /** Reports whether an append was sent or dropped. */
  appendSent(id: bigint, latencyMs: number, succeeded: boolean): void;
  /** An append came from a leader. */
  appendReceived(): void;
  /** A connection for messages to a peer has been made. */
  peerReachable(id: bigint): void;
  /** A peer's process has exited: a connection broke, and its address now refuses connections. */
  peerGone(id: bigint): void;
  /** Everything that makes up a snapshot, as of now. */
  appliedState(): {
    readonly backend: Backend;
    readonly v2: V2Store;
    readonly index: number;
    readonly term: number;
    readonly confState: ConfState;
  };
  /** Reports a failure after which the member cannot continue. */
  reportFailure(cause: unknown): void;
}

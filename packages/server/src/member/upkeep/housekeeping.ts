// Entries that a member proposes on its own: its attributes, the expiry of v2 keys and leases, lease checkpoints and, through
// the version monitor, the cluster version.

import { type Clock, type EtcdError, hex64 } from '@quorate/base';
import {
  Attributes,
  ClusterMemberAttrSetRequest,
  LeaseCheckpoint,
  LeaseCheckpointRequest,
  LeaseRevokeRequest,
  V2Request,
} from '@quorate/proto';
import { expireTimeFromMs, unixNanoOf, type V2Store } from '@quorate/v2store';
import type { Requester } from '../../contracts/member-api.ts';
import type { LeaseExpiry } from '../../state/apply/internal-op.ts';
import type { LeaseCheckpointRecord, Lessor } from '../../state/lease/lessor.ts';
import { attributesPath } from '../../state/membership/cluster.ts';
import { encodeAttributes } from '../../state/membership/cluster-member.ts';
import type { Leadership } from '../leadership/leadership.ts';
import { V2_SYNC_MS } from '../limits.ts';
import type { Counters } from '../statistics.ts';
import { VersionMonitor, type VersionMonitorOptions } from './version-monitor.ts';

export interface HousekeepingOptions extends VersionMonitorOptions {
  readonly leadership: Leadership;
  readonly lessor: Lessor;
  readonly counters: Counters;
  readonly clock: Clock;
  readonly v2: V2Store;
  /** The entry header that lets the member revoke any lease. */
  readonly asRoot: () => Requester | undefined;
  readonly onPublished: () => void;
}

const ignore = (): void => {};

export class Housekeeping {
  readonly #options: HousekeepingOptions;
  readonly #versions: VersionMonitor;
  #stopped = false;
  /** The form in which the attributes were published. Go etcd 3.7 and later skip the v2 form. */
  #published: 'not yet' | 'as v2' | 'as v3' = 'not yet';
  #publishing = false;
  #syncInFlight = false;
  #revokesInFlight = 0;
  #nextSyncMs = 0;

  constructor(options: HousekeepingOptions) {
    this.#options = options;
    this.#versions = new VersionMonitor(options);
  }

  start(): void {
    this.#publish();
  }

  stop(): void {
    this.#stopped = true;
  }

  /** There is a leader that can be proposed to. */
  leaderKnown(): void {
    if (!this.#stopped) this.#publish();
  }

  /** This member has become the leader and has applied all entries of earlier terms. */
  becameLeader(): void {
    if (!this.#stopped) this.#versions.update();
  }

  /** Entries were applied. */
  applied(): void {
    if (!this.#stopped) this.#publish();
  }

  tick(nowMs: number): void {
    if (this.#stopped) return;
    this.#publish();
    const { isLocal, leaderId } = this.#options.leadership;
    if (!isLocal) {
      this.#versions.tickAsFollower(nowMs, leaderId);
      return;
    }
    if (nowMs >= this.#nextSyncMs) {
      this.#nextSyncMs = nowMs + V2_SYNC_MS;
      this.#expireV2Keys();
    }
    this.#versions.tick(nowMs);
  }

  /** Revokes expired leases through the log, once it is certain that this member still leads. */
  revokeExpired(ids: readonly bigint[]): void {
    const { leadership, requests, counters, submit, logger } = this.#options;
    requests.readBarrier({
      cancelled: false,
      ready: () => {
        if (!leadership.isLocal) return;
        this.#revokesInFlight += ids.length;
        for (const id of ids) {
          const request = LeaseRevokeRequest.create({ ID: id });
          const expiry: LeaseExpiry = {
            kind: 'leaseRevoke',
            request,
            raw: undefined,
            requester: this.#options.asRoot(),
            isExpiry: true,
          };
          submit(
            expiry,
            () => {
              counters.leasesExpired++;
              this.#revokeEnded();
            },
            (error) => {
              logger.warn('failed to revoke lease', { 'lease-id': hex64(id), error: error.message });
              this.#revokeEnded();
            },
          );
        }
      },
      // The lessor reports them again later if they still exist.
      failed: ignore,
    });
  }

  /**
   * Revokes the next batch of expired leases once the last one has ended. A backlog drains
   * at the log's pace, and client requests run between the batches.
   */
  #revokeEnded(): void {
    if (--this.#revokesInFlight === 0 && !this.#stopped) this.#options.lessor.expireDue();
  }

  checkpointLeases(records: readonly LeaseCheckpointRecord[]): void {
    const { lessor, submit } = this.#options;
    const checkpoints = records.map(({ id, remainingTtlSeconds }) =>
      LeaseCheckpoint.create({ ID: id, remainingTTL: remainingTtlSeconds }),
    );
    const request = LeaseCheckpointRequest.create({ checkpoints });
    submit(
      { kind: 'leaseCheckpoint', request, raw: undefined, requester: undefined },
      () => lessor.checkpointEnded(records, true),
      () => lessor.checkpointEnded(records, false),
    );
  }

  /**
   * Publishes this member's name and client URLs. Retries until it succeeds, and publishes again when the cluster version calls
   * for the v3 form. A member whose v2 index differs uses the v2 form first, because that entry realigns the index on all
   * members.
   */
  #publish(): void {
    const { settings, leadership, cluster, submit, logger, onPublished } = this.#options;
    if (this.#published === 'as v3') return;
    const isV3 = cluster.usesV3Entries() && (this.#published === 'as v2' || !cluster.hasForeignV2Index);
    if (this.#published === 'as v2' && !isV3) return;
    // A new leader sets the cluster version first.
    if (this.#publishing || leadership.leaderId === 0n || cluster.version === undefined) return;
    this.#publishing = true;
    const { name, advertiseClientUrls: clientURLs } = settings;
    const attributes = { name, clientURLs };
    const path = attributesPath(cluster.localId);
    const done = (): void => {
      this.#publishing = false;
      this.#published = isV3 ? 'as v3' : 'as v2';
      logger.info('published local member to cluster through raft', {
        'local-member-id': hex64(cluster.localId),
        'local-member-attributes': `{Name:${name} ClientURLs:[${clientURLs.join(' ')}]}`,
        'request-path': path,
        'cluster-id': hex64(cluster.clusterId),
      });
      onPublished();
    };
    const failed = (error: EtcdError): void => {
      this.#publishing = false;
      if (this.#stopped) return;
      logger.warn('failed to publish local member to cluster through raft', {
        'local-member-id': hex64(cluster.localId),
        'request-path': path,
        error: error.message,
      });
    };
    if (isV3) {
      const request = ClusterMemberAttrSetRequest.create({
        memberID: cluster.localId,
        memberAttributes: Attributes.create({ name, clientUrls: [...clientURLs] }),
      });
      submit({ kind: 'clusterMemberAttrSet', request, raw: undefined, requester: undefined }, done, failed);
      return;
    }
    const request = V2Request.create({ method: 'PUT', path, val: encodeAttributes(attributes) });
    // `refresh` asks all members to realign their v2 index. It has no other meaning on this path; see StateMachine.
    if (cluster.hasForeignV2Index) request.refresh = true;
    submit({ kind: 'v2', request, raw: undefined, requester: undefined }, done, failed);
  }

  /** v2 keys expire by the time in a SYNC entry, on all members alike; one is written only when a key is due. */
  #expireV2Keys(): void {
    const { v2, clock, submit, leadership } = this.#options;
    const now = expireTimeFromMs(Math.floor(clock.wallMs()));
    const cutoff = this.#syncInFlight ? undefined : v2.expiryCutoff(now);
    if (cutoff === undefined) return;
    this.#syncInFlight = true;
    const failed = (): void => {
      this.#syncInFlight = false;
    };
    const done = (): void => {
      this.#syncInFlight = false;
      // A backlog takes several entries.
      if (cutoff !== now && leadership.isLocal) this.#expireV2Keys();
    };
    const request = V2Request.create({ method: 'SYNC', time: unixNanoOf(cutoff) });
    submit({ kind: 'v2', request, raw: undefined, requester: undefined }, done, failed);
  }
}

// The leader's control of the cluster version: raises it to the lowest member version, lowers it for a downgrade, and completes
// a finished downgrade. A follower proposes a version only under a restored Go leader.
import { ClusterVersionSetRequest, V2Request } from '@quorate/proto';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import { CLUSTER_VERSION_PATH, type Cluster } from '../../state/membership/cluster.ts';
import {
  clusterVersionText,
  compareVersions,
  parseVersion,
  SERVER_VERSION,
  V3_MEMBERSHIP_VERSION,
  type Version,
} from '../../state/membership/version.ts';
import { decideVersion, isDowngraded } from '../../state/membership/version-decision.ts';
import { VERSION_MONITOR_MS } from '../limits.ts';
import type { Requests } from '../requests/requests.ts';
import type { Submit } from './quota-alarm.ts';

/** From this version on, Go etcd reads the cluster version from its backend. */
const STORED_VERSION_SINCE: Version = { major: 3, minor: 6 };

export interface VersionMonitorOptions {
  readonly logger: Logger;
  readonly cluster: Cluster;
  readonly transport: PeerTransport;
  readonly settings: ServerConfig;
  readonly submit: Submit;
  readonly requests: Requests;
}

export class VersionMonitor {
  readonly #options: VersionMonitorOptions;
  readonly #ownVersion: Version;
  #inFlight = false;
  #nextMs = 0;
  #nextDowngradeMs = 0;
  #unversioned: { readonly leaderId: bigint; readonly sinceMs: number } | undefined;

  constructor(options: VersionMonitorOptions) {
    this.#options = options;
    const limit = parseVersion(options.settings.clusterVersionLimit);
    this.#ownVersion =
      limit !== undefined && compareVersions(limit, SERVER_VERSION) < 0 ? limit : SERVER_VERSION;
  }

  /** To be called while this member leads. */
  tick(nowMs: number): void {
    if (nowMs >= this.#nextMs) {
      this.#nextMs = nowMs + VERSION_MONITOR_MS;
      this.update();
    }
    if (nowMs >= this.#nextDowngradeMs) {
      this.#nextDowngradeMs = nowMs + this.#options.settings.downgradeCheckMs;
      this.#endDowngrade();
    }
  }

  /**
   * To be called while this member follows. After a restore, a Go leader keeps the snapshot's cluster
   * version and never writes it to the log. This member needs a version from the log, so it proposes
   * that same version, after giving the leader one interval to raise it.
   */
  tickAsFollower(nowMs: number, leaderId: bigint): void {
    const { cluster, transport, requests } = this.#options;
    if (cluster.version !== undefined) return;
    if (this.#unversioned?.leaderId !== leaderId) this.#unversioned = { leaderId, sinceMs: nowMs };
    if (nowMs < this.#unversioned.sinceMs + VERSION_MONITOR_MS) return;
    this.#unversioned = undefined;
    const stored = parseVersion(cluster.storedVersion() ?? '');
    const leader = parseVersion(transport.versionOf(leaderId) ?? '');
    if (stored === undefined || leader === undefined || compareVersions(leader, STORED_VERSION_SINCE) < 0)
      return;
    requests.readBarrier({
      cancelled: false,
      ready: () => {
        if (cluster.version === undefined && !this.#inFlight) this.#propose(stored);
      },
      failed: () => {},
    });
  }

  /** Proposes a new cluster version if one is due. */
  update(): void {
    const { cluster } = this.#options;
    if (this.#inFlight) return;
    const { enabled, targetVersion } = cluster.downgradeInfo();
    const next = decideVersion({
      current: cluster.version,
      lowest: this.#lowestVersion(),
      target: enabled ? parseVersion(targetVersion) : undefined,
    });
    if (next !== undefined) this.#propose(next);
  }

  #propose(next: Version): void {
    const { cluster, submit, logger } = this.#options;
    const ver = clusterVersionText(next);
    logger.info(
      cluster.version === undefined
        ? 'proposing the first cluster version'
        : 'proposing a new cluster version',
      { 'cluster-version': ver },
    );
    this.#inFlight = true;
    const settled = (): void => {
      this.#inFlight = false;
    };
    // Use the v3 form only if all members run a version that understands it.
    if (compareVersions(next, V3_MEMBERSHIP_VERSION) >= 0) {
      const request = ClusterVersionSetRequest.create({ ver });
      submit({ kind: 'clusterVersionSet', request, raw: undefined, requester: undefined }, settled, settled);
      return;
    }
    const request = V2Request.create({ method: 'PUT', path: CLUSTER_VERSION_PATH, val: ver });
    submit({ kind: 'v2', request, raw: undefined, requester: undefined }, settled, settled);
  }

  #endDowngrade(): void {
    const { cluster, submit, logger } = this.#options;
    const { enabled, targetVersion } = cluster.downgradeInfo();
    if (!enabled || this.#inFlight) return;
    if (!isDowngraded(targetVersion, [...this.#versions()])) return;
    logger.info('the cluster has been downgraded', { 'cluster-version': targetVersion });
    this.#inFlight = true;
    const settled = (): void => {
      this.#inFlight = false;
    };
    const request = { enabled: false, targetVersion: '' };
    submit({ kind: 'downgradeInfoSet', request, raw: undefined, requester: undefined }, settled, settled);
  }

  /** The versions of all members, the local one first; undefined where unknown. */
  *#versions(): Iterable<string | undefined> {
    const { cluster, transport } = this.#options;
    yield clusterVersionText(this.#ownVersion);
    for (const { id } of cluster.members()) if (id !== cluster.localId) yield transport.versionOf(id);
  }

  /** Undefined while some member's version is unknown. */
  #lowestVersion(): Version | undefined {
    let lowest = this.#ownVersion;
    for (const text of this.#versions()) {
      const version = text === undefined ? undefined : parseVersion(text);
      if (version === undefined) return undefined;
      if (compareVersions(version, lowest) < 0) lowest = version;
    }
    return lowest;
  }
}

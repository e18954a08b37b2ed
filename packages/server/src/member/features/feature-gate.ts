// Decides whether every member supports a feature. This is unrelated to the --feature-gates flag.
// The result depends on what peers have announced to this member, so it may decide what is proposed or sent, but never how an
// entry is applied.
import type { PeerSoftware, PeerTransport } from '../../contracts/transport.ts';
import type { Cluster } from '../../state/membership/cluster.ts';
import type { Version } from '../../state/membership/version.ts';

/** Something that this member supports and other members may not. */
export interface Feature {
  isSupportedBy(software: PeerSoftware): boolean;
  /** Below this cluster version the feature is unsupported, because a member without it may join at any time. */
  readonly minClusterVersion?: Version;
}

export type Support =
  | { readonly state: 'supported' }
  /** No member is known to lack the feature, but one has not been heard from, or the cluster has no version yet. */
  | { readonly state: 'unknown' }
  /** `member` is the first one that lacks the feature; without it, the cluster version is too low. */
  | {
      readonly state: 'unsupported';
      readonly member?: { readonly id: bigint; readonly software: PeerSoftware };
    };

type Members = Pick<Cluster, 'localId' | 'members' | 'version' | 'hasReached'>;
type Peers = Pick<PeerTransport, 'softwareOf'>;

export class FeatureGate {
  readonly #cluster: Members;
  readonly #peers: Peers | undefined;

  constructor(cluster: Members, peers: Peers | undefined) {
    this.#cluster = cluster;
    this.#peers = peers;
  }

  /** Whether all members, learners included, support a feature. An unreachable member counts as it was last seen. */
  check(feature: Feature): Support {
    const cluster = this.#cluster;
    let isKnown = true;
    for (const { id } of cluster.members()) {
      if (id === cluster.localId) continue;
      const software = this.#peers?.softwareOf(id);
      if (software === undefined) isKnown = false;
      else if (!feature.isSupportedBy(software)) return { state: 'unsupported', member: { id, software } };
    }
    if (feature.minClusterVersion !== undefined) {
      if (cluster.version === undefined) return { state: 'unknown' };
      if (!cluster.hasReached(feature.minClusterVersion)) return { state: 'unsupported' };
    }
    return { state: isKnown ? 'supported' : 'unknown' };
  }
}

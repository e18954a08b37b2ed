// Queries to the members of a running cluster, made before this member joins it.

import type { ClusterMember } from './cluster-member.ts';

/** A cluster as one of its members describes it. */
export interface RemoteCluster {
  readonly clusterId: bigint;
  readonly members: readonly ClusterMember[];
}

/** A member's server version and its cluster version. The latter is not a valid version until the cluster has agreed on one. */
export interface RemoteVersions {
  readonly server: string;
  readonly cluster: string;
}

/** Asks members at their peer URLs. No method rejects. */
export interface ClusterInquirer {
  /** The first response from any of the URLs, or undefined if none responds in time. */
  members(peerURLs: readonly string[], timeoutMs: number): Promise<RemoteCluster | undefined>;
  versions(peerURLs: readonly string[]): Promise<RemoteVersions | undefined>;
}

// What runs before a member starts: discovery, and the checks of its opened data.
import type { Backend, MvccStore } from '@quorate/storage';
import type { ClusterMember } from './cluster-member.ts';

/**
 * Finds the initial cluster; may wait for the other members as long as it takes.
 * @param resuming whether an earlier run registered the member and then created its log, which is still empty
 * @throws FatalError (rejects) with etcd's reasons
 */
export type Discover = (resuming: boolean) => Promise<DiscoveredCluster>;

/** What takes the place of `--initial-cluster` and `--initial-cluster-token`. */
export interface DiscoveredCluster {
  readonly initialCluster: string;
  readonly initialClusterToken: string;
}

/** A member that is about to start. */
export interface StartingMember {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly kv: MvccStore;
  readonly backend: SizedStore;
  readonly members: readonly ClusterMember[];
}

/** What a store says about its size. */
export type SizedStore = Pick<Backend, 'size'>;

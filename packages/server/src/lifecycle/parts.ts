// All external dependencies of a member's route into its cluster. The server and the simulator each provide them.
import type { Clock, Disk, Random } from '@quorate/base';
import type { FoundedCluster } from '@quorate/storage';
import type { ClusterMember } from '../contracts/cluster-member.ts';
import type { Permits, RosterChange, Standing, WaitingStanding } from '../contracts/healing.ts';
import type { Logger } from '../contracts/logger.ts';
import type { DataPaths } from '../datadir/data-dir.ts';
import type { Enrolment, RunningPeer } from './decision/observation.ts';
import type { LifecycleState } from './state.ts';

/** What the configuration says about the cluster. It may depend on DNS, so it is read for each survey. */
export interface Seeds {
  /** The peer URLs under which this member is added. */
  readonly ownUrls: readonly string[];
  /** The peer URLs of each other member. */
  readonly others: readonly (readonly string[])[];
  /** The cluster that they form, or the reason why that is unknown or excludes this member. */
  readonly plan: FoundedCluster | string;
  /** Only with --join. */
  readonly roster?: Enrolment['roster'];
}

/** How a process responds on its peer port while it runs no member: before it founds or joins a cluster, or after its removal. */
export interface Reception {
  standing(): WaitingStanding;
  /** A member of a cluster has sent a Raft request. */
  dialled(clusterId: bigint, peerURLs: readonly string[]): void;
}

export interface HealNetwork {
  /**
   * @param isEmpty only a member without data registers with a discovery service, or asks the cluster of --join
   * @param signal ends the wait for a discovery service
   * @throws Error (rejects), and is then called again; FatalError for a wrong configuration
   */
  seeds(options?: { readonly isEmpty: boolean; readonly signal: AbortSignal }): Promise<Seeds>;
  /** Never rejects. */
  ask(peerURLs: readonly string[], timeoutMs?: number): Promise<Standing>;
  /** Whether two lists of URLs resolve to the same addresses. Undefined for a network without host names. Never rejects. */
  sameAddresses?(a: readonly string[], b: readonly string[]): Promise<boolean>;
  /** @returns the members after the change @throws Error (rejects): the change may still take effect; FatalError if no retry helps */
  change(via: RunningPeer, change: RosterChange): Promise<readonly ClusterMember[]>;
  /** Locks the data directory and opens the ports. @returns the function that undoes it @throws FatalError (rejects) */
  listen(reception: Reception): Promise<() => void>;
  /** Closes idle connections. The network can be used again. */
  disconnect(): void;
}

export interface RouteParts extends Permits {
  readonly name: string;
  /** --initial-advertise-peer-urls */
  readonly peerURLs: readonly string[];
  /** All peer URLs in --initial-cluster. The flag is not validated, so it may still have this member's former URL. */
  readonly listed?: readonly string[];
  readonly clusterVersionLimit?: string;
  /** The flags name no peer, service or archive that an empty member would ask. */
  readonly asksNobody?: boolean;
  readonly maxLearners?: number;
  readonly paths: DataPaths;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly state: LifecycleState;
  readonly network: HealNetwork;
  /** Returns a directory's file system identity (inode number and birth time), used to detect a copied data directory. */
  readonly identifyDirectory?: (path: string) => string;
  /** Undefined without an archive. @throws Error (rejects) if the archive cannot be listed */
  readonly archiveHoldsData: ((signal: AbortSignal) => Promise<boolean>) | undefined;
}

// What a workload provides to the runner.
import type { Contender } from './programs.ts';
import type { RunningCluster, RunningServer, Setup } from './servers.ts';

export interface Figure {
  /** The row of the table, if the workload has several. Default: the workload's name. */
  readonly row?: string;
  readonly name: string;
  /** Higher is better for rates (`…/s`) and for `% of anonymous`; lower is better for all others. */
  readonly unit: string;
  readonly value: number;
}

interface WorkloadBase extends Setup {
  readonly name: string;
  /** The description in the results. */
  readonly what: string;
  /** It takes so long that a run measures it only in its first round. */
  readonly isOncePerRun?: boolean;
}

/** Each round gets a new member. */
export interface Workload extends WorkloadBase {
  run(server: RunningServer, seconds: number): Promise<Figure[]>;
}

/** Each round gets a new cluster of three. */
export interface ClusterWorkload extends WorkloadBase {
  runCluster(cluster: RunningCluster, seconds: number): Promise<Figure[]>;
}

/** Starts its own members. */
export interface OwnClusterWorkload extends WorkloadBase {
  runWith(contender: Contender, seconds: number): Figure[];
}

export type AnyWorkload = Workload | ClusterWorkload | OwnClusterWorkload;

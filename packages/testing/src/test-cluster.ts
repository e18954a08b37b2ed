/** A cluster in this process whose members can be stopped, crashed, paused, restarted and partitioned. */
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '@quorate/client';
import {
  ClusterMember,
  LEADER_POLL_MS,
  QUORUM_TIMEOUT_MS,
  type TestClusterMember,
} from './cluster-member.ts';
import { createDirectory, removeDirectory } from './temporary-directory.ts';
import type { TestOptions } from './test-member.ts';
import { WitnessLink } from './witness-link.ts';

const MAX_MEMBERS = 9;

export interface TestClusterOptions extends TestOptions {
  /** The number of members, from 1 to 9. Default: 3, or 2 with a witness. */
  readonly size?: number | undefined;
  /** Starts two members with a witness in a temporary directory, so that either can go on alone. Default: false. */
  readonly witness?: boolean | undefined;
}

export interface TestCluster extends AsyncDisposable {
  readonly members: readonly TestClusterMember[];
  readonly endpoints: readonly string[];
  /** A client of all members. Closed by `stop()`. */
  readonly client: EtcdClient;
  /**
   * Waits for a leader. During a partition, only the majority side counts. With a witness, it waits until one member serves
   * alone or, if both run and are connected, until the pair would survive a failure.
   */
  leader(): Promise<TestClusterMember>;
  /** Separates these members from the rest and from a witness, replacing any earlier partition. Clients still reach every member. */
  partition(...members: TestClusterMember[]): void;
  /** Ends the partition. */
  heal(): void;
  /** Restarts all members together, with their data. */
  restart(): Promise<void>;
  /** Stops all members and deletes their data. */
  stop(): Promise<void>;
}

/** Starts an empty cluster and resolves once every member accepts writes. */
export async function startTestCluster({
  witness = false,
  size = witness ? 2 : 3,
  ...options
}: TestClusterOptions = {}): Promise<TestCluster> {
  if (!Number.isInteger(size) || size < 1 || size > MAX_MEMBERS)
    throw new RangeError(`size must be an integer from 1 to ${MAX_MEMBERS}, got ${size}`);
  if (witness && size !== 2) throw new RangeError(`a witness needs a size of 2, got ${size}`);
  const cluster = new LocalCluster(createDirectory(), { ...options, size, witness });
  try {
    for (const member of cluster.members) await member.openLinks(cluster.members);
    cluster.client.setEndpoints(cluster.endpoints);
    await cluster.restart();
    return cluster;
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

class LocalCluster implements TestCluster {
  readonly members: readonly ClusterMember[];
  readonly client = new EtcdClient({ endpoints: [] });
  readonly #directory: string;
  #stopped: Promise<void> | undefined;

  constructor(directory: string, { size, witness, ...options }: TestClusterOptions & { size: number }) {
    this.#directory = directory;
    this.members = Array.from({ length: size }, (_, index) => `m${index}`).map(
      (name) =>
        new ClusterMember(name, directory, options, witness ? new WitnessLink(directory, name) : undefined),
    );
  }

  get endpoints(): readonly string[] {
    return this.members.flatMap((member) => member.endpoints);
  }

  async leader(): Promise<TestClusterMember> {
    const deadlineMs = performance.now() + QUORUM_TIMEOUT_MS;
    while (this.#stopped === undefined && performance.now() < deadlineMs) {
      const [leader, rival] = this.members.filter((member) => member.isLeader && member.hasQuorum);
      if (leader !== undefined && rival === undefined) return leader;
      await delay(LEADER_POLL_MS);
    }
    throw new Error('the cluster has no leader; a majority of its members must be running and connected');
  }

  partition(...members: TestClusterMember[]): void {
    if (!members.every((member) => this.members.some((own) => own === member))) {
      throw new TypeError('partition() takes members of this cluster, as in partition(cluster.members[0])');
    }
    for (const member of this.members) {
      const isIsolated = members.includes(member);
      const otherSide = this.members.filter((peer) => members.includes(peer) !== isIsolated);
      member.isolateFrom(otherSide, { witness: isIsolated });
    }
  }

  heal(): void {
    this.partition();
  }

  async restart(): Promise<void> {
    // The leader stops last, so that it does not transfer leadership to a member that is stopping.
    await Promise.all(this.members.filter((member) => !member.isLeader).map((member) => member.stop()));
    await Promise.all(this.members.map((member) => member.stop()));
    await Promise.all(this.members.map((member) => member.restart()));
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop(): Promise<void> {
    this.client.close();
    const disposals = this.members.map((member) => member.dispose());
    await Promise.allSettled(disposals);
    await removeDirectory(this.#directory);
    await Promise.all(disposals);
  }
}

/** A cluster in this process whose members can be stopped, crashed, paused, restarted and partitioned. */
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '@quorate/client';
import { ClusterMember, QUORUM_TIMEOUT_MS, type TestClusterMember } from './cluster-member.ts';
import { createDirectory, removeDirectory } from './temporary-directory.ts';
import type { TestOptions } from './test-member.ts';

const MAX_MEMBERS = 9;
const LEADER_POLL_MS = 10;

export interface TestClusterOptions extends TestOptions {
  /** The number of members, from 1 to 9. Default: 3. */
  readonly size?: number | undefined;
}

export interface TestCluster extends AsyncDisposable {
  readonly members: readonly TestClusterMember[];
  readonly endpoints: readonly string[];
  /** A client of all members. Closed by `stop()`. */
  readonly client: EtcdClient;
  /** Waits for a leader. During a partition, only the majority side counts. */
  leader(): Promise<TestClusterMember>;
  /** Separates these members from the rest, replacing any earlier partition. Clients still reach every member. */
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
  size = 3,
  ...options
}: TestClusterOptions = {}): Promise<TestCluster> {
  if (!Number.isInteger(size) || size < 1 || size > MAX_MEMBERS)
    throw new RangeError(`size must be an integer from 1 to ${MAX_MEMBERS}, got ${size}`);
  const cluster = new LocalCluster(size, createDirectory(), options);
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
  #isolated = new Set<TestClusterMember>();
  #stopped: Promise<void> | undefined;

  constructor(size: number, directory: string, options: TestOptions) {
    this.#directory = directory;
    this.members = Array.from(
      { length: size },
      (_, index) => new ClusterMember(`m${index}`, directory, options),
    );
  }

  get endpoints(): readonly string[] {
    return this.members.flatMap((member) => member.endpoints);
  }

  async leader(): Promise<TestClusterMember> {
    const deadlineMs = performance.now() + QUORUM_TIMEOUT_MS;
    while (this.#stopped === undefined && performance.now() < deadlineMs) {
      const [leader, rival] = this.members.filter(
        (member) => member.isLeader && this.#sideOf(member).length > this.members.length / 2,
      );
      if (leader !== undefined && rival === undefined) return leader;
      await delay(LEADER_POLL_MS);
    }
    throw new Error('the cluster has no leader; a majority of its members must be running and connected');
  }

  partition(...members: TestClusterMember[]): void {
    if (!members.every((member) => this.members.some((own) => own === member))) {
      throw new TypeError('partition() takes members of this cluster, as in partition(cluster.members[0])');
    }
    this.#isolated = new Set(members);
    for (const member of this.members) {
      member.isolateFrom(this.members.filter((peer) => !this.#sideOf(member).includes(peer)));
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

  #sideOf(member: ClusterMember): ClusterMember[] {
    return this.members.filter((peer) => this.#isolated.has(peer) === this.#isolated.has(member));
  }

  async #stop(): Promise<void> {
    this.client.close();
    const disposals = this.members.map((member) => member.dispose());
    await Promise.allSettled(disposals);
    await removeDirectory(this.#directory);
    await Promise.all(disposals);
  }
}

// One run: a cluster of real processes under real faults, with clients of all APIs, judged in the end.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { prefixRangeEnd } from '@quorate/base';
import { checkRegisters, checkWrites, Draw, type Violation } from '@quorate/simulator';
import { exchange, openRequest } from '@quorate/wire';
import { Deployment } from '../features/deployment.ts';
import { describeFeatures, drawFeatures, type Features } from '../features/features.ts';
import { StreamLoad } from '../features/stream-load.ts';
import { QUEUE_PREFIX } from '../features/stream-users.ts';
import { eventually, type MemberKind, sleep } from '../harness/cluster.ts';
import { reportedBug } from '../harness/member-checks.ts';
import { type SmallBuild, smallBuild } from '../harness/small-build.ts';
import type { Gap } from './availability.ts';
import { canStepClocks } from './clock-trouble.ts';
import { RobustCluster } from './cluster.ts';
import { FAULT_KINDS, type FaultKind, Faults, type FaultTimes } from './faults.ts';
import { checkAuditLogs, collectArchive, collectBackups } from './feature-checks.ts';
import { LoopbackNetwork } from './loopback-network.ts';
import { Maintainer, Snapshots } from './maintenance.ts';
import { NamespaceNetwork } from './namespace-network.ts';
import type { Network } from './network.ts';
import { Probe } from './probes.ts';
import { canSlowWrites } from './slow-writes.ts';
import { V2Load } from './v2-clients.ts';
import { V2Log } from './v2-log.ts';
import { V2Waiter } from './v2-watchers.ts';
import { V3Client } from './v3-clients.ts';
import { createFollowers, type Follower } from './watchers.ts';
import { World } from './world.ts';

/** A cluster that has a quorum but accepts no write for this long counts as hung. */
const LIVENESS_LIMIT_MS = 30_000;
/** The time for the cluster to recover once all faults have ended. */
const RECOVERY_MS = 180_000;
/** If this process's own timers are this late, it cannot judge whether the members are slow. */
const BUSY_MS = 300;
const TEND_MS = 300;
const TICK_MS = 50;
const MAINTAINERS = 2;
/** A run of this length is preceded by repeated snapshots, which do not count towards its duration. */
const LONG_RUN_MS = 60_000;
/** The checkers do not know the faults that Go etcd has with the first two, and it cannot heal itself. */
const BESIDE_GO: Partial<Features> = { auth: false, compaction: false, selfHeal: false };

export interface RunOptions {
  readonly kinds: readonly MemberKind[];
  readonly seed: number;
  readonly durationMs: number;
  /** Default: drawn from the seed. */
  readonly features?: Features | undefined;
  readonly faults?: readonly FaultKind[];
  readonly times?: FaultTimes;
  readonly network?: 'auto' | 'namespaces' | 'loopback';
  /** Whether each Quorate member runs a build with small limits of its own. Snapshots and defragmentations then precede the run. */
  readonly smallLimits?: boolean;
  /** Whether the members, which must be two of Quorate, have a bucket as their witness. */
  readonly witness?: boolean;
  readonly v3Clients?: number;
  readonly v2Clients?: number;
  /** Keeps timeline, logs and data of a run that passes, too. */
  readonly keep?: boolean;
  /** Ends the run early. */
  readonly signal?: AbortSignal;
  onTrace?(line: string): void;
}

export interface RunResult {
  readonly seed: number;
  readonly violation: Violation | undefined;
  readonly network: string;
  readonly features: string;
  readonly faultKinds: readonly FaultKind[];
  readonly counts: ReadonlyMap<string, number>;
  /** Longest time without an acknowledged write while a quorum was there. */
  readonly worstGap: Gap;
  /** Gaps over 3 s, excluding those in which the machine was too busy for a verdict. */
  readonly gapsOverThreeSeconds: number;
  readonly timeline: readonly string[];
  /** Where timeline, logs and data are. */
  readonly kept: string | undefined;
  /** The builds with small limits. */
  readonly builds: readonly SmallBuild[];
}

const DISK_FAULTS: readonly FaultKind[] = ['fullDisk', 'readOnlyDisk'];
const DEFAULT_TIMES: FaultTimes = { meanDurationMs: 3000, maxDurationMs: 12_000, pauseMs: 1500 };

async function chooseNetwork(options: RunOptions): Promise<Network> {
  if (options.network !== 'loopback') {
    const network = await NamespaceNetwork.create();
    if (network !== undefined) return network;
    if (options.network === 'namespaces') throw new Error('this machine allows no network namespaces');
  }
  const draw = new Draw(options.seed, 'packets');
  return new LoopbackNetwork(() => draw.random.nextFloat());
}

export async function runRobustness(options: RunOptions): Promise<RunResult> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-robustness-'));
  const hasGoMembers = options.kinds.some((kind) => kind !== 'ours');
  const features = { ...(options.features ?? drawFeatures(options.seed)), ...(hasGoMembers && BESIDE_GO) };
  const deployment = new Deployment(features, options.seed, join(directory, 'features'));
  const world = new World(options.seed, deployment, options.onTrace);
  world.hasGoMembers = hasGoMembers;
  const draw = new Draw(options.seed, 'settings');
  const cluster = new RobustCluster(world, await chooseNetwork(options), directory, {
    snapshotCount: draw.pick([100, 300, 1000]),
    hasVolumes: DISK_FAULTS.some((kind) => (options.faults ?? FAULT_KINDS).includes(kind)),
    hasClocks: canStepClocks && (options.faults ?? FAULT_KINDS).includes('clock'),
    hasWitness: options.witness === true,
    hasSlowWrites:
      canSlowWrites &&
      (options.faults ?? FAULT_KINDS).some((kind) => kind === 'slowWrites' || kind === 'snapshots'),
  });
  const builds = options.kinds.map((kind, at) =>
    options.smallLimits === true && kind === 'ours' ? smallBuild(options.seed + at) : undefined,
  );
  let kept: string | undefined;
  let faultKinds: readonly FaultKind[] = [];
  try {
    await cluster.start(options.kinds, builds);
    const faults = new Faults(world, cluster, options.faults ?? FAULT_KINDS, options.times ?? DEFAULT_TIMES);
    faultKinds = faults.kinds;
    const snapshots = new Snapshots(world, directory);
    await new Run(world, cluster, faults, snapshots, options).toTheEnd();
  } catch (error) {
    world.report('exception', error instanceof Error ? (error.stack ?? error.message) : String(error));
  } finally {
    for (const { name, log } of cluster.ours) {
      const bug = reportedBug(log);
      if (bug !== undefined) world.report('internal-error', `${name} logged ${bug}`);
    }
    if (world.violation !== undefined || options.keep === true) {
      kept = directory;
      writeFileSync(join(directory, 'timeline.txt'), `${world.timeline.join('\n')}\n`);
    }
    await cluster.dispose(kept === undefined ? undefined : join(directory, 'data'));
    if (kept === undefined) rmSync(directory, { recursive: true, force: true });
  }
  const { gaps, worst } = cluster.availability;
  return {
    seed: options.seed,
    violation: world.violation,
    network: cluster.network.name,
    features: describeFeatures(features),
    faultKinds,
    counts: world.counts,
    worstGap: worst,
    gapsOverThreeSeconds: gaps.filter(({ ms, lateMs }) => ms > 3000 && lateMs < BUSY_MS).length,
    timeline: world.timeline,
    kept,
    builds: builds.filter((build) => build !== undefined),
  };
}

class Run {
  readonly #world: World;
  readonly #cluster: RobustCluster;
  readonly #faults: Faults;
  readonly #snapshots: Snapshots;
  readonly #durationMs: number;
  readonly #signal: AbortSignal | undefined;
  readonly #hasV2: boolean;
  readonly #hasSmallLimits: boolean;
  readonly #v2Log: V2Log;
  readonly #followers: readonly Follower[];
  readonly #waiters: readonly V2Waiter[];
  readonly #v3: readonly V3Client[];
  readonly #v2: readonly V2Load[];
  readonly #streams: StreamLoad;
  readonly #probes: readonly Probe[];
  readonly #maintainers: readonly Maintainer[];

  constructor(
    world: World,
    cluster: RobustCluster,
    faults: Faults,
    snapshots: Snapshots,
    options: RunOptions,
  ) {
    this.#world = world;
    this.#cluster = cluster;
    this.#faults = faults;
    this.#snapshots = snapshots;
    this.#durationMs = options.durationMs;
    this.#signal = options.signal;
    this.#hasSmallLimits = options.smallLimits === true;
    const { members } = cluster;
    const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
    this.#hasV2 = !options.kinds.includes('newer-go');
    this.#v2Log = new V2Log(world.report);
    this.#followers = createFollowers(world, members);
    this.#waiters = (this.#hasV2 ? members : []).map(
      (member) => new V2Waiter(member, this.#v2Log, world.report),
    );
    this.#v3 = numbers(options.v3Clients ?? 6).map((at) => new V3Client(world, members, at));
    this.#v2 = numbers(this.#hasV2 ? (options.v2Clients ?? 3) : 0).map(
      (at) => new V2Load(world, this.#v2Log, members, at),
    );
    this.#streams = new StreamLoad(world);
    this.#probes = members.map((member) => new Probe(world, cluster, member));
    this.#maintainers = numbers(MAINTAINERS).map((at) => new Maintainer(world, cluster, snapshots, at));
  }

  async toTheEnd(): Promise<void> {
    const world = this.#world;
    await this.#streams.start(world.deployment, this.#cluster.members);
    const waiting = this.#waiters.map((waiter) => this.#watched(waiter.run(world.deployment)));
    this.#cluster.availability.begin();
    const probing = this.#probes.map((probe) => this.#watched(probe.run()));
    const tending = setInterval(() => this.#tend(), TEND_MS);
    let dueMs = performance.now() + TICK_MS;
    const ticking = setInterval(() => {
      this.#cluster.availability.ticked(TICK_MS, performance.now() - dueMs);
      dueMs = performance.now() + TICK_MS;
    }, TICK_MS);
    try {
      const load = [...this.#v3, ...this.#v2].map((client) => this.#watched(client.run()));
      if (this.#durationMs >= LONG_RUN_MS || this.#hasSmallLimits)
        await this.#watched(this.#faults.once('snapshots', LONG_RUN_MS));
      await this.#watched(this.#faults.once('holderKilled', 0));
      if (this.#hasSmallLimits) await this.#maintainers[0]?.visitAll();
      load.push(...this.#maintainers.map((maintainer) => this.#watched(maintainer.run())));
      const troubled = this.#watched(this.#faults.run());
      const untilMs = performance.now() + this.#durationMs;
      const isOver = (): boolean =>
        performance.now() >= untilMs || world.violation !== undefined || this.#signal?.aborted === true;
      while (!isOver()) await sleep(50);
      this.#faults.stop();
      await troubled;
      for (const client of [...this.#v3, ...this.#v2, ...this.#maintainers]) client.stop();
      await this.#cluster.restartAll();
      world.trace('run', 'no more trouble');
      await Promise.all(load);
      if (world.violation === undefined) await this.#recover();
    } finally {
      await this.#streams.stop();
      for (const probe of this.#probes) probe.stop();
      await Promise.all(probing);
      for (const waiter of this.#waiters) waiter.stop();
      await Promise.all(waiting);
      clearInterval(tending);
      clearInterval(ticking);
      for (const follower of this.#followers) follower.stop();
    }
  }

  /** Runs a part of the run. Its error becomes the run's failure. */
  #watched(part: Promise<void>): Promise<void> {
    return part.catch((error: unknown) =>
      this.#world.report(
        'exception',
        error instanceof Error ? (error.stack ?? error.message) : String(error),
      ),
    );
  }

  #tend(): void {
    // The record's holder may have changed.
    if (this.#cluster.bucket !== undefined) this.#cluster.changed();
    for (const follower of this.#followers) follower.tend();
    const { waitingMs } = this.#cluster.availability;
    if (waitingMs > LIVENESS_LIMIT_MS)
      this.#world.report('liveness', `no write for ${waitingMs.toFixed(0)} ms though there is a quorum`);
  }

  /** Waits until all members serve and have the same data, and every follower has seen all of it. */
  async #recover(): Promise<void> {
    const { members } = this.#cluster;
    const world = this.#world;
    const order = <T>(what: string, check: () => Promise<T | undefined>): Promise<T | undefined> =>
      eventually(what, RECOVERY_MS, async () => {
        if (world.violation !== undefined) return { found: undefined };
        const found = await check();
        return found === undefined ? undefined : { found };
      }).then(
        ({ found }) => found,
        (error: unknown) => {
          world.report('recovery', String(error));
          return undefined;
        },
      );
    const healedMs = performance.now();
    const before = this.#probes.map(({ acknowledged }) => acknowledged);
    await order('every member to take writes', async () =>
      this.#probes.every((probe, at) => probe.acknowledged > (before[at] ?? 0)) ? true : undefined,
    );
    await this.#watched(this.#cluster.protected());
    await order('every stream to deliver', async () => this.#streams.assertProgress(healedMs));
    await this.#streams.stop();
    const key = Buffer.from(QUEUE_PREFIX);
    await order('the queues to be emptied', () =>
      this.#cluster.call(members, ({ kv }, timeoutMs) =>
        kv.deleteRange({ key, rangeEnd: prefixRangeEnd(key) }, { timeoutMs }),
      ),
    );
    await order('leases to end', async () => {
      const { kvs } = await this.#cluster.call(members, (client, timeoutMs) =>
        client.kv.range({ key: Buffer.from('lease/'), rangeEnd: Buffer.from('lease0') }, { timeoutMs }),
      );
      if (kvs.length > 0) throw new Error(`${kvs.length} keys of leases that nobody keeps alive live on`);
      return true;
    });
    for (const probe of this.#probes) probe.stop();
    const revision = await order('a last read', () =>
      this.#cluster.call(members, async (client, timeoutMs) => {
        const { header } = await client.kv.range({ key: Buffer.from('health') }, { timeoutMs });
        return header?.revision;
      }),
    );
    if (revision === undefined) return;
    await order('followers to have seen everything', async () => {
      const late = this.#followers.filter((follower) => !follower.isComplete);
      if (world.log.last < revision || late.length > 0)
        throw new Error(
          `at ${world.log.last} of ${revision}, late: ${late.map(({ judge }) => `${judge.name} at ${judge.nextRevision}`).join()}`,
        );
      return true;
    });
    // Revision 0, the latest: at a compacted one, only members that were not restarted have the compaction's hash.
    await order('equal hashes', async () => {
      const hashes = await Promise.all(
        members.map((member) =>
          this.#cluster.call([member], async (client, timeoutMs) => {
            const { hash, compactRevision } = await client.maintenance.hashKv(member.clientURL, 0, {
              timeoutMs,
            });
            return `${hash}@${compactRevision}`;
          }),
        ),
      );
      if (new Set(hashes).size !== 1) throw new Error(hashes.join(' '));
      return true;
    });
    const tree = await order('equal v2 trees', () => this.#v2Tree());
    const { deployment } = world;
    await order(
      'traces',
      async () => !deployment.features.tracing || deployment.traceExports > 0 || undefined,
    );
    await order('backups', async () => collectBackups(world, this.#cluster, this.#snapshots));
    await order('the archive', () => collectArchive(world, revision, this.#snapshots));
    if (world.violation !== undefined) return;
    world.trace('run', `in order: revision ${revision}`);
    this.#judge(tree ?? '');
    await this.#snapshots.judge();
  }

  async #v2Tree(): Promise<string> {
    if (!this.#hasV2) return '';
    const trees = await Promise.all(
      this.#cluster.members.map(async ({ clientURL: url }) => {
        const { tls } = this.#world.deployment;
        const request = openRequest({ url: `${url}/v2/keys/?recursive=true&sorted=true`, tls });
        return Buffer.from((await exchange(request, { stallMs: 5000 })).body)
          .toString()
          .trim();
      }),
    );
    if (new Set(trees).size !== 1) throw new Error(trees.join('\n'));
    return trees[0] ?? '';
  }

  #judge(v2Tree: string): void {
    const world = this.#world;
    world.judgeLater();
    checkAuditLogs(world, this.#cluster);
    checkWrites(world.history.operations, world.log, world.report);
    checkRegisters(world.history, world.report, (verdict) => world.count(`key ${verdict}`));
    for (const waiter of this.#waiters) world.count('v2 changes judged', waiter.judge());
    for (const value of this.#v2.flatMap(({ posted }) => posted)) {
      const times = v2Tree.split(`"value":"${value}"`).length - 1;
      if (times !== 1) world.report(times === 0 ? 'acknowledged-lost' : 'applied-twice', `v2 post ${value}`);
    }
    world.count('revisions', world.log.last);
    world.count('leases expired', world.leases.expired);
  }
}

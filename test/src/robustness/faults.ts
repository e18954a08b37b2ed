// Draws faults one by one. Each fault has a number, which determines its kind, victims and duration. A fault is injected, lasts a
// while and is healed; sometimes two overlap.
import { Draw } from '@quorate/simulator';
import { sleep } from '../harness/cluster.ts';
import type { RobustCluster } from './cluster.ts';
import { compact } from './maintenance.ts';
import type { RobustMember } from './member.ts';
import { type Impairment, type LinkTrouble, linkName, UNIMPAIRED } from './network.ts';
import { type FileKind, fileKinds } from './slow-writes.ts';
import { forceSnapshots } from './snapshot-faults.ts';
import { canTraceSyncs, SyncTracer } from './sync-trouble.ts';
import type { World } from './world.ts';

type Heal = () => Promise<void>;

interface Strike {
  readonly draw: Draw;
  readonly victim: RobustMember;
  readonly durationMs: number;
}

interface Fault {
  readonly weight: number;
  /** Whether this machine, this network and these members allow it; absent: always. */
  possible?(cluster: RobustCluster): boolean;
  strike(this: void, cluster: RobustCluster, strike: Strike, world: World): Promise<Heal>;
}

const needs =
  (trouble: LinkTrouble) =>
  ({ network }: RobustCluster): boolean =>
    network.can.has(trouble);
const hasWitness = ({ bucket }: RobustCluster): boolean => bucket !== undefined;
const hasVolumes = ({ members }: RobustCluster): boolean => members.every(({ volume }) => volume.isOwn);
/** The failed syncs that are tolerated from a member that is about to exit. */
const FORGIVEN_SYNCS = 3;
/** Long enough for a member without its peer to try to take the record. */
const TAKING_MS = 2000;
const NOTHING: Heal = async () => {};

function cutsBetween(
  members: readonly RobustMember[],
  isCut: (from: RobustMember, to: RobustMember) => boolean,
): ReadonlySet<string> {
  return new Set(
    members.flatMap((from) =>
      members.filter((to) => to !== from && isCut(from, to)).map((to) => linkName(from.name, to.name)),
    ),
  );
}

function cut(
  cluster: RobustCluster,
  isCut: (from: RobustMember, to: RobustMember) => boolean,
): Promise<Heal> {
  const cuts = cutsBetween(cluster.members, isCut);
  return cluster.trouble({ conditions: { cuts, impaired: new Map() } });
}

function impair(
  cluster: RobustCluster,
  victims: readonly RobustMember[],
  change: Partial<Impairment>,
): Promise<Heal> {
  const impaired = new Map(victims.map(({ name }) => [name, { ...UNIMPAIRED, ...change }]));
  return cluster.trouble({ conditions: { cuts: new Set(), impaired }, isSlow: true });
}

function others(cluster: RobustCluster, victim: RobustMember): RobustMember[] {
  return cluster.members.filter((member) => member !== victim);
}

async function killAll(cluster: RobustCluster, victims: readonly RobustMember[]): Promise<Heal> {
  await Promise.all(victims.map((victim) => cluster.kill(victim)));
  return async () => {
    for (const victim of victims) if (!victim.running) cluster.startMember(victim);
  };
}

/** A fault of a member's disk, which may make it exit. Afterwards the member is restarted, by force if necessary. */
async function diskTrouble(
  cluster: RobustCluster,
  victim: RobustMember,
  begin: () => Promise<void>,
  end: () => Promise<void>,
  world: World,
): Promise<Heal> {
  const heal = await cluster.trouble({ ill: new Set([victim]), isSlow: true });
  victim.mayEnd = true;
  await begin();
  return async () => {
    world.count(victim.running ? 'lived through a disk fault' : 'ended by a disk fault');
    await cluster.kill(victim);
    await end();
    cluster.startMember(victim);
    await heal();
  };
}

async function traced(
  cluster: RobustCluster,
  victim: RobustMember,
  trace: (pid: number) => SyncTracer,
  world: World,
): Promise<Heal> {
  const heal = await cluster.trouble({ isSlow: true });
  const tracer = trace(victim.pid);
  victim.tracer = tracer;
  return async () => {
    world.count('slow syncs', await tracer.stop());
    await heal();
  };
}

async function slowWrites(
  cluster: RobustCluster,
  victims: readonly RobustMember[],
  kind: FileKind,
  draw: Draw,
  world: World,
): Promise<Heal> {
  const heal = await cluster.trouble({ isSlow: true });
  const delayMs = draw.pick([30, 100, 300]);
  world.trace('fault', `${kind}: writes take ${delayMs} ms more`);
  for (const victim of victims) victim.slowWrites?.start(kind, delayMs);
  return () => {
    for (const victim of victims) world.count(`slow writes: ${kind}`, victim.slowWrites?.stop() ?? 0);
    return heal();
  };
}

/** Cuts off one member or both from the witness. Requests that hang are applied when the outage ends. */
function bucketOutage(cluster: RobustCluster, { draw, victim }: Strike): Heal {
  const kind = draw.pick(['hang', 'refuse'] as const);
  const victims = draw.chance(0.5) ? [victim] : cluster.members;
  const ends = victims.map((member) => cluster.bucket?.cutOff(member, kind));
  cluster.changed();
  return async () => {
    for (const end of ends) end?.();
    cluster.changed();
  };
}

/** Kills, stops, freezes or isolates a member. */
async function takeAway(
  cluster: RobustCluster,
  victim: RobustMember,
  draw: Draw,
  world: World,
): Promise<Heal> {
  const way = draw.pick(['killed', 'stopped', 'frozen', 'isolated'] as const);
  world.trace('fault', `${victim.name} is ${way}`);
  if (way === 'isolated') return cut(cluster, (from, to) => from === victim || to === victim);
  if (way === 'frozen') {
    cluster.pause(victim);
    return async () => cluster.resume(victim);
  }
  await (way === 'killed' ? cluster.kill(victim) : cluster.stop(victim));
  return async () => cluster.startMember(victim);
}

/** Takes a member of a protected pair away, until writes go on. */
async function failOver(cluster: RobustCluster, { draw, victim }: Strike, world: World): Promise<Heal> {
  await cluster.protected();
  const heal = await takeAway(cluster, victim, draw, world);
  if (await cluster.writes()) world.count('failovers');
  return heal;
}

export const FAULTS = {
  partition: {
    weight: 3,
    strike: (cluster, { draw }) => {
      const side = new Map(cluster.members.map((member) => [member, draw.chance(0.5)]));
      return cut(cluster, (from, to) => side.get(from) !== side.get(to));
    },
  },
  minority: {
    weight: 2,
    strike: (cluster, { draw }) => {
      const few = new Set<RobustMember>();
      while (few.size < Math.floor((cluster.members.length - 1) / 2)) few.add(draw.pick(cluster.members));
      return cut(cluster, (from, to) => few.has(from) !== few.has(to));
    },
  },
  isolateAll: { weight: 1, strike: (cluster) => cut(cluster, () => true) },
  isolateLeader: {
    weight: 3,
    strike: async (cluster, { victim }) => {
      const leader = (await cluster.leader()) ?? victim;
      return cut(cluster, (from, to) => from === leader || to === leader);
    },
  },
  oneWay: {
    weight: 2,
    strike: (cluster, { draw, victim }) => {
      const inward = draw.chance(0.5);
      return cut(cluster, (from, to) => (inward ? to : from) === victim);
    },
  },
  oneLink: {
    weight: 1,
    strike: (cluster, { draw, victim }) => {
      const other = draw.pick(others(cluster, victim));
      return cut(cluster, (from, to) => from === victim && to === other);
    },
  },
  flapping: {
    weight: 2,
    strike: async (cluster, { draw, victim, durationMs }) => {
      const everyMs = draw.between(100, 800);
      const untilMs = performance.now() + durationMs;
      const flap = async (): Promise<void> => {
        while (performance.now() < untilMs) {
          const heal = await cut(cluster, (from, to) => from === victim || to === victim);
          await sleep(everyMs);
          await heal();
          await sleep(everyMs);
        }
      };
      const over = flap();
      return () => over;
    },
  },
  delay: {
    weight: 2,
    possible: needs('delay'),
    strike: (cluster, { draw }) => impair(cluster, cluster.members, { delayMs: draw.pick([20, 100, 200]) }),
  },
  loss: {
    weight: 2,
    possible: needs('loss'),
    strike: (cluster, { draw }) => impair(cluster, cluster.members, { loss: draw.pick([0.02, 0.1, 0.1]) }),
  },
  bandwidth: {
    weight: 1,
    possible: needs('bandwidth'),
    strike: (cluster, { draw, victim }) =>
      impair(cluster, draw.chance(0.5) ? [victim] : cluster.members, {
        bytesPerSecond: draw.pick([16_000, 64_000, 256_000]),
      }),
  },
  kill: { weight: 3, strike: (cluster, { victim }) => killAll(cluster, [victim]) },
  killLeader: {
    weight: 2,
    strike: async (cluster, { victim }) => killAll(cluster, [(await cluster.leader()) ?? victim]),
  },
  killTwo: {
    weight: 1,
    strike: (cluster, { draw, victim }) => killAll(cluster, [victim, draw.pick(others(cluster, victim))]),
  },
  killEverybody: { weight: 1, strike: (cluster) => killAll(cluster, cluster.members) },
  pause: {
    weight: 3,
    strike: async (cluster, { draw, victim }) => {
      const paused = draw.chance(0.5) ? ((await cluster.leader()) ?? victim) : victim;
      cluster.pause(paused);
      return async () => cluster.resume(paused);
    },
  },
  pauseMany: {
    weight: 1,
    strike: async (cluster, { draw }) => {
      const paused = cluster.members.filter(() => draw.chance(0.6));
      for (const member of paused) cluster.pause(member);
      return async () => {
        for (const member of paused) cluster.resume(member);
      };
    },
  },
  rollingRestart: {
    weight: 1,
    strike: async (cluster, { draw }) => {
      for (const member of cluster.members) {
        await (draw.chance(0.5) ? cluster.stop(member) : cluster.kill(member));
        cluster.startMember(member);
        await sleep(draw.between(500, 2000));
      }
      return NOTHING;
    },
  },
  replace: {
    weight: 1,
    strike: async (cluster, { draw, victim }, { deployment }) => {
      await (deployment.features.selfHeal && draw.chance(0.7)
        ? cluster.wipe(victim)
        : cluster.replace(victim));
      return NOTHING;
    },
  },
  transfer: {
    weight: 2,
    strike: async (cluster, { draw, durationMs }, world) => {
      const untilMs = performance.now() + durationMs;
      do {
        const leader = await cluster.leader();
        if (leader === undefined) break;
        const target = draw.pick(others(cluster, leader));
        try {
          const { header } = await cluster.status(target);
          await cluster.call([leader], (client, timeoutMs) =>
            client.maintenance.moveLeader(header?.memberId ?? 0n, { timeoutMs }),
          );
          world.count('leader transfer');
        } catch (error) {
          world.trace('fault', `leader transfer: ${String(error)}`);
        }
      } while (performance.now() < untilMs && draw.chance(0.6));
      return NOTHING;
    },
  },
  compaction: {
    weight: 2,
    strike: async (cluster, { draw, durationMs }, world) => {
      const untilMs = performance.now() + durationMs;
      while (performance.now() < untilMs) {
        const revision = world.log.last - draw.pick([0, 0, 5, 50]);
        try {
          await compact(world, cluster, { revision, physical: draw.chance(0.3) });
        } catch (error) {
          world.trace('fault', `compaction at ${revision}: ${String(error)}`);
        }
        await sleep(draw.between(20, 400));
      }
      return NOTHING;
    },
  },
  fullDisk: {
    weight: 1,
    possible: hasVolumes,
    strike: (cluster, { victim }, world) =>
      diskTrouble(
        cluster,
        victim,
        () => victim.volume.fill(),
        async () => victim.volume.unfill(),
        world,
      ),
  },
  readOnlyDisk: {
    weight: 1,
    possible: hasVolumes,
    strike: (cluster, { victim }, world) =>
      diskTrouble(
        cluster,
        victim,
        () => victim.volume.abort(),
        () => victim.volume.repair(),
        world,
      ),
  },
  failingSync: {
    weight: 1,
    possible: () => canTraceSyncs,
    strike: async (cluster, { victim }, world) => {
      const { life } = victim;
      let tracer: SyncTracer | undefined;
      const heal = await diskTrouble(
        cluster,
        victim,
        async () => {
          tracer = SyncTracer.failing(victim.pid);
          victim.tracer = tracer;
        },
        async () => {},
        world,
      );
      return async () => {
        const hasLived = victim.running && victim.life === life;
        const failed = (await tracer?.stop()) ?? 0;
        world.count('failed syncs', failed);
        if (hasLived && failed > FORGIVEN_SYNCS && victim.kind === 'ours')
          world.report('failed-sync', `${victim.name} lives on after ${failed} syncs have failed`);
        await heal();
      };
    },
  },
  slowSync: {
    weight: 2,
    possible: () => canTraceSyncs,
    strike: (cluster, { draw, victim }, world) => {
      const delayMs = draw.pick([20, 100, 500]);
      return traced(cluster, victim, (pid) => SyncTracer.slow(pid, delayMs), world);
    },
  },
  slowWrites: {
    weight: 4,
    possible: ({ hasSlowWrites }) => hasSlowWrites,
    strike: (cluster, { draw, victim }, world) => {
      const kind = draw.pick(fileKinds(world.deployment.features));
      return slowWrites(cluster, draw.chance(0.5) ? [victim] : cluster.members, kind, draw, world);
    },
  },
  snapshots: {
    weight: 2,
    // A Go leader keeps 5000 entries for a follower.
    possible: ({ ours, members }) => members.length >= 3 && ours.length === members.length,
    strike: async (cluster, { draw, victim }, world) => {
      // The output of carried streams then waits for their audit records.
      const heal = await slowWrites(cluster, [victim], 'audit', draw, world);
      const isolate = (): Promise<Heal> => cut(cluster, (from, to) => from === victim || to === victim);
      world.count('snapshots forced', await forceSnapshots(cluster, victim, isolate));
      return heal;
    },
  },
  clock: {
    weight: 1,
    possible: ({ hasClocks }) => hasClocks,
    strike: async (cluster, { draw, victim }) => {
      cluster.setClock(victim, draw.pick([-3600, -30, 30, 3600]));
      return async () => cluster.setClock(victim, 0);
    },
  },
  failover: { weight: 8, possible: hasWitness, strike: failOver },
  /** The first member to fail returns while the other is down. It lacks writes, so it must not serve. */
  holderKilled: {
    weight: 5,
    possible: hasWitness,
    strike: async (cluster, strike, world) => {
      const heal = await failOver(cluster, strike, world);
      const restart = await killAll(cluster, others(cluster, strike.victim));
      await heal();
      await sleep(TAKING_MS);
      return restart;
    },
  },
  bucket: {
    weight: 3,
    possible: hasWitness,
    strike: async (cluster, strike) => bucketOutage(cluster, strike),
  },
  /** The outage ends first or last, so a late write may meet a member that is alone, or a pair that is whole again. */
  bucketAndMember: {
    weight: 6,
    possible: hasWitness,
    strike: async (cluster, strike, world) => {
      const { draw } = strike;
      const heals = [
        bucketOutage(cluster, strike),
        await takeAway(cluster, draw.pick(cluster.members), draw, world),
      ];
      await sleep(TAKING_MS);
      return async () => {
        for (const heal of draw.chance(0.5) ? heals : heals.reverse()) {
          await heal();
          await cluster.writes();
        }
      };
    },
  },
} as const satisfies Record<string, Fault>;

export type FaultKind = keyof typeof FAULTS;
export const FAULT_KINDS = Object.keys(FAULTS) as FaultKind[];

const ALONGSIDE: readonly FaultKind[] = [
  'isolateLeader',
  'oneWay',
  'oneLink',
  'delay',
  'loss',
  'compaction',
  'bucket',
];

export interface FaultTimes {
  readonly meanDurationMs: number;
  readonly maxDurationMs: number;
  /** The longest pause between healing one fault and injecting the next. */
  readonly pauseMs: number;
}

export class Faults {
  readonly #world: World;
  readonly #cluster: RobustCluster;
  readonly #weights: Record<FaultKind, number>;
  /** The weights of the faults that can be injected on top of another: some link faults, and compaction. */
  readonly #alongside: Record<FaultKind, number>;
  readonly #times: FaultTimes;
  #stopped = false;

  constructor(world: World, cluster: RobustCluster, kinds: readonly FaultKind[], times: FaultTimes) {
    this.#world = world;
    this.#cluster = cluster;
    this.#times = times;
    const weigh = (kind: FaultKind): number => {
      const fault: Fault = FAULTS[kind];
      return kinds.includes(kind) && (fault.possible?.(cluster) ?? true) ? fault.weight : 0;
    };
    const table = (weight: (kind: FaultKind) => number): Record<FaultKind, number> =>
      Object.fromEntries(FAULT_KINDS.map((kind) => [kind, weight(kind)])) as Record<FaultKind, number>;
    this.#weights = table(weigh);
    this.#alongside = table((kind) => (ALONGSIDE.includes(kind) ? weigh(kind) : 0));
  }

  /** Kinds that can happen. */
  get kinds(): FaultKind[] {
    return FAULT_KINDS.filter((kind) => this.#weights[kind] > 0);
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Injects one fault of this kind, if it can happen, and heals it at once. The next `restMs` are left to the other kinds. */
  async once(kind: FaultKind, restMs: number): Promise<void> {
    const weight = this.#weights[kind];
    if (weight === 0) return;
    await this.#heal([await this.#strike(0, 0, this.#weights, kind)]);
    if (this.kinds.length > 1) this.#weights[kind] = 0;
    setTimeout(() => (this.#weights[kind] = weight), restMs).unref();
  }

  async run(): Promise<void> {
    const times = new Draw(this.#world.seed, 'fault times');
    for (let number = 0; !this.#stopped;) {
      await sleep(times.between(0, this.#times.pauseMs));
      if (this.#stopped) return;
      const durationMs = Math.min(
        200 + times.exponential(this.#times.meanDurationMs),
        this.#times.maxDurationMs,
      );
      const heals = [await this.#strike(number++, durationMs, this.#weights)];
      if (times.chance(0.2)) heals.push(await this.#strike(number++, durationMs, this.#alongside));
      await this.#wait(durationMs);
      // Most faults are shorter than the limit for liveness, so half of a pair's last until it has served during them.
      if (hasWitness(this.#cluster) && times.chance(0.5)) await this.#cluster.writes();
      await this.#heal(heals.reverse());
    }
  }

  async #heal(heals: readonly Heal[]): Promise<void> {
    for (const heal of heals) await heal();
    await this.#cluster.restartAll();
    this.#world.trace('fault', 'healed');
    await this.#cluster.checkForHangs();
    await this.#settled();
  }

  async #strike(
    number: number,
    durationMs: number,
    weights: Readonly<Record<FaultKind, number>>,
    chosen?: FaultKind,
  ): Promise<Heal> {
    const draw = new Draw(this.#world.seed, 'fault', number);
    const kind = chosen ?? draw.weighted<FaultKind>(weights);
    if (kind === undefined) return NOTHING;
    const victim = draw.pick(this.#cluster.members);
    this.#world.count(`fault ${kind}`);
    this.#world.trace('fault', `#${number} ${kind} ${victim.name} ${durationMs.toFixed(0)} ms`);
    const fault: Fault = FAULTS[kind];
    return fault.strike(this.#cluster, { draw, victim, durationMs }, this.#world);
  }

  async #wait(durationMs: number): Promise<void> {
    const untilMs = performance.now() + durationMs;
    while (performance.now() < untilMs && !this.#stopped) await sleep(20);
  }

  /** The next fault waits until the cluster has recovered from the last one: all members listen and a write has succeeded. */
  async #settled(): Promise<void> {
    const { availability } = this.#cluster;
    const before = availability.gaps.length;
    while (availability.gaps.length === before && this.#world.violation === undefined && !this.#stopped)
      await sleep(20);
  }
}

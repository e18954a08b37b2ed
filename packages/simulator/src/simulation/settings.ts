// The settings of a run. They are drawn from the seed, or partly given by hand. This is swarm testing: each seed leaves most
// kinds of faults out, so that some runs are quiet, some have many faults of one kind, and some have many of all kinds.
import type { LimitValues } from '@quorate/base';
import { Draw } from './draw.ts';
import type { Moment } from './moments.ts';
import { drawProfile, type Profile, profileOf, smallQueues } from './profiles.ts';
import { TURN_MS } from './scheduler.ts';
import { drawLimits, SIMULATED_LIMITS } from './small-limits.ts';

/** Kinds of faults, each with its weight among the others; 0 leaves it out. */
export interface FaultWeights {
  /** Power lost at one of the next disk operations: what was not synced is lost, kept or torn. */
  readonly powerLoss: number;
  /** The process ends; what it wrote is in the page cache. */
  readonly kill: number;
  /** A graceful stop. */
  readonly stop: number;
  /** All members are stopped gracefully, one after the other or at once. */
  readonly restartAll: number;
  /** A bit flips in the WAL or a snapshot file, or a write is misdirected. It affects one machine at a time. */
  readonly rot: number;
  /** A sector of the WAL reads as zeros. No seed draws it, because a member may take it for a torn write. */
  readonly zeroedSector: number;
  /** Power lost on all machines at once. */
  readonly blackout: number;
  /** A partition into two groups. */
  readonly partition: number;
  /** One machine cannot send, or cannot receive. */
  readonly oneWay: number;
  /** A link that goes up and down. */
  readonly flapping: number;
  /** The leader is partitioned from all other members. */
  readonly isolateLeader: number;
  /** Leaders are partitioned one after the other, each with a long uncommitted tail, while the previous leader reconnects. */
  readonly divergentLogs: number;
  /** Syncs take long. */
  readonly slowDisk: number;
  /** Writes or syncs fail with EIO. */
  readonly failingDisk: number;
  /** Writes fail with ENOSPC, without warning. */
  readonly fullDisk: number;
  /** Another program takes nearly all free space, which the member can measure. */
  readonly fillingDisk: number;
  /** No sync ends for several seconds. */
  readonly hungDisk: number;
  /** A burst of requests at one member; see `floods.ts`. */
  readonly flood: number;
  /** A process is paused, as by SIGSTOP. */
  readonly pause: number;
  readonly wallJump: number;
  readonly leaderTransfer: number;
  /** A learner that never starts is added, a member's URLs are changed, the learner is removed. */
  readonly membership: number;
  /** A member is removed, and another takes its place: on the emptied machine or a new one, as a voter or a learner first. */
  readonly replaceMember: number;
  /** Adds a member on a new machine. */
  readonly growCluster: number;
  /** Removes a member and its machine. */
  readonly shrinkCluster: number;
  readonly compaction: number;
  /** A minority is partitioned from the others, which keep a quorum. Half of the clients stay with the minority. */
  readonly minority: number;
  /** The leader and a follower pause for several election timeouts, and resume partitioned from the others. */
  readonly pauseLeader: number;
}

export type FaultKind = keyof FaultWeights;

/** Kinds of operations of clients, each with its weight. */
export interface OperationWeights {
  readonly put: number;
  readonly get: number;
  readonly serializableGet: number;
  readonly range: number;
  readonly delete: number;
  readonly deleteRange: number;
  /** Compare-and-swap of one key. */
  readonly swap: number;
  /** Several keys at once. */
  readonly multi: number;
  readonly oldRange: number;
  /** A range with filters, a sort order, a limit, `keysOnly` or `countOnly`. */
  readonly rangeOptions: number;
  readonly lease: number;
  readonly v2Put: number;
  readonly v2Get: number;
  readonly v2Delete: number;
  readonly v2Swap: number;
  readonly v2Create: number;
  readonly v2Post: number;
  readonly v2Ttl: number;
}

export type OperationKind = keyof OperationWeights;

/** What happens to a cluster that runs --self-heal; see `healing/incidents.ts`. */
export type Incident =
  | 'wipe'
  | 'damage'
  | 'scale'
  | 'revive'
  | 'recover'
  | 'recoverTooEarly'
  | 'recoverTwice'
  | 'recoverApart'
  | 'overrule'
  | 'advice'
  | 'copy'
  | 'namesake'
  | 'revert'
  | 'fork'
  | 'lateFork'
  | 'tornTail'
  | 'soleLostTail'
  | 'noRoom'
  | 'move'
  | 'copyElsewhere'
  | 'restore'
  | 'refound';

/** The settings other than the profile and the weights. */
export interface RunSettings {
  readonly members: number;
  /** Revisions, indexes and clocks start just below this number; 0: the cluster is new. See `age.ts`. */
  readonly startsBelow: number;
  /** Virtual time with clients and faults; the time to recover comes on top. */
  readonly durationMs: number;
  /**
   * Clients and faults are active in bursts of `burstMs`, with rests of `restMs` between them (`phases.ts`). A `restMs` of 0
   * means no rests.
   */
  readonly burstMs: number;
  readonly restMs: number;
  readonly networkMinMs: number;
  readonly networkMeanMs: number;
  readonly loss: number;
  readonly duplication: number;
  readonly reordering: boolean;
  /** Whether messages sent during a short partition are delivered after it instead of dropped. */
  readonly cutsHold: boolean;
  /** Mean duration of a sync; 0: none. */
  readonly syncMeanMs: number;
  readonly backendCommitIntervalMs: number;
  readonly backendCommitDurationMs: number;
  readonly walSegmentBytes: number;
  readonly snapshotCount: number;
  readonly snapshotCatchUpEntries: number;
  /** Snapshot transfers stall until this world time. Each then completes at the same moment as its retries. */
  readonly snapshotStallMs: number;
  readonly preVote: boolean;
  /** Size of an append message, which always holds at least one entry; 0: the product's limit. */
  readonly appendBytes: number;
  /** Append messages in flight to a follower; 0: the product's limit. */
  readonly inflightAppends: number;
  /** The limits of queues and windows that differ from the product's. */
  readonly limits: LimitValues;
  /** The other limits that differ; see `small-limits.ts`. */
  readonly smallLimits: LimitValues;
  /** How long deferred work waits for the next turn of the event loop. */
  readonly turnMs: number;
  /** Whether the backend often takes only a part of a compaction's batch, as LMDB's does. */
  readonly partialRemovals: boolean;
  /** Watches of an unused key that each of the first two watchers keeps on its stream. */
  readonly idleWatches: number;
  /** Whether some client calls come with a burst of new connections, for which the member pauses its long, time-sliced tasks. */
  readonly crowds: boolean;
  /** The prefix quota on the keys that floods write; 0: none. */
  readonly prefixQuotaKeys: number;
  /** Clocks run at rates between 1 − drift and 1 + drift. */
  readonly clockDrift: number;
  readonly leaseCheckpointIntervalMs: number;
  /** Deletes of more keys than this are applied in steps, with faults and reads in between. */
  readonly deleteStepKeys: number;
  readonly clients: number;
  /** Requests a client has in flight at most. */
  readonly pipeline: number;
  /** Mean time between a client's requests. */
  readonly thinkMeanMs: number;
  readonly keys: number;
  /** The share of requests that are drawn from the whole API instead of `operations`. With 0, `ModelChecker` does not run. */
  readonly drawnShare: number;
  readonly watchers: number;
  readonly v2Watchers: number;
  /** How many users at a time have permissions granted and revoked; 0 leaves auth disabled. */
  readonly tenants: number;
  readonly faultMeanMs: number;
  /** Mean duration of a partition or a disk fault. */
  readonly faultLengthMs: number;
  /** Mean time for which a process that ended is down. */
  readonly restartMeanMs: number;
  /** `--corrupt-check-time`; 0: members do not compare their hashes. */
  readonly corruptCheckMs: number;
  /** Whether members upload to an archive, which is then restored and compared. */
  readonly archive: boolean;
  /** Whether the members have --witness-url. Such a run is mostly a pair, which grows and shrinks; see `pair-run.ts`. */
  readonly witness: boolean;
  /** Whether the members run --self-heal. Such a run has incidents in place of the faults and operations. */
  readonly selfHeal: boolean;
  /** The incidents in order, on `members` founders. If there are none, the seed draws both. */
  readonly incidents: readonly Incident[];
  /**
   * An operator's steps, or `drawn`, to be compared with and without --self-heal; see `healing/runbooks`.
   * Or the events of an outage, or `outage` or `pair-outage` to draw them; see `healing/outages`. Empty for any other run.
   */
  readonly runbook: string;
  /** `--quota-backend-bytes`; 0: etcd's default, which is never reached. */
  readonly quotaBytes: number;
  /** Share of restarts with other flags than the first start. */
  readonly otherSettings: number;
  /** Half of the faults wait for one of these Raft state changes, and hit the member in which it happens. */
  readonly moments: readonly Moment[];
  /** The sequence numbers of the faults and operations to leave out, for shrinking a failure. */
  readonly skipFaults: readonly number[];
  readonly skipOperations: readonly number[];
}

export interface SimSettings extends RunSettings {
  readonly profile: Profile;
  readonly faults: FaultWeights;
  readonly operations: OperationWeights;
}

const BASIC_FAULTS = {
  powerLoss: 3,
  kill: 2,
  stop: 1,
  blackout: 1,
  partition: 2,
  oneWay: 1,
  flapping: 1,
  isolateLeader: 2,
  slowDisk: 2,
  failingDisk: 1,
  fullDisk: 1,
  pause: 2,
  wallJump: 1,
  leaderTransfer: 2,
  membership: 1,
  compaction: 2,
};

/** These use a separate random stream from `BASIC_FAULTS`, so that existing seeds keep their draws of those. */
const MORE_FAULTS = {
  replaceMember: 1,
  growCluster: 1,
  shrinkCluster: 1,
  restartAll: 1,
  rot: 1,
};

const BASIC_OPERATIONS = {
  put: 6,
  get: 6,
  serializableGet: 2,
  range: 2,
  delete: 2,
  deleteRange: 1,
  swap: 3,
  multi: 2,
  oldRange: 1,
  lease: 3,
  v2Put: 2,
  v2Get: 2,
  v2Delete: 1,
  v2Swap: 1,
  v2Create: 1,
  v2Post: 1,
  v2Ttl: 1,
};

function thinned<K extends string>(
  draw: Draw,
  weights: Readonly<Record<K, number>>,
  keep: number,
): Record<K, number> {
  const entries = Object.entries(weights) as [K, number][];
  const kept = entries.map(([name, weight]): [K, number] => [
    name,
    draw.chance(keep) ? weight * draw.between(0.3, 3) : 0,
  ]);
  return Object.fromEntries(kept) as Record<K, number>;
}

const MORE_OPERATIONS = { rangeOptions: 2 };

/** The given weights, with 0 for every kind that is not given. */
function named<K extends string>(all: Readonly<Record<K, number>>, given: Partial<Record<K, number>>) {
  const none = Object.fromEntries(Object.keys(all).map((kind) => [kind, 0])) as Record<K, number>;
  return { ...none, ...given };
}

/** Settings that override the drawn ones. If `faults` or `operations` is given, the kinds that it omits get the weight 0. */
export type GivenSettings = Partial<Omit<SimSettings, 'faults' | 'operations'>> & {
  readonly faults?: Partial<FaultWeights>;
  readonly operations?: Partial<OperationWeights>;
};

/** Gives about half of the seeds a long run, with rests between bursts of activity. The active time is `busyMs` either way. */
function drawPhases(seed: number, busyMs: number): Pick<SimSettings, 'durationMs' | 'burstMs' | 'restMs'> {
  const draw = new Draw(seed, 'phases');
  const restMs = draw.pick([0, 0, 600_000, 1_800_000]);
  const bursts = draw.pick([2, 4]);
  const burstMs = busyMs / bursts;
  return { durationMs: restMs === 0 ? busyMs : bursts * (burstMs + restMs), burstMs, restMs };
}

/** The product's own limits, on an idle machine. */
export const FULL_SIZE = {
  smallLimits: {},
  turnMs: TURN_MS,
  partialRemovals: false,
  idleWatches: 0,
  crowds: false,
};

/** Draws the small limits and the load that make a small run take the code paths of a huge cluster. */
function drawThresholds(seed: number): Pick<SimSettings, keyof typeof FULL_SIZE> {
  const draw = new Draw(seed, 'thresholds');
  return {
    turnMs: draw.pick([TURN_MS, 0.5]),
    partialRemovals: draw.chance(0.7),
    idleWatches: draw.pick([0, 100, 100]),
    smallLimits: drawLimits(seed, SIMULATED_LIMITS, draw.pick([0.05, 0.2, 0.5, 0.8])),
    crowds: draw.chance(0.3),
  };
}

/** The settings of the `mixed` profile. */
function drawMixed(seed: number): SimSettings {
  const draw = new Draw(seed, 'settings');
  const more = new Draw(seed, 'more settings');
  const load = new Draw(seed, 'load');
  const members = draw.pick([1, 3, 3, 3, 3, 5]);
  const mood = draw.pick(['quiet', 'some', 'some', 'some', 'storm'] as const);
  const faultKinds = mood === 'quiet' ? 0 : mood === 'some' ? 0.3 : 0.8;
  const drawn: SimSettings = {
    profile: 'mixed',
    members,
    startsBelow: 0,
    durationMs: draw.pick([20_000, 40_000, 60_000, 120_000]),
    burstMs: 0,
    restMs: 0,
    networkMinMs: draw.pick([0.1, 0.1, 1, 20]),
    networkMeanMs: draw.pick([0.3, 1, 5, 30]),
    loss: draw.pick([0, 0, 0, 0.01, 0.1]),
    duplication: draw.pick([0, 0, 0.02, 0.2]),
    reordering: draw.chance(0.5),
    cutsHold: new Draw(seed, 'cuts').chance(0.5),
    syncMeanMs: draw.pick([0, 0, 0.2, 1, 5, 15]),
    backendCommitIntervalMs: draw.pick([10, 100, 100, 1000]),
    backendCommitDurationMs: draw.pick([0, 3, 50]),
    walSegmentBytes: draw.pick([4096, 16_384, 262_144]),
    snapshotCount: draw.pick([10, 50, 300, 10_000]),
    snapshotCatchUpEntries: draw.pick([1, 10, 100, 5000]),
    preVote: draw.chance(0.8),
    snapshotStallMs: 0,
    appendBytes: 0,
    inflightAppends: 0,
    limits: load.chance(0.3) ? smallQueues(load) : {},
    ...FULL_SIZE,
    prefixQuotaKeys: load.pick([0, 0, 15]),
    clockDrift: draw.pick([0, 0, 0.01]),
    leaseCheckpointIntervalMs: draw.pick([2000, 10_000, 300_000]),
    deleteStepKeys: new Draw(seed, 'delete steps').pick([1, 2, 128]),
    clients: draw.whole(2, 8),
    pipeline: draw.pick([1, 1, 2, 6]),
    thinkMeanMs: draw.pick([20, 100, 100, 400]),
    keys: draw.pick([2, 4, 8, 20]),
    drawnShare: new Draw(seed, 'drawn share').pick([0.1, 0.2, 0.3]),
    watchers: draw.whole(0, 5),
    faultMeanMs: draw.pick([500, 1500, 4000, 10_000]),
    faultLengthMs: 5000,
    restartMeanMs: draw.pick([30, 300, 2000, 5000]),
    archive: false,
    witness: false,
    selfHeal: false,
    incidents: [],
    runbook: '',
    corruptCheckMs: more.pick([0, 0, 1000, 5000]),
    v2Watchers: more.pick([0, 0, 1, 3]),
    quotaBytes: more.pick([0, 0, 0, 0, 30_000, 60_000]),
    otherSettings: more.pick([0, 0, 0.3, 1]),
    faults: {
      ...thinned(draw, BASIC_FAULTS, faultKinds),
      ...thinned(more, MORE_FAULTS, faultKinds),
      ...thinned(new Draw(seed, 'divergence'), { divergentLogs: 3 }, mood === 'quiet' ? 0 : 0.5),
      ...thinned(load, { fillingDisk: 1, hungDisk: 1, flood: 2 }, faultKinds),
      zeroedSector: 0,
      minority: 0,
      pauseLeader: 0,
    },
    moments: [],
    operations: { ...thinned(draw, BASIC_OPERATIONS, 0.7), ...thinned(more, MORE_OPERATIONS, 0.7) },
    tenants: new Draw(seed, 'auth').pick([0, 0, 0, 1, 2]),
    skipFaults: [],
    skipOperations: [],
  };
  return { ...drawn, ...drawPhases(seed, drawn.durationMs) };
}

/**
 * A kind of fault or operation that a profile does not name keeps this share of its weight, so that features are still tested
 * together.
 */
const BACKGROUND_SHARE = 0.05;

function focused<K extends string>(
  draw: Draw,
  mixed: Readonly<Record<K, number>>,
  focus?: Partial<Record<K, number>>,
): Record<K, number> {
  if (focus === undefined) return mixed;
  const weights = (Object.keys(mixed) as K[]).map((kind) => [
    kind,
    (focus[kind] ?? 0) * draw.between(0.5, 2) + mixed[kind] * BACKGROUND_SHARE,
  ]);
  return Object.fromEntries(weights) as Record<K, number>;
}

/** Longer than the interval at which a healthy pair polls its witness. */
const PAIR_REST_MS = 60_000;

/** Mostly two founders. Rests are shortened, because an idle pair only repeats its polls. */
function drawPair(
  seed: number,
  { durationMs, burstMs, restMs }: Pick<RunSettings, 'durationMs' | 'burstMs' | 'restMs'>,
): Partial<RunSettings> {
  const members = new Draw(seed, 'pair').pick([2, 2, 2, 2, 2, 3]);
  if (restMs === 0) return { members };
  const bursts = durationMs / (burstMs + restMs);
  return { members, restMs: PAIR_REST_MS, durationMs: bursts * (burstMs + PAIR_REST_MS) };
}

/** Adds partitions, changes of voters and long absences to a profile's faults, in proportion to their total weight. */
function pairFaults(seed: number, faults: FaultWeights): Partial<FaultWeights> {
  const draw = new Draw(seed, 'pair faults');
  const total = Math.max(
    1,
    Object.values(faults).reduce((sum, weight) => sum + weight, 0),
  );
  const shares = {
    isolateLeader: 0.3,
    oneWay: 0.05,
    kill: 0.1,
    growCluster: 0.04,
    shrinkCluster: 0.3,
    replaceMember: 0.04,
  };
  return Object.fromEntries(
    Object.entries(shares).map(([kind, share]) => [
      kind,
      faults[kind as FaultKind] + total * share * draw.pick([0.2, 1, 2]),
    ]),
  );
}

/**
 * One seed in this many starts an aged cluster (see `age.ts`). The number is coprime with `PROFILE_PERIOD`, so every profile gets
 * such seeds.
 */
const AGED_ONE_IN = 5;

/** The settings of a seed. A run with given faults or operations consists of those alone, unless it names a profile. */
export function drawSettings(seed: number, given: GivenSettings = {}): SimSettings {
  const isScripted = (given.faults ?? given.operations) !== undefined;
  const profile = given.profile ?? (isScripted ? 'mixed' : profileOf(seed));
  const mixed = drawMixed(seed);
  const draw = new Draw(seed, 'profile');
  const focus = drawProfile(profile, draw);
  const faults = focused(draw, mixed.faults, focus.faults);
  const operations = focused(draw, mixed.operations, focus.operations);
  const drawn = {
    ...mixed,
    ...focus,
    profile,
    ...(given.witness === true && drawPair(seed, { ...mixed, ...focus })),
  };
  // A run with a quota gets no tenants: compaction cannot reclaim the space of users and roles, so they would fill a tiny quota
  // for good.
  const hasQuota = (given.quotaBytes ?? drawn.quotaBytes) > 0;
  // Regression tests give faults, operations or a profile. Such runs get no drawn thresholds or age, so their recorded seeds keep
  // their timelines.
  const isRecorded = isScripted || given.profile !== undefined;
  const isAged = seed % AGED_ONE_IN === 0 && !(isRecorded || given.selfHeal || given.runbook);
  return {
    ...drawn,
    ...(isRecorded ? {} : drawThresholds(seed)),
    ...(isAged ? { startsBelow: seed % 2 === 1 ? 2 ** 31 : 2 ** 32 } : {}),
    ...(isScripted || hasQuota ? { tenants: 0 } : {}),
    ...(isScripted ? { drawnShare: 0 } : {}),
    ...given,
    faults:
      given.faults === undefined
        ? { ...faults, ...(given.witness === true && pairFaults(seed, faults)) }
        : named(faults, given.faults),
    operations: given.operations === undefined ? operations : named(operations, given.operations),
  };
}

// Swarm testing: a profile pushes one part of the product to an extreme for a short run. The seed still draws every value,
// and whatever the profile leaves open. Seeds take the profiles in turn, so any 24 consecutive seeds cover all of them.
import type { Draw } from './draw.ts';
import type { FaultWeights, OperationWeights, RunSettings } from './settings.ts';

/** Values in `faults` and `operations` are base weights, which the seed varies. */
type Focus = Partial<RunSettings> & {
  readonly faults?: Partial<FaultWeights>;
  readonly operations?: Partial<OperationWeights>;
};

/** Appends of one entry or a few, with little in flight, so that logs and commit indexes pass through every state. */
const tinyAppends = (draw: Draw): Focus => ({
  appendBytes: draw.pick([1, 1, 200]),
  inflightAppends: draw.pick([1, 4, 512]),
});

/**
 * Limits that a few dozen small requests reach. The time budget is 0, because reads take no virtual time and would never use up a
 * larger one.
 */
export function smallQueues(draw: Draw): RunSettings['limits'] {
  const maxQueuedRequests = draw.pick([8, 16]);
  const windowUnits = draw.pick([2, 4, 8]);
  return {
    maxQueuedRequests,
    MAX_WAITING_HASHES: 4,
    initialWindowUnits: windowUnits,
    minWindowUnits: windowUnits,
    smallestWindowUnits: windowUnits,
    probeUnits: windowUnits,
    spareUnits: draw.pick([1, 4]),
    TURN_BUDGET_MS: 0,
    PACED_UNAPPLIED_BYTES: 0,
    maxUnscreenedBytes: 600,
    maxWaitingRequestBytes: draw.pick([1500, 20_000]),
  };
}

/** Full queues, on a network that keeps the order of forwarded writes. */
const saturated = (draw: Draw): Focus => ({
  limits: smallQueues(draw),
  prefixQuotaKeys: 15,
  deleteStepKeys: 1,
  networkMinMs: 0.1,
  networkMeanMs: draw.pick([1, 5]),
  loss: 0,
  reordering: false,
  cutsHold: false,
  snapshotCatchUpEntries: 5000,
  clients: 4,
  pipeline: 6,
  thinkMeanMs: 200,
  operations: { put: 4, get: 2, swap: 1, lease: 3 },
});

const LEASE_WORKLOAD: Focus = {
  durationMs: 40_000,
  keys: 2,
  watchers: 0,
  drawnShare: 0.1,
  operations: { lease: 20, put: 1 },
};

const PROFILES = {
  elections: (draw) => ({
    members: draw.pick([3, 4, 5, 5, 7]),
    durationMs: 40_000,
    preVote: draw.chance(0.5),
    networkMeanMs: draw.pick([5, 30, 100]),
    syncMeanMs: draw.pick([0, 5, 15]),
    clients: 3,
    thinkMeanMs: 400,
    pipeline: 6,
    faultMeanMs: draw.pick([300, 700]),
    faultLengthMs: 800,
    restartMeanMs: draw.pick([30, 300]),
    faults: {
      kill: 4,
      powerLoss: 3,
      blackout: 0.5,
      isolateLeader: 1,
      minority: 1,
      pause: 1,
      leaderTransfer: 3,
    },
    moments: ['campaigned', 'voted', 'elected', 'transferring'],
  }),
  replication: (draw) => ({
    ...tinyAppends(draw),
    members: draw.pick([3, 3, 5]),
    durationMs: 30_000,
    networkMeanMs: draw.pick([1, 5, 30]),
    duplication: draw.pick([0, 0.2]),
    snapshotCount: 10_000,
    clients: 4,
    pipeline: 6,
    thinkMeanMs: 200,
    faultMeanMs: 800,
    faultLengthMs: 1500,
    faults: { isolateLeader: 2, minority: 2, divergentLogs: 1, leaderTransfer: 3, kill: 2, powerLoss: 1 },
    operations: { put: 3, get: 1 },
    moments: ['elected', 'halfReplicated', 'committed', 'appended', 'truncated'],
  }),
  reads: (draw) => ({
    members: draw.pick([3, 5, 5, 7]),
    networkMeanMs: draw.pick([5, 30]),
    clients: 8,
    pipeline: 6,
    thinkMeanMs: 200,
    faults: { minority: 3, pauseLeader: 1, isolateLeader: 1, leaderTransfer: 3, kill: 1, membership: 1 },
    operations: { put: 2, get: 4, range: 1 },
    moments: ['elected', 'committed', 'readRequested', 'transferring'],
  }),
  /** A sole voter, which has no peer to repair what it loses. */
  alone: (draw) => ({
    members: 1,
    syncMeanMs: draw.pick([0, 1, 15]),
    walSegmentBytes: draw.pick([4096, 262_144]),
    pipeline: 6,
    thinkMeanMs: 50,
    faultMeanMs: 400,
    faultLengthMs: 500,
    restartMeanMs: 100,
    faults: { powerLoss: 6, failingDisk: 2, kill: 1, slowDisk: 0.5, fullDisk: 0.2 },
  }),
  disks: () => ({
    pipeline: 6,
    faultMeanMs: 700,
    faultLengthMs: 800,
    restartMeanMs: 100,
    faults: {
      powerLoss: 4,
      failingDisk: 4,
      blackout: 1,
      kill: 1,
      slowDisk: 1,
      fullDisk: 0.5,
      fillingDisk: 0.5,
      hungDisk: 0.3,
    },
    moments: ['voted', 'appended', 'committed', 'truncated'],
  }),
  snapshots: (draw) => ({
    members: draw.pick([3, 5]),
    snapshotCount: 10,
    snapshotCatchUpEntries: draw.pick([1, 1, 10]),
    networkMeanMs: 30,
    duplication: 0.2,
    reordering: true,
    syncMeanMs: 5,
    faults: { slowDisk: 5, partition: 2, flapping: 2, powerLoss: 1, leaderTransfer: 1, isolateLeader: 1 },
    moments: ['snapshotSent', 'snapshotReceived'],
  }),
  membership: (draw) => ({
    ...tinyAppends(draw),
    members: draw.pick([2, 3, 3, 4]),
    durationMs: 40_000,
    snapshotCount: draw.pick([50, 300]),
    snapshotCatchUpEntries: 10,
    clients: 3,
    thinkMeanMs: 200,
    faultMeanMs: 700,
    faults: {
      replaceMember: 4,
      growCluster: 3,
      shrinkCluster: 3,
      membership: 4,
      kill: 1,
      minority: 1,
      leaderTransfer: 2,
    },
    moments: ['changeAppended', 'elected', 'joined'],
  }),
  leases: (draw) => ({
    ...LEASE_WORKLOAD,
    clients: 8,
    pipeline: 6,
    networkMeanMs: 5,
    syncMeanMs: 5,
    thinkMeanMs: draw.pick([100, 300]),
    faultMeanMs: 1200,
    faults: {
      kill: 2,
      partition: 3,
      isolateLeader: 3,
      minority: 2,
      slowDisk: 2,
      pauseLeader: 1,
      leaderTransfer: 2,
    },
    moments: ['elected', 'halfReplicated', 'transferring'],
  }),
  /** Leases are renewed so rarely that checkpoints fall in between. */
  checkpoints: () => ({
    ...LEASE_WORKLOAD,
    leaseCheckpointIntervalMs: 1000,
    clients: 32,
    pipeline: 1,
    thinkMeanMs: 2000,
    faultMeanMs: 4000,
    faults: { leaderTransfer: 2, isolateLeader: 1 },
  }),
  /** Members restart with other flags. */
  restarts: () => ({
    durationMs: 30_000,
    clients: 8,
    otherSettings: 1,
    preVote: true,
    faults: { restartAll: 3, kill: 3, stop: 3, wallJump: 1 },
    operations: { lease: 20, put: 2, get: 1, v2Ttl: 1 },
  }),
  hashes: () => ({
    clients: 6,
    keys: 4,
    otherSettings: 1,
    corruptCheckMs: 200,
    faultMeanMs: 500,
    faults: { compaction: 10, kill: 2 },
    operations: { put: 10, multi: 3, deleteRange: 1 },
  }),
  /** Deletes that are applied in steps, between reads, watches and crashes. */
  store: () => ({
    durationMs: 15_000,
    clients: 4,
    pipeline: 6,
    loss: 0,
    deleteStepKeys: 1,
    keys: 8,
    drawnShare: 0.5,
    watchers: 5,
    backendCommitIntervalMs: 10,
    thinkMeanMs: 50,
    faultMeanMs: 700,
    restartMeanMs: 100,
    faults: { kill: 1 },
    operations: { put: 6, multi: 3, swap: 2, deleteRange: 3, serializableGet: 3, range: 3, rangeOptions: 3 },
  }),
  quota: () => ({
    quotaBytes: 30_000,
    clients: 8,
    keys: 4,
    thinkMeanMs: 50,
    faultMeanMs: 2000,
    faults: { kill: 2, partition: 1, replaceMember: 2, shrinkCluster: 0.5 },
    operations: { put: 6, multi: 2, swap: 1, get: 1 },
  }),
  rot: (draw) => ({
    snapshotCount: draw.pick([50, 50, 10_000]),
    faults: { rot: 8, kill: 1, partition: 1, leaderTransfer: 1 },
    operations: { put: 2, v2Put: 4, v2Post: 2, get: 1 },
  }),
  v2: () => ({
    clients: 8,
    pipeline: 6,
    thinkMeanMs: 50,
    v2Watchers: 4,
    clockDrift: 0.01,
    faultMeanMs: 2000,
    faults: { kill: 1, stop: 1, partition: 1, wallJump: 0.5 },
    operations: { v2Put: 6, v2Delete: 3, v2Swap: 2, v2Create: 2, v2Post: 2, v2Ttl: 3, put: 1 },
  }),
  auth: () => ({
    durationMs: 40_000,
    tenants: 3,
    drawnShare: 0.8,
    clients: 2,
    networkMeanMs: 30,
    faults: { kill: 1, partition: 2, pause: 1 },
  }),
  overload: (draw) => ({
    ...saturated(draw),
    durationMs: 12_000,
    tenants: 0,
    faultMeanMs: 300,
    faultLengthMs: 800,
    faults: { flood: 20, leaderTransfer: 2, slowDisk: 0.5, kill: 0.5, stop: 0.5, membership: 1 },
  }),
  /** Members that shed their clients, with auth enabled. */
  sickness: (draw) => ({
    ...saturated(draw),
    durationMs: 30_000,
    tenants: 1,
    watchers: 4,
    faultMeanMs: 500,
    faultLengthMs: 3000,
    faults: { flood: 24, hungDisk: 2, fillingDisk: 2, minority: 2, isolateLeader: 1 },
  }),
} satisfies Record<string, (draw: Draw) => Focus>;

/** `mixed` has no focus: it draws from all faults and operations, and half of its runs last for hours. */
export type Profile = keyof typeof PROFILES | 'mixed';

const ROTATION: readonly Profile[] = [
  ...(Object.keys(PROFILES) as Profile[]),
  'elections',
  'replication',
  ...Array.from({ length: 4 }, (): Profile => 'mixed'),
];

/** Seeds that differ by a multiple of this have the same profile. */
export const PROFILE_PERIOD: number = ROTATION.length;

export const PROFILE_NAMES: readonly Profile[] = [...new Set(ROTATION)];

/** What profiles share unless they say otherwise. */
const SHORT_RUN: Focus = {
  members: 3,
  durationMs: 20_000,
  restMs: 0,
  thinkMeanMs: 100,
  faultMeanMs: 1500,
  faultLengthMs: 2500,
  restartMeanMs: 500,
  quotaBytes: 0,
};

export function profileOf(seed: number): Profile {
  return ROTATION.at((seed - 1) % ROTATION.length) as Profile;
}

export function drawProfile(profile: Profile, draw: Draw): Focus {
  return profile === 'mixed' ? {} : { ...SHORT_RUN, ...PROFILES[profile](draw) };
}

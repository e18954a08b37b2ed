// Settings that provoke the few mutations which the default seeds rarely catch.
import type { GivenSettings } from './settings.ts';

const STORM: GivenSettings = {
  profile: 'mixed',
  members: 3,
  durationMs: 40_000,
  restMs: 0,
  faultMeanMs: 1500,
  restartMeanMs: 1000,
  thinkMeanMs: 30,
  syncMeanMs: 1,
  snapshotCount: 1_000_000,
  quotaBytes: 0,
  otherSettings: 0,
};

/** A leader with queued revocations loses its only follower, and is then the only one that can be elected. */
export const LEASE_STORM: GivenSettings = {
  ...STORM,
  members: 2,
  durationMs: 120_000,
  clients: 32,
  pipeline: 2,
  thinkMeanMs: 2000,
  keys: 2,
  watchers: 0,
  v2Watchers: 0,
  loss: 0,
  networkMeanMs: 5,
  syncMeanMs: 20,
  faultLengthMs: 3000,
  faults: { partition: 3, slowDisk: 3 },
  operations: { lease: 20, put: 4 },
};

/** Leaders change while a membership change is uncommitted. */
export const INHERITED_CHANGES: GivenSettings = {
  profile: 'membership',
  members: 3,
  networkMeanMs: 30,
  restartMeanMs: 100,
  durationMs: 10_000,
  clients: 1,
  faultMeanMs: 20,
  faults: { membership: 30, kill: 0.3, leaderTransfer: 2 },
  moments: ['changeAppended'],
};

/** Clients keep more writes in flight than the window takes. */
export const DEEP_PIPELINES: GivenSettings = {
  profile: 'overload',
  durationMs: 5000,
  keys: 200,
  watchers: 0,
  syncMeanMs: 15,
  pipeline: 20,
  thinkMeanMs: 10,
  faults: {},
  operations: { put: 1 },
};

/** Followers forward writes in one message with a membership change, which the leader holds until the previous one is applied. */
export const HELD_PROPOSALS: GivenSettings = {
  ...DEEP_PIPELINES,
  limits: {},
  faultMeanMs: 15,
  faults: { membership: 1 },
};

/** An idle cluster, in which a partitioned member's log stays current. */
export const LONG_PARTITIONS: GivenSettings = {
  ...STORM,
  clients: 0,
  faultMeanMs: 5000,
  faultLengthMs: 15_000,
};

/** Followers commit one entry at a time, and are often behind a read index. */
export const LAGGING_READERS: GivenSettings = {
  profile: 'reads',
  members: 5,
  appendBytes: 1,
  inflightAppends: 1,
  networkMinMs: 0.1,
  networkMeanMs: 10,
  syncMeanMs: 5,
  loss: 0,
  faults: { pause: 1, slowDisk: 1 },
};

/** Followers receive entries while their acknowledgements are lost, so snapshots arrive for entries that they have. */
export const LATE_SNAPSHOTS: GivenSettings = {
  ...STORM,
  members: 5,
  durationMs: 20_000,
  snapshotCount: 10,
  snapshotCatchUpEntries: 1,
  clients: 8,
  pipeline: 6,
  watchers: 0,
  v2Watchers: 0,
  networkMeanMs: 50,
  loss: 0,
  duplication: 0,
  reordering: true,
  syncMeanMs: 0,
  faultMeanMs: 100_000,
  restartMeanMs: 100,
  faults: {},
  operations: { put: 1 },
};

/** A sole voter loses power soon after it has created its WAL. */
export const EARLY_POWER_LOSS: GivenSettings = {
  profile: 'alone',
  durationMs: 2000,
  walSegmentBytes: 262_144,
  faults: { powerLoss: 1 },
};

/** Followers that lag behind short logs, and receive a stalled snapshot together with its retry. */
export const SNAPSHOT_STORM: GivenSettings = {
  ...STORM,
  durationMs: 20_000,
  clients: 2,
  snapshotCount: 10,
  snapshotCatchUpEntries: 1,
  snapshotStallMs: 15_000,
  restartMeanMs: 2000,
  faultMeanMs: 4000,
  faults: { kill: 1 },
};

/** Disks are corrupted, one at a time. */
export const ROT: GivenSettings = {
  members: 3,
  durationMs: 40_000,
  restMs: 0,
  thinkMeanMs: 50,
  faultMeanMs: 2000,
  restartMeanMs: 500,
  quotaBytes: 0,
  faults: { rot: 8, kill: 1, partition: 1, leaderTransfer: 1 },
};

/** Appends of one entry, and their responses, arrive twice and out of order. */
export const SHUFFLED_APPENDS: GivenSettings = {
  ...LATE_SNAPSHOTS,
  members: 3,
  durationMs: 8000,
  clients: 2,
  snapshotCount: 1_000_000,
  snapshotCatchUpEntries: 5000,
  appendBytes: 1,
  inflightAppends: 4,
  duplication: 0.5,
};

/** Leaders remove themselves while they serve reads. */
export const REMOVED_LEADERS: GivenSettings = {
  profile: 'membership',
  members: 2,
  loss: 0,
  pipeline: 6,
  syncMeanMs: 0,
  networkMeanMs: 30,
  thinkMeanMs: 30,
  faults: { replaceMember: 1 },
  operations: { get: 1 },
  moments: ['readRequested'],
};

/** Links so long that rounds of confirmation overlap. */
export const LONG_LINKS: GivenSettings = {
  profile: 'leases',
  members: 5,
  durationMs: 8000,
  networkMinMs: 20,
  thinkMeanMs: 100,
  operations: { lease: 4, get: 4, put: 1 },
};

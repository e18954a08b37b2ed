// Settings under which the mutations show within a few seeds.
import type { GivenSettings } from './settings.ts';

export const STORM: GivenSettings = {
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

export const AUTH_STORM: GivenSettings = {
  ...STORM,
  tenants: 3,
  clients: 2,
  networkMeanMs: 30,
  faults: { kill: 1, partition: 2, pause: 1 },
};

export const LEASE_STORM: GivenSettings = {
  ...STORM,
  clients: 8,
  keys: 2,
  networkMeanMs: 5,
  syncMeanMs: 5,
  faultMeanMs: 2000,
  faults: { kill: 2, partition: 3, isolateLeader: 3, slowDisk: 2, pause: 1 },
  operations: { lease: 20, put: 1 },
};

/** Leases that are renewed so seldom that their remaining time is written down in between, and leaders that change. */
export const CHECKPOINT_STORM: GivenSettings = {
  ...LEASE_STORM,
  leaseCheckpointIntervalMs: 1000,
  clients: 32,
  pipeline: 1,
  thinkMeanMs: 2000,
  faultMeanMs: 4000,
  faults: { leaderTransfer: 2, isolateLeader: 1 },
};

/** Leaders that are cut off with entries of their own, while the others change theirs more than once. */
export const LEADER_STORM: GivenSettings = {
  ...STORM,
  clients: 8,
  pipeline: 6,
  thinkMeanMs: 100,
  faultMeanMs: 700,
  cutsHold: false,
  faults: { isolateLeader: 2, leaderTransfer: 3 },
  operations: { put: 3, get: 1 },
};

/** Followers that lag behind short logs, on slow disks. */
export const SNAPSHOT_STORM: GivenSettings = {
  ...STORM,
  members: 5,
  snapshotCount: 10,
  snapshotCatchUpEntries: 1,
  networkMeanMs: 30,
  duplication: 0.2,
  reordering: true,
  syncMeanMs: 5,
  faults: { slowDisk: 6, partition: 2, flapping: 2 },
};

/** Members come and go. */
export const CHANGES: GivenSettings = {
  members: 3,
  durationMs: 40_000,
  restMs: 0,
  faultMeanMs: 1500,
  thinkMeanMs: 50,
  faults: { replaceMember: 6, growCluster: 3, shrinkCluster: 3, kill: 1, partition: 3, isolateLeader: 2 },
  quotaBytes: 0,
};

/** Members start again with other flags. */
export const RESTARTS: GivenSettings = {
  members: 3,
  durationMs: 40_000,
  restMs: 0,
  faultMeanMs: 1500,
  restartMeanMs: 500,
  thinkMeanMs: 30,
  clients: 8,
  otherSettings: 1,
  faults: { restartAll: 6, kill: 3, stop: 3 },
  operations: { lease: 20 },
  quotaBytes: 0,
};

/** Stores that run full. */
export const SMALL_QUOTA: GivenSettings = {
  members: 3,
  durationMs: 20_000,
  restMs: 0,
  thinkMeanMs: 30,
  clients: 8,
  faultMeanMs: 2500,
  keys: 4,
  quotaBytes: 30_000,
  faults: { kill: 1, partition: 1 },
  operations: { put: 6, multi: 2, swap: 1, get: 1 },
};

/** Disks go bad, one at a time. */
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

/** Many v2 writes, and clients that watch them. */
export const V2_WATCHES: GivenSettings = {
  members: 3,
  durationMs: 30_000,
  restMs: 0,
  thinkMeanMs: 20,
  clients: 8,
  faultMeanMs: 2000,
  restartMeanMs: 500,
  v2Watchers: 4,
  faults: { kill: 1, stop: 1, partition: 1 },
  operations: { v2Put: 6, v2Delete: 3, v2Swap: 2, v2Create: 2, v2Post: 2, v2Ttl: 3, put: 1 },
  quotaBytes: 0,
};

/** Members compare their hashes all the time, over compactions and restarts with other batches. */
export const HASHES: GivenSettings = {
  members: 3,
  durationMs: 40_000,
  restMs: 0,
  thinkMeanMs: 30,
  clients: 8,
  faultMeanMs: 800,
  restartMeanMs: 500,
  otherSettings: 1,
  corruptCheckMs: 200,
  keys: 4,
  faults: { compaction: 10, kill: 2 },
  operations: { put: 10, multi: 3, deleteRange: 1 },
  quotaBytes: 0,
};

/** Deletes that are applied in steps, between reads and crashes. */
export const SLICED_DELETES: GivenSettings = {
  ...STORM,
  durationMs: 20_000,
  deleteStepKeys: 1,
  keys: 8,
  backendCommitIntervalMs: 10,
  faultMeanMs: 500,
  restartMeanMs: 100,
  faults: { kill: 1 },
  operations: { put: 6, multi: 3, deleteRange: 3, serializableGet: 3, range: 3 },
};

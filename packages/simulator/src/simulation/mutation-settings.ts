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

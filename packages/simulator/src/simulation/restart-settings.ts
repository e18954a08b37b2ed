// The flags of a process: the server's defaults, what the run has drawn, and what may change from one start to the next.
import { assert } from '@quorate/base';
import { loadCommand, type MemberSizes, type ServerConfig } from '@quorate/server/internal';
import { Draw } from './draw.ts';
import type { SimSettings } from './settings.ts';

/** Short, so that clients must log in again. */
const TOKEN_TTL_MS = 4000;
const ARCHIVE = { url: 'file:///archive', retentionMs: 60_000, recipients: [] };

export interface ProcessSettings {
  readonly config: ServerConfig;
  readonly sizes: MemberSizes;
}

let defaults: ServerConfig | undefined;

function loadDefaults(): ServerConfig {
  // The v2 clients have no credentials, so their keys stay open beside v3 authentication.
  const command = loadCommand(['--data-dir=/data', '--initial-cluster-token=simulation', '--enable-v2'], {});
  assert(command.kind === 'serve', 'the flags start a server');
  const { config } = command;
  return { ...config, showBanner: false, clientTls: { ...config.clientTls, clientCertAuth: true } };
}

/** The flags for the `starts`-th start of a machine. */
export function processSettings(
  seed: number,
  settings: SimSettings,
  machine: number,
  starts: number,
): ProcessSettings {
  const { deleteStepKeys, walSegmentBytes, leaseCheckpointIntervalMs, corruptCheckMs } = settings;
  defaults ??= loadDefaults();
  const config: ServerConfig = {
    ...defaults,
    ...(settings.archive ? { archive: ARCHIVE } : {}),
    ...(corruptCheckMs > 0
      ? {
          corruptCheckTimeMs: corruptCheckMs,
          compactHashCheck: true,
          compactHashCheckTimeMs: corruptCheckMs / 2,
        }
      : {}),
    quotaBackendBytes: settings.quotaBytes,
    prefixQuota: settings.prefixQuotaKeys > 0 ? [`flood/=${settings.prefixQuotaKeys}keys`] : [],
    auth: { simpleTokenTtlMs: TOKEN_TTL_MS },
    preVote: settings.preVote,
    snapshotCount: settings.snapshotCount,
    snapshotCatchupEntries: settings.snapshotCatchUpEntries,
    maxWals: 3,
    maxSnapshots: 2,
    backendBatchIntervalMs: settings.backendCommitIntervalMs,
  };
  const draw = new Draw(seed, `process ${machine}`, starts);
  if (starts === 1 || !draw.chance(settings.otherSettings))
    return { config, sizes: { deleteStepKeys, walSegmentBytes, leaseCheckpointIntervalMs } };
  const heartbeatIntervalMs = draw.pick([50, 100, 200]);
  const electionTimeoutMs = heartbeatIntervalMs * draw.pick([5, 10, 15]);
  return {
    config: {
      ...config,
      // Vary the timeouts only if every member uses pre-vote. Otherwise, as in etcd, a member with an older log raises the term
      // at each attempt, and so keeps a member with the newer log and a longer timeout from ever campaigning.
      ...(settings.preVote ? { heartbeatIntervalMs, electionTimeoutMs } : { preVote: draw.chance(0.8) }),
      snapshotCount: draw.pick([10, 50, 300, 10_000]),
      snapshotCatchupEntries: draw.pick([1, 10, 100, 5000]),
      maxWals: draw.pick([1, 3, 5]),
      maxSnapshots: draw.pick([1, 2, 5]),
      backendBatchIntervalMs: draw.pick([10, 100, 1000]),
      leaseCheckpoints: draw.chance(0.8),
      strictReconfigCheck: draw.chance(0.8),
      compactionBatchLimit: draw.pick([1, 10, 1000]),
      compactionSleepIntervalMs: draw.pick([1, 10]),
      leaderPriority: new Draw(seed, `priority ${machine}`, starts).pick([0, 0, -1, 1]),
    },
    sizes: {
      deleteStepKeys,
      walSegmentBytes: draw.pick([4096, 16_384, 262_144]),
      leaseCheckpointIntervalMs: draw.pick([2000, 10_000, 300_000]),
    },
  };
}

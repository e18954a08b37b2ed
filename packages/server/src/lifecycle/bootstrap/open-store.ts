// Opens the backend and the MVCC store, and checks that they belong to the WAL.
import { FatalError } from '@quorate/base';
import {
  type Backend,
  type BackendOptions,
  LmdbBackend,
  type MvccStore,
  openMvccStore,
  readPosition,
} from '@quorate/storage';
import { parsePrefixQuotas } from '../../config/prefix-quota.ts';
import { PENDING_EVENTS_BYTES } from '../../contracts/memory.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { RECORD_CACHE_BYTES } from '../../member/limits.ts';
import type { MemberOptions } from '../../member/options.ts';
import type { MemberSettings } from '../../member/settings.ts';
import type { Lessor } from '../../state/lease/lessor.ts';

function openLmdb(directory: string, options: BackendOptions): Backend {
  return new LmdbBackend({ ...options, directory });
}

export async function openBackend(
  options: Pick<MemberOptions, 'disk' | 'clock' | 'openBackend'>,
  settings: Pick<MemberSettings, 'backendBatchIntervalMs' | 'backendBatchLimit'>,
  paths: DataPaths,
  onError: (error: Error) => void,
): Promise<Backend> {
  const { disk, clock } = options;
  if (disk.stat(paths.boltPath) !== undefined && disk.stat(paths.backendDir) === undefined) {
    throw new FatalError(
      `${paths.boltPath} is a Go etcd database and must be imported before this member can start`,
    );
  }
  const backendOptions: BackendOptions = {
    clock,
    onError,
    commitIntervalMs: settings.backendBatchIntervalMs,
    commitRecords: settings.backendBatchLimit,
  };
  const open = options.openBackend ?? openLmdb;
  try {
    return await open(paths.backendDir, backendOptions);
  } catch (cause) {
    if (cause instanceof FatalError) throw cause;
    throw new FatalError(`cannot open the key-value store in ${paths.backendDir}: ${String(cause)}`, {
      cause,
    });
  }
}

export async function openKv(
  options: MemberOptions,
  settings: MemberSettings,
  backend: Backend,
  lessor: Lessor,
  onError: (error: Error) => void,
): Promise<MvccStore> {
  const { clock, random, logger, stagedIndex } = options;
  const position = readPosition((key) => backend.get('meta', key));
  const isOfThisStore =
    stagedIndex?.position.index === position.index && stagedIndex.position.term === position.term;
  return openMvccStore({
    backend,
    clock,
    random,
    leases: lessor,
    recordCacheBytes: RECORD_CACHE_BYTES,
    maxGatheredBytes: PENDING_EVENTS_BYTES,
    countedPrefixes: parsePrefixQuotas(settings.prefixQuota).map(({ prefix }) => prefix),
    hashCompactions: options.hashCompactions ?? false,
    onError,
    ...(isOfThisStore ? { index: stagedIndex.index } : {}),
    onCompacted: (revision, durationMs) =>
      logger.info('finished scheduled compaction', {
        'compact-revision': revision,
        took: `${durationMs.toFixed(1)}ms`,
      }),
    onRestoreProgress: (revisions) => {
      logger.info('restoring key index', { revisions });
      options.observer?.restoring?.(revisions);
    },
    compactionBatchLimit: settings.compactionBatchLimit,
    compactionSleepIntervalMs: settings.compactionSleepIntervalMs,
  });
}

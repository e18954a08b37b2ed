// Opens the backend and the MVCC store, and checks that they belong to the WAL.
import { FatalError } from '@quorate/base';
import {
  type Backend,
  type BackendOptions,
  type MvccStore,
  openMvccStore,
  readPosition,
} from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import { parsePrefixQuotas } from '../../config/prefix-quota.ts';
import { PENDING_EVENTS_BYTES } from '../../contracts/memory.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import type { MemberHost } from '../../member/host.ts';
import { RECORD_CACHE_BYTES } from '../../member/limits.ts';
import type { Lessor } from '../../state/lease/lessor.ts';
import type { StateStartup } from './startup.ts';

export async function openBackend(
  host: Pick<MemberHost, 'disk' | 'clock' | 'openBackend'>,
  settings: Pick<ServerConfig, 'backendBatchIntervalMs' | 'backendBatchLimit'>,
  paths: DataPaths,
  onError: (error: Error) => void,
): Promise<Backend> {
  const { disk, clock } = host;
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
  try {
    return await host.openBackend(paths.backendDir, backendOptions);
  } catch (cause) {
    if (cause instanceof FatalError) throw cause;
    throw new FatalError(`cannot open the key-value store in ${paths.backendDir}: ${String(cause)}`, {
      cause,
    });
  }
}

export async function openKv(
  { host, settings }: StateStartup,
  backend: Backend,
  lessor: Lessor,
  {
    onError,
    hashCompactions,
  }: { readonly onError: (error: Error) => void; readonly hashCompactions: boolean },
): Promise<MvccStore> {
  const { clock, random, logger, stagedIndex } = host;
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
    hashCompactions,
    onError,
    ...(isOfThisStore ? { index: stagedIndex.index } : {}),
    onCompacted: (revision, durationMs) =>
      logger.info('finished scheduled compaction', {
        'compact-revision': revision,
        took: `${durationMs.toFixed(1)}ms`,
      }),
    onRestoreProgress: (revisions) => {
      logger.info('restoring key index', { revisions });
      host.observer?.restoring(revisions);
    },
    compactionBatchLimit: settings.compactionBatchLimit,
    compactionSleepIntervalMs: settings.compactionSleepIntervalMs,
  });
}

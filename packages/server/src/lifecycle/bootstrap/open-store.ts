// Opens the backend and the MVCC store, and checks that they belong to the WAL.
import { FatalError, hex64 } from '@quorate/base';
import { ConfChange, EntryType } from '@quorate/proto';
import {
  type Backend,
  type BackendOptions,
  LmdbBackend,
  type MvccStore,
  openMvccStore,
  readPosition,
} from '@quorate/storage';
import { parsePrefixQuotas } from '../../config/prefix-quota.ts';
import { UnusableData } from '../../contracts/healing.ts';
import { LOST_WAL_ADVICE } from '../../datadir/check-store-position.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { RECORD_CACHE_BYTES } from '../../member/limits.ts';
import type { MemberOptions } from '../../member/options.ts';
import type { MemberSettings } from '../../member/settings.ts';
import type { Lessor } from '../../state/lease/lessor.ts';
import type { OpenedLog } from './open-log.ts';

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

/** Rejects a backend that does not belong to this WAL. @throws FatalError */
export function checkBackend(log: OpenedLog, paths: DataPaths, backend: Backend, applied: number): void {
  const snapshotIndex = log.snapshot?.metadata.index ?? 0;
  if (applied < snapshotIndex) {
    throw new FatalError(
      applied === 0
        ? `the key-value store is missing, and the log begins with the snapshot at index ${snapshotIndex}`
        : `the key-value store (index ${applied}) does not match the snapshot (index ${snapshotIndex})`,
    );
  }
  const { entries } = log.contents;
  const lastIndex =
    entries.length === 0 ? snapshotIndex : (entries[entries.length - 1] as { index: number }).index;
  if (applied > lastIndex) {
    throw new UnusableData(
      'damaged log',
      `the key-value store has applied index ${applied}, but the log ends at ${lastIndex}: the log has lost entries or belongs to another store. ` +
        `Check that ${paths.walDir} is this member's WAL. ${LOST_WAL_ADVICE}`,
    );
  }
  const own = Buffer.from(hex64(log.memberId), 'latin1');
  const isKnown =
    backend.get('members', own) !== undefined || backend.get('members_removed', own) !== undefined;
  const hasMembers = backend.range('members', Buffer.alloc(1), undefined, 1).length > 0;
  if (hasMembers && !isKnown && wasAddedBy(log, applied)) {
    throw new FatalError(
      `the key-value store and the WAL are from different clusters: the store has no member ${hex64(log.memberId)}. Check that ${paths.walDir} is this member's WAL`,
    );
  }
}

/** Whether this member had been added by `index`. A joining member first receives the entries from before its addition. */
function wasAddedBy({ memberId, snapshot, contents }: OpenedLog, index: number): boolean {
  const { voters = [], learners = [] } = snapshot?.metadata.confState ?? {};
  return (
    voters.includes(memberId) ||
    learners.includes(memberId) ||
    contents.entries.some(
      (entry) =>
        entry.index <= index &&
        entry.type === EntryType.EntryConfChange &&
        ConfChange.decode(entry.data).nodeID === memberId,
    )
  );
}

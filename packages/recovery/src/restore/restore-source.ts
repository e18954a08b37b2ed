/** What `snapshot restore` reads: a snapshot file, or a store file copied from a member's data directory. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { nodeDisk } from '@quorate/host';
import { readRescuedLog } from '@quorate/server/internal';
import {
  BboltError,
  consistentIndexKey,
  copyStoreFile,
  type EtcdSnapshot,
  encodePositionNumber,
  isBumpedBackup,
  isStoreFile,
  type LoadedFile,
  type LoadOptions,
  lineageKey,
  parseLineage,
  readEtcdSnapshot,
  readV2Backup,
  StoreBuilder,
  StoreDamageError,
  storeFilePath,
  termKey,
} from '@quorate/storage';
import type { Observer } from '../observer.ts';
import { RecoveryError } from '../recovery-error.ts';
import { loadStore } from '../store/load.ts';
import { missingV2Text } from './v2-backup.ts';

const MISSING_HASH = 'snapshot missing hash but --skip-hash-check=false';
const LIVE_COPY_ADVICE =
  'A copy that was taken while the member was running is usually inconsistent. If you have the whole data directory with its WAL, run "etcdutl recover --data-dir DIR" on that instead';

export interface SourceOptions {
  readonly observer: Observer;
  readonly skipHashCheck: boolean;
  readonly skipDamagedRevisions: boolean;
  /** The command that the operator would run to recover a data directory instead. */
  recoverCommand(dataDir: string): string;
}

export interface RestoreSource {
  /** The history that was saved, then its ancestors. Empty if the file does not say. */
  readonly lineage: readonly string[];
  /** Whether `archive restore` has written the file with a bump, at which no cluster has run yet. */
  isBumped(): boolean;
  /** Whether the file has log entries or losses that `finishRescue` must deal with. */
  isUnfinished(): boolean;
  /** The saved v2 store, if there is one. */
  v2(): Uint8Array | undefined;
  /** Builds the v3 store in `directory`; `adjust` may change it before it is finished. */
  load(
    directory: string,
    restart: NonNullable<LoadOptions['restart']>,
    adjust: (builder: StoreBuilder, loaded: LoadedFile) => void,
  ): Promise<LoadedFile>;
  close(): void;
}

/** @throws RecoveryError, BboltError */
export function openRestoreSource(given: string, options: SourceOptions): RestoreSource {
  const { observer } = options;
  const path = nodeDisk.stat(given)?.isDirectory === true ? storeFileIn(given) : given;
  if (isStoreFile(path)) return storeFileSource(path, options);
  const snapshot = openSnapshot(path, options.skipHashCheck ? { skipHash: true } : { requireHash: true });
  return {
    lineage: parseLineage(snapshot.get('meta', lineageKey)),
    isBumped: () => isBumpedBackup(snapshot),
    isUnfinished: () => readRescuedLog(snapshot) !== undefined,
    v2() {
      const saved = readV2Backup(snapshot);
      if (typeof saved !== 'string') return saved;
      observer.warn(missingV2Text[saved]);
      return undefined;
    },
    load: (directory, restart, adjust) => loadStore(snapshot, directory, observer, { restart }, adjust),
    close: () => snapshot.close(),
  };
}

/** The store file of a data directory, or of a copied `db.lmdb`. @throws RecoveryError */
function storeFileIn(directory: string): string {
  const file = [directory, join(directory, 'member', 'snap', 'db.lmdb')].map(storeFilePath).find(existsSync);
  if (file !== undefined) return file;
  throw new RecoveryError(`${directory} is a directory without a store file: name a snapshot file`);
}

/** @throws RecoveryError */
export function openSnapshot(path: string, options?: Parameters<typeof readEtcdSnapshot>[2]): EtcdSnapshot {
  try {
    return readEtcdSnapshot(nodeDisk, path, options);
  } catch (error) {
    if (!(error instanceof BboltError)) throw error;
    if (error.code !== 'HASH_MISMATCH') {
      throw new RecoveryError(`${path} is damaged, or is not a snapshot or store file: ${error.message}`);
    }
    const hasHash = (nodeDisk.stat(path)?.size ?? 0) % 512 !== 0;
    throw new RecoveryError(
      hasHash ? `expected sha256 of the contents at the end of the file: ${error.message}` : MISSING_HASH,
    );
  }
}

/** A command is printed only for a store file that lies beside its WAL: a separate --wal-dir is not known here. */
function warnOfMissingWrites(path: string, { observer, recoverCommand }: SourceOptions): void {
  const problem = 'a store file lacks the v2 keys and the last writes before a crash';
  const dataDir = resolve(path, '../../../..');
  const isInPlace = storeFilePath(join(dataDir, 'member', 'snap', 'db.lmdb')) === resolve(path);
  if (isInPlace && existsSync(join(dataDir, 'member', 'wal'))) {
    const command = recoverCommand(dataDir);
    observer.warn(`${problem}; if the data directory is intact, the command keeps both`, { command });
  } else {
    observer.warn(`${problem}; if the data directory and its WAL are intact, recover the member instead`);
  }
}

function storeFileSource(path: string, options: SourceOptions): RestoreSource {
  const { observer } = options;
  if (!options.skipHashCheck) throw new RecoveryError(MISSING_HASH);
  warnOfMissingWrites(path, options);
  const onMismatch = options.skipDamagedRevisions
    ? (damage: string) => observer.warn('restoring despite damage', { damage })
    : undefined;
  return {
    lineage: [],
    isBumped: () => false,
    isUnfinished: () => false,
    v2: () => undefined,
    async load(directory, { position, without }, adjust) {
      const builder = new StoreBuilder(directory);
      try {
        const loaded = {
          ...(await copyStoreFile(path, builder, { without, onMismatch })),
          position,
          foreignBuckets: [],
        };
        builder.put('meta', consistentIndexKey, encodePositionNumber(position.index));
        builder.put('meta', termKey, encodePositionNumber(position.term));
        adjust(builder, loaded);
        await builder.finish();
        return loaded;
      } catch (error) {
        await builder.abandon();
        if (!(error instanceof StoreDamageError)) throw error;
        const salvage = onMismatch === undefined ? ', or try --skip-damaged-revisions' : '';
        throw new RecoveryError(
          `${path} is damaged: ${error.detail}. Restore another copy${salvage}. ${LIVE_COPY_ADVICE}`,
        );
      }
    },
    close: () => {},
  };
}

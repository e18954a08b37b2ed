/** Makes the data directory of a member of a new cluster, which begins with the contents of a snapshot. */

import { renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hex64, systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import {
  type BucketName,
  bumpRevision,
  type ClusterMember,
  encodeMember,
  type FoundedCluster,
  historyHash,
  type LoadedFile,
  restoredPosition,
  type StoreBuilder,
  writeRestoredLog,
} from '@quorate/storage';
import type { SourceOptions } from './restore-source.ts';
import { openRestoreSource, type RestoreSource } from './restore-source.ts';
import { fillRestoreTarget, type RestoreTarget } from './restore-target.ts';
import { encodeV2Store } from './v2-tree.ts';

/** What belongs to the members of the old cluster. Nobody would lower their alarms. */
export const foreignBuckets: readonly BucketName[] = ['members', 'members_removed', 'alarm'];

export interface RestoreOptions extends SourceOptions {
  readonly cluster: FoundedCluster;
  readonly target: RestoreTarget;
  /** What to add to the revision, which is then marked as compacted; 0 for neither. */
  readonly bump: number;
}

/** @throws RecoveryError, BboltError, DiskError (rejects) */
export async function restoreSnapshot(path: string, options: RestoreOptions): Promise<void> {
  const { cluster, target, bump, observer } = options;
  const { dataDir, snapDir, walDir } = target;
  const fields = { path, 'wal-dir': walDir, 'data-dir': dataDir, 'snap-dir': snapDir };
  observer.info('restoring snapshot', fields);
  const source = openRestoreSource(path, options);
  try {
    const v2 = encodeV2Store(cluster.members, source.v2());
    await fillRestoreTarget(target, observer, async () => {
      const loaded = await makeStore(source, join(snapDir, 'db.lmdb'), options);
      const origin = restoredOrigin(source.lineage, loaded, bump, v2);
      logMembers(options);
      writeRestoredLog(
        nodeDisk,
        target,
        { cluster, v2, origin, ancestors: source.lineage },
        { clock: systemClock },
      );
    });
  } finally {
    source.close();
  }
  if (bump === 0) {
    observer.warn(
      'revisions go back to that of the snapshot, so watchers that are still running will miss events without an error; restart them, or restore with --bump-revision and --mark-compacted',
    );
  }
  observer.info('restored snapshot', fields);
}

/** From the contents, not the file's bytes: each host may replay an archive, or copy a store file, by itself. */
export function restoredOrigin(
  lineage: readonly string[],
  { records, revision }: Pick<LoadedFile, 'records' | 'revision'>,
  bump: number,
  v2: Uint8Array,
): string {
  return historyHash('restored', lineage[0] ?? '', records, revision, bump, v2);
}

/** Adds the new members and the bump to a snapshot's records. */
export function settleRestoredStore(
  builder: StoreBuilder,
  members: readonly ClusterMember[],
  revision: number,
  bump: number,
): void {
  for (const member of members)
    builder.put('members', Buffer.from(hex64(member.id)), Buffer.from(encodeMember(member)));
  if (bump > 0) bumpRevision(builder, revision + bump);
}

/** The store, under its name only when it is complete. */
async function makeStore(
  source: RestoreSource,
  directory: string,
  { cluster, bump, observer }: RestoreOptions,
): Promise<LoadedFile> {
  const building = `${directory}.building`;
  const position = restoredPosition(cluster);
  const loaded = await source.load(building, { position, without: foreignBuckets }, (builder, found) => {
    settleRestoredStore(builder, cluster.members, found.revision, bump);
    if (bump === 0) return;
    const revision = found.revision + bump;
    observer.info('raising the revision of the restored store', {
      'latest-revision': found.revision,
      'bump-amount': bump,
      'new-latest-revision': revision,
    });
    observer.info('compacting the restored store at its new revision', { revision });
  });
  renameSync(building, directory);
  nodeDisk.syncDirectory(dirname(directory));
  observer.info('restored the key-value store', {
    records: loaded.records,
    revision: loaded.revision + bump,
  });
  return loaded;
}

function logMembers({ cluster, observer }: RestoreOptions): void {
  for (const member of cluster.members) {
    observer.info('added member', {
      'cluster-id': hex64(cluster.clusterId),
      'local-member-id': hex64(0n),
      'added-peer-id': hex64(member.id),
      'added-peer-peer-urls': member.peerURLs,
    });
  }
}

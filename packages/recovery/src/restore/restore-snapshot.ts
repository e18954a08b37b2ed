/** Makes the data directory of a member of a new cluster, which begins with the contents of a snapshot. */

import { dirname, join } from 'node:path';
import { hex64, systemClock } from '@quorate/base';
import { nodeDisk, renameSync } from '@quorate/host';
import {
  type FoundedCluster,
  foreignBuckets,
  type LoadedFile,
  restoredOrigin,
  restoredPosition,
  settleRestoredStore,
  v2MembersOf,
  writeRestoredLog,
} from '@quorate/storage';
import { restoreV2 } from '@quorate/v2store';
import { BUMP_STEP } from '../archive/bump.ts';
import type { SourceOptions } from './restore-source.ts';
import { openRestoreSource, type RestoreSource } from './restore-source.ts';
import { fillRestoreTarget, type RestoreTarget } from './restore-target.ts';

export interface RestoreOptions extends SourceOptions {
  readonly cluster: FoundedCluster;
  readonly target: RestoreTarget;
  /** What to add to the revision, which is then marked as compacted; 0 for neither, and undefined for the default. */
  readonly bump: number | undefined;
}

/** @throws RecoveryError, BboltError, DiskError (rejects) */
export async function restoreSnapshot(path: string, options: RestoreOptions): Promise<void> {
  const { cluster, target, observer } = options;
  const { dataDir, snapDir, walDir } = target;
  const fields = { path, 'wal-dir': walDir, 'data-dir': dataDir, 'snap-dir': snapDir };
  observer.info('restoring snapshot', fields);
  const source = openRestoreSource(path, options);
  try {
    if (source.isUnfinished()) {
      // It needs much of a member's code, which other restores should not load.
      const { finishRescue } = await import('./finish-rescue.ts');
      return await finishRescue(path, { ...options, near: dataDir }, async (finished, workspace) => {
        const file = workspace.path('snapshot.db');
        await workspace.write(file, 'Exporting', finished.chunks(), finished.totalBytes);
        await restoreSnapshot(file, options);
      });
    }
    // The default depends on the file alone, so that every host computes the same one.
    const bump = options.bump ?? (source.isBumped() ? 0 : BUMP_STEP);
    const saved = source.v2();
    const { data: v2, source: v2Source } = restoreV2(v2MembersOf(cluster.members), saved, bump);
    await fillRestoreTarget(target, observer, async () => {
      const loaded = await makeStore(source, join(snapDir, 'db.lmdb'), bump, options);
      const origin = restoredOrigin(source.lineage, loaded, bump, v2);
      logMembers(options);
      writeRestoredLog(
        nodeDisk,
        target,
        { cluster, v2, origin, ancestors: source.lineage, ...(saved && { v2Source }) },
        { clock: systemClock },
      );
    });
  } finally {
    source.close();
  }
  observer.info('restored snapshot', fields);
}

/** Builds the store under a temporary name, and renames it when it is complete. */
async function makeStore(
  source: RestoreSource,
  directory: string,
  bump: number,
  { cluster, observer }: RestoreOptions,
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

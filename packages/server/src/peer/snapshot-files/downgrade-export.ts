// etcd's downgrade procedure restarts each member with an older binary on the same data directory. That binary is Go
// etcd, so a member that stops during a downgrade leaves a copy of its store as a bbolt file.
import { writeFile } from 'node:fs/promises';
import { writeFileDurablyAsync } from '@quorate/host';
import { planStoreFile, StoreView } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { confStateMeta, type Voters, votersOf } from './conf-state.ts';

/** An empty file with this suffix says that the bbolt file began as a copy of the store. */
export const EXPORT_MARKER_SUFFIX = '.exported';

/** Call after a clean stop, with the data directory still locked. A failure is logged; the store is only read. */
export async function exportForDowngrade(
  membership: MemberApi['membership'],
  paths: DataPaths,
  logger: Logger,
): Promise<void> {
  if (!membership.downgradeInfo().enabled) return;
  try {
    const index = await exportDatabase(paths, votersOf(membership.members()));
    logger.info('exported the store for the downgrade', { path: paths.boltPath, 'applied-index': index });
  } catch (error) {
    logger.error(
      'cannot export the store for the downgrade; start and stop Quorate again before starting Go etcd',
      {
        path: paths.boltPath,
        error: (error as Error).message,
      },
    );
  }
}

/** Writes a closed store to where Go etcd keeps its database. @returns the applied index */
export async function exportDatabase({ backendDir, boltPath }: DataPaths, voters: Voters): Promise<number> {
  const view = new StoreView(backendDir);
  try {
    const { index } = view.pin();
    const plan = planStoreFile(view, confStateMeta(voters));
    await writeFile(boltPath + EXPORT_MARKER_SUFFIX, '', { mode: 0o600 });
    await writeFileDurablyAsync(boltPath, (file) => writeFile(file, plan.databaseChunks()), {
      temporary: `${boltPath}.tmp.export`,
    });
    return index;
  } finally {
    await view.close();
  }
}

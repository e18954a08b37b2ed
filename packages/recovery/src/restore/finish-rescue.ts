/** Applies the log entries that come with the rescue of a member without its files. The result is an ordinary snapshot. */

import { nodeDisk } from '@quorate/host';
import { type RescuedLog, readRescuedLog } from '@quorate/server/internal';
import {
  type EtcdSnapshot,
  type EtcdSnapshotPlan,
  lineageKey,
  lineageMeta,
  parseLineage,
  planStoreFile,
  readEtcdSnapshot,
  readV2Backup,
  StoreView,
  v2Bucket,
} from '@quorate/storage';
import { scratchNear, Workspace } from '../archive/workspace.ts';
import { RecoveryError } from '../recovery-error.ts';
import { confStateOf } from '../store/export-snapshot.ts';
import type { SourceOptions } from './restore-source.ts';

export interface FinishOptions extends Pick<SourceOptions, 'observer' | 'skipDamagedRevisions'> {
  /** A path beside which there is room for a store. */
  readonly near: string;
}

/**
 * @param path a snapshot file whose hash has been checked. It is closed before `use` is called.
 * @param use writes the finished snapshot. It is not called if the file is an ordinary snapshot already.
 * @throws RecoveryError, BboltError, DiskError (rejects)
 */
export async function finishRescue(
  path: string,
  options: FinishOptions,
  use: (finished: EtcdSnapshotPlan, workspace: Workspace) => void | Promise<void>,
): Promise<void> {
  const found = withSnapshot(path, (snapshot) => {
    const log = readRescuedLog(snapshot);
    return (
      log && { log, v2: readV2Backup(snapshot), lineage: parseLineage(snapshot.get('meta', lineageKey)) }
    );
  });
  if (found === undefined) return;
  for (const loss of found.log.losses) tolerate(loss, options);
  const workspace = new Workspace(scratchNear(options.near), options.observer);
  try {
    const saved = found.v2 instanceof Uint8Array ? found.v2 : undefined;
    const v2 = await applyLog(workspace, path, { ...found.log, v2: saved }, options);
    const backup = found.v2 === 'withheld' ? found.v2 : saved && v2;
    const view = new StoreView(workspace.storeDirectory);
    try {
      const position = view.pin();
      const meta = [...confStateOf(view), ...lineageMeta(found.lineage)];
      await use(planStoreFile(view, meta, backup && v2Bucket(backup, position)), workspace);
    } finally {
      await view.close();
    }
  } finally {
    await workspace.remove();
  }
}

function withSnapshot<T>(path: string, read: (snapshot: EtcdSnapshot) => T): T {
  const snapshot = readEtcdSnapshot(nodeDisk, path, { skipHash: true });
  try {
    return read(snapshot);
  } finally {
    snapshot.close();
  }
}

/** Leaves the store in the workspace. @returns the v2 store */
async function applyLog(
  workspace: Workspace,
  path: string,
  { entries, clusterVersion, wallMs, v2 }: RescuedLog & { readonly v2: Uint8Array | undefined },
  options: FinishOptions,
): Promise<Uint8Array> {
  const state = await workspace.loadFile(path, { clusterId: 0n, v2 });
  // The effect of some requests depends on the cluster version, which is otherwise read from the v2 store.
  if (v2 === undefined && clusterVersion !== undefined) state.cluster.setVersion(clusterVersion, false);
  for (const entry of entries) {
    try {
      state.apply({ ...entry, wallMs });
    } catch (error) {
      tolerate(`log entry ${entry.index} cannot be applied: ${(error as Error).message}`, options);
    }
    await state.drain();
  }
  await state.settle();
  const saved = state.v2.save();
  await workspace.closeStore();
  return saved;
}

function tolerate(damage: string, { skipDamagedRevisions, observer }: FinishOptions): void {
  if (!skipDamagedRevisions)
    throw new RecoveryError(
      `the rescue is incomplete: ${damage}. If no other member has the data, restore it with --skip-damaged-revisions`,
    );
  observer.warn('restoring despite damage', { damage });
}

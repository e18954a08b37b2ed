// `etcdutl switch-back`: turns a stopped member's directory into Go etcd's. A new snapshot covers the committed entries, so Go
// etcd neither replays them nor sends them to others. Every step leaves a directory that Quorate starts on with all of its
// data, so an interrupted run can be repeated or abandoned.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { FatalError, systemClock } from '@quorate/base';
import { moveDirectory, nodeDisk, renameDurably } from '@quorate/host';
import { ConfState } from '@quorate/proto';
import { type Entry, EntryType } from '@quorate/raft';
import {
  Cluster,
  canonicalEntry,
  clusterVersionText,
  copyMember,
  type DataPaths,
  databaseIndex,
  EXPORT_MARKER_SUFFIX,
  expectNoLoss,
  expectNoRecovery,
  expectNotSuperseded,
  exportDatabase,
  hasUnfinishedInstall,
  readLog,
  readRecord,
  scanFacts,
  takeInventory,
  type Version,
  votersOf,
} from '@quorate/server/internal';
import {
  type Backend,
  LmdbBackend,
  readEtcdSnapshot,
  Snapshotter,
  StoreView,
  storeFilePath,
  WAL_SEGMENT_BYTES,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import { isAlone, lacksV2, obstacle, runsAt, versionText } from './go-limits.ts';
import { type Plan, planSwitch, replay } from './plan.ts';

const COPY_NAME = 'before-switch-back';
const RETIRED_SUFFIX = '.switched-back';

export interface SwitchOptions {
  readonly paths: DataPaths;
  readonly target: Version;
  /** Called before the WAL is opened, which takes its lock. The caller keeps the snapshot directory locked. */
  readonly releaseWal: () => void;
  /** Called after each durable step. */
  readonly step?: (name: string) => void;
}

export interface Switched {
  readonly plan: Plan;
  /** A data directory with the member's files as they were. Undefined if the directory already was Go etcd's. */
  readonly copy: string | undefined;
}

/** @throws FatalError, WalError, DiskError, BboltError (rejects) */
export async function switchBack(options: SwitchOptions): Promise<Switched> {
  const { paths, target } = options;
  expectNoRecovery(nodeDisk, paths);
  expectNotSuperseded(nodeDisk, paths.memberDir);
  if (readRecord(nodeDisk, paths).catchUp !== undefined) {
    refuse('the WAL may lack entries that the member has acknowledged. Start it and let it catch up');
  }
  // An interrupted move of the store may have left its directory without the data file.
  if (
    existsSync(paths.backendDir + RETIRED_SUFFIX) &&
    existsSync(paths.boltPath) &&
    !existsSync(storeFilePath(paths.backendDir))
  )
    nodeDisk.removeTree(paths.backendDir);
  const own = existsSync(paths.backendDir) ? await inspectStore(paths) : undefined;
  const plan = own?.plan ?? (await inspectDatabase(paths, target));
  const reason = obstacle(plan, target);
  if (reason !== undefined) refuse(reason);
  const copy = own && (await convert(options, plan, own.bytesInUse));
  nodeDisk.removeTree(paths.backendDir + RETIRED_SUFFIX);
  nodeDisk.removeTree(paths.boltPath + EXPORT_MARKER_SUFFIX);
  // Delete Quorate's reserved disk space, which Go etcd would never release.
  for (const directory of [paths.memberDir, paths.walDir]) nodeDisk.removeTree(join(directory, 'reserve'));
  return { plan, copy };
}

function refuse(reason: string): never {
  throw new FatalError(`${reason}. Nothing was changed`);
}

/** Undefined if Go etcd has run here since the store was last written. */
async function inspectStore(paths: DataPaths): Promise<{ plan: Plan; bytesInUse: number } | undefined> {
  const facts = await scanFacts(storeFilePath(paths.backendDir));
  const { bytesInUse, freeListDamage } = facts;
  if (bytesInUse === 0 || freeListDamage !== undefined)
    refuse('the store needs a repair. Start the member once');
  const view = new StoreView(paths.backendDir);
  try {
    const applied = view.pin().index;
    if (existsSync(paths.boltPath) && databaseIndex(paths.boltPath, nodeDisk) > applied) return undefined;
    if (hasUnfinishedInstall(paths.backendDir))
      refuse('the member was replacing its store. Start it once to finish that');
    const inventory = takeInventory(nodeDisk, paths, facts);
    if (inventory.lostStore !== undefined) throw inventory.lostStore.error;
    const plan = await planSwitch(paths, view);
    expectNoLoss(inventory);
    return { plan, bytesInUse };
  } finally {
    await view.close();
  }
}

async function inspectDatabase(paths: DataPaths, target: Version): Promise<Plan> {
  const database = readEtcdSnapshot(nodeDisk, paths.boltPath);
  const plan = await planSwitch(paths, database).finally(() => database.close());
  if (plan.version === undefined || runsAt(target, plan.version)) return plan;
  refuse(
    `${paths.dataDir} already is a directory of Go etcd, at version ${versionText(plan.version)}. To change that, start Quorate on it once`,
  );
}

/** @returns the copy of the original */
async function convert(
  { paths, target, releaseWal, step }: SwitchOptions,
  plan: Plan,
  storeBytes: number,
): Promise<string> {
  // An interrupted run's copy can be deleted, because the member's files were just verified and contain all of its data.
  const unfinished = join(paths.dataDir, `${COPY_NAME}.unfinished`);
  for (const path of [unfinished, `${unfinished}.part`]) nodeDisk.removeTree(path);
  checkSpace(paths, storeBytes);
  copyMember(nodeDisk, paths, unfinished);
  step?.('copied');

  releaseWal();
  const snapshotter = new Snapshotter(nodeDisk, paths.snapDir);
  const { wal, contents } = readLog(nodeDisk, paths.walDir, snapshotter, { clock: systemClock });
  try {
    // A failed commit also rejects whatever waits for it.
    const backend = new LmdbBackend({ directory: paths.backendDir, clock: systemClock, onError: () => {} });
    const v2 = await updateStore(backend, plan, target).catch(async (error: unknown) => {
      backend.abandon();
      await backend.close().catch(() => {});
      throw error;
    });
    await backend.close();
    step?.('applied');

    const { voters, learners } = votersOf(plan.members);
    const confState = ConfState.create({ voters: [...voters], learners: [...learners] });
    const metadata = { ...plan.position, confState };
    snapshotter.save({ data: v2.save(), metadata });
    step?.('snapshot-saved');
    wal.restartAt(metadata, { ...contents.hardState, commit: plan.committed }, plan.tail.map(canonical));
    step?.('log-restarted');
    await exportDatabase(paths, confState);
    step?.('exported');

    let number = 1;
    while (existsSync(join(paths.dataDir, `${COPY_NAME}-${number}`))) number++;
    const copy = join(paths.dataDir, `${COPY_NAME}-${number}`);
    renameDurably(nodeDisk, unfinished, copy);
    nodeDisk.removeTree(paths.backendDir + RETIRED_SUFFIX);
    moveDirectory(nodeDisk, paths.backendDir, paths.backendDir + RETIRED_SUFFIX);
    step?.('retired');
    return copy;
  } finally {
    wal.close();
  }
}

function canonical(entry: Entry): Entry {
  return entry.type === EntryType.EntryNormal ? { ...entry, data: canonicalEntry(entry.data) } : entry;
}

/** Brings the store to the plan's position. @returns the v2 store for the snapshot there */
async function updateStore(backend: Backend, plan: Plan, target: Version): Promise<V2Store> {
  const { cluster, v2 } = await replay(plan, backend);
  // Go etcd 3.6 reads the members from the database, where 3.4 may have left outdated ones.
  cluster.replaceStoredMembers();
  if (isAlone(plan)) {
    cluster.setVersion(clusterVersionText(target), true);
    if (cluster.downgradeInfo().enabled)
      cluster.setDowngradeInfo({ enabled: false, targetVersion: '' }, true);
  }
  await backend.forceCommit();
  if (!lacksV2(target)) return v2;
  // This Go etcd also treats the empty directories of deleted v2 users as data and refuses to start, so keep only the membership.
  const membership = new V2Store();
  new Cluster({ localId: 0n, clusterId: 0n, v2: membership, backend }).recoverFromBackend();
  return membership;
}

/** Go etcd preallocates a WAL segment as soon as it starts. The three directories may share a file system. */
function checkSpace({ dataDir, snapDir, walDir }: DataPaths, storeBytes: number): void {
  const needs = [
    { directory: dataDir, bytes: bytesIn(snapDir) + bytesIn(walDir) },
    { directory: snapDir, bytes: storeBytes },
    { directory: walDir, bytes: WAL_SEGMENT_BYTES },
  ].map((need) => ({ ...need, device: statSync(need.directory).dev }));
  for (const { directory, device } of needs) {
    const neededBytes = needs.reduce((sum, need) => sum + (need.device === device ? need.bytes : 0), 0);
    const { freeBytes } = nodeDisk.space(directory);
    if (freeBytes < neededBytes) {
      refuse(`not enough disk space in ${directory}: ${neededBytes} bytes are needed, ${freeBytes} are free`);
    }
  }
}

function bytesIn(path: string): number {
  const found = statSync(path);
  if (!found.isDirectory()) return found.size;
  return readdirSync(path).reduce(
    (sum, name) => sum + (name === 'lost+found' ? 0 : bytesIn(join(path, name))),
    0,
  );
}

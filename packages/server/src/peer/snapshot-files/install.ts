// Replaces the member's store with another one, so that a crash at any moment leaves one of the two intact.
//
//   db.lmdb            the live store
//   db.lmdb.building   a store that is being built; safe to delete
//   db.lmdb.coming.N   a store that is being received as pages; safe to delete
//   db.lmdb.ready      the staged store, which is complete and waits for the switch
//   db.lmdb.replaced   the old store, once the switch has begun
//   db.lmdb.fetched    a store that must be checked before it is staged
//   db.lmdb.corrupt    an old store that was found to be corrupt, kept for inspection
//
// A snapshot from the leader is installed in this order: `stageSnapshot`, while the old store keeps serving → the member writes
// the .snap file and its WAL record → it closes the store → `switchStore` → it opens the new store. At startup, `recoverStore`
// resolves an interrupted install: it uses the new store if the WAL records the snapshot, and the old store otherwise.
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { FatalError, systemClock } from '@quorate/base';
import {
  moveDirectory,
  nodeDisk,
  renameDurably,
  renameDurablyAsync,
  renameOrLinkDirectory,
  rm,
  rmSync,
} from '@quorate/host';
import {
  LmdbBackend,
  type LoadedFile,
  type StorePosition,
  StoreView,
  snapDatabaseName,
  storeFilePath,
} from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import { type BuildOptions, buildStore } from './build.ts';

const BUILDING = '.building';
const COMING = '.coming.';
const READY = '.ready';
const REPLACED = '.replaced';
const FETCHED = '.fetched';

/** The suffix of a store that was discarded because its data was corrupt. */
export const CORRUPT_SUFFIX = '.corrupt';

/** The steps after which tests simulate a crash. */
export type InstallStep = 'built' | 'ready' | 'moved-away' | 'switched' | 'removed-old' | 'backed-up';

export interface InstallHooks {
  /** Called after the step has been done. */
  readonly step?: (step: InstallStep) => void;
}

/**
 * Builds and stages a store from a bbolt file, while the member's own store keeps serving. The file is fully validated, so its
 * contents cannot make `switchStore` fail.
 *
 * @throws Error (rejects), in which case nothing has changed
 */
export async function stageSnapshot(
  file: string,
  storeDirectory: string,
  options: BuildOptions & InstallHooks = {},
): Promise<LoadedFile> {
  const building = storeDirectory + BUILDING;
  await rm(building, { recursive: true, force: true });
  let loaded: LoadedFile;
  try {
    loaded = await buildStore(file, building, options);
    const { atLeast } = options;
    if (atLeast !== undefined && loaded.position.index > atLeast.index) {
      throw new Error(
        `the store is at index ${loaded.position.index}, but its snapshot is at index ${atLeast.index}`,
      );
    }
  } catch (error) {
    await rm(building, { recursive: true, force: true });
    throw error;
  }
  options.step?.('built');
  await stageStore(building, storeDirectory);
  options.step?.('ready');
  return loaded;
}

/** The path of a store that must be checked before it is staged. */
export function fetchedPath(storeDirectory: string): string {
  return storeDirectory + FETCHED;
}

export function stagedPath(storeDirectory: string): string {
  return storeDirectory + READY;
}

/** The path of the nth store that this process receives as pages. */
export function intakePath(storeDirectory: string, n: number): string {
  return `${storeDirectory}${COMING}${n}`;
}

/** Stages the complete and durable store at `path`, in place of any other. */
export async function stageStore(path: string, storeDirectory: string): Promise<void> {
  await dropStaged(storeDirectory);
  await renameDurablyAsync(path, storeDirectory + READY);
}

/** Drops a staged store: the snapshot was not recorded in the log. */
export function dropStaged(storeDirectory: string): Promise<void> {
  return rm(storeDirectory + READY, { recursive: true, force: true });
}

export interface SwitchOptions extends InstallHooks {
  /** Keep the old store under its name with this suffix. */
  readonly keepOldAs?: string;
}

/** Replaces the old store, which must be closed, with the staged store. */
export function switchStore(storeDirectory: string, hooks: SwitchOptions = {}): void {
  const replaced = storeDirectory + REPLACED;
  if (existsSync(storeDirectory)) {
    rmSync(replaced, { recursive: true, force: true });
    renameOrLinkDirectory(nodeDisk, storeDirectory, replaced);
    hooks.step?.('moved-away');
  }
  const ready = storeDirectory + READY;
  if (existsSync(storeDirectory)) {
    // The directory cannot be renamed, so its file is replaced. It must not share a reader table with the old store.
    rmSync(join(storeDirectory, 'lock.mdb'), { force: true });
    renameDurably(nodeDisk, storeFilePath(ready), storeFilePath(storeDirectory));
    rmSync(ready, { recursive: true, force: true });
  } else moveDirectory(nodeDisk, ready, storeDirectory);
  hooks.step?.('switched');
  if (hooks.keepOldAs !== undefined) keepReplacedStore(storeDirectory, hooks.keepOldAs);
  rmSync(replaced, { recursive: true, force: true });
  hooks.step?.('removed-old');
}

/** Keeps the store that a switch has replaced, if there is one, under an unused suffix. */
export function keepReplacedStore(storeDirectory: string, suffix: string): void {
  const replaced = storeDirectory + REPLACED;
  if (existsSync(storeDirectory) && existsSync(replaced))
    moveDirectory(nodeDisk, replaced, storeDirectory + suffix);
}

/** The applied index and term of the store in a directory, or undefined if there is no store. */
export async function storedPosition(storeDirectory: string): Promise<StorePosition | undefined> {
  if (!existsSync(storeFilePath(storeDirectory))) return undefined;
  const view = new StoreView(storeDirectory);
  try {
    return view.pin();
  } finally {
    await view.close();
  }
}

/** Whether an earlier process left files that `recoverStore` must deal with. */
export function hasUnfinishedInstall(storeDirectory: string): boolean {
  return (
    [BUILDING, READY, REPLACED].some((suffix) => existsSync(storeDirectory + suffix)) ||
    receivedFiles(storeDirectory).length > 0 ||
    unfinishedIntakes(storeDirectory).length > 0
  );
}

/**
 * Completes or rolls back an install that an earlier process left unfinished. `snapshot` is the newest one in the WAL, and the
 * store must be at or after it. Call this before the store is opened.
 *
 * @throws FatalError (rejects) if the file that was received for the snapshot is invalid
 */
export async function recoverStore(
  storeDirectory: string,
  snapshot: StorePosition,
  logger: Logger,
  hooks: InstallHooks = {},
): Promise<void> {
  const ready = storeDirectory + READY;
  const parent = dirname(storeDirectory);
  rmSync(storeDirectory + BUILDING, { recursive: true, force: true });
  for (const path of unfinishedIntakes(storeDirectory)) rmSync(path, { recursive: true, force: true });
  if (!existsSync(storeDirectory)) {
    const wasSwitching = existsSync(storeDirectory + REPLACED);
    if (wasSwitching && existsSync(ready)) {
      logger.info('finishing an interrupted replacement of the key-value store', { path: storeDirectory });
      switchStore(storeDirectory, hooks);
    } else if (wasSwitching) {
      moveDirectory(nodeDisk, storeDirectory + REPLACED, storeDirectory);
    } else if (existsSync(ready)) {
      await settleDefragmentation(storeDirectory);
    }
  }
  rmSync(storeDirectory + REPLACED, { recursive: true, force: true });
  const received = join(parent, snapDatabaseName(snapshot.index));
  if (existsSync(ready) || existsSync(received)) {
    const position = await storedPosition(storeDirectory);
    if (position === undefined || position.index < snapshot.index) {
      await takeStaged(storeDirectory, received, snapshot, logger, hooks);
    }
  }
  await dropStaged(storeDirectory);
  for (const path of receivedFiles(storeDirectory)) rmSync(path, { force: true });
}

/**
 * When the log is ahead of the store, installs the store that was received with the snapshot. Its index must match exactly,
 * because the log continues after the snapshot, and a later store would not fit it.
 */
async function takeStaged(
  storeDirectory: string,
  received: string,
  snapshot: StorePosition,
  logger: Logger,
  hooks: InstallHooks,
): Promise<void> {
  const staged = await storedPosition(storeDirectory + READY);
  if (staged?.index !== snapshot.index) {
    if (!existsSync(received)) return; // startup then reports that the store does not fit the log
    logger.info('installing a received snapshot', { path: received, 'snapshot-index': snapshot.index });
    try {
      await stageSnapshot(received, storeDirectory, { ...hooks, atLeast: snapshot });
    } catch (cause) {
      throw new FatalError(`cannot install the snapshot ${received}: ${(cause as Error).message}`, { cause });
    }
  }
  logger.info('installing the key-value store of the newest snapshot', { 'snapshot-index': snapshot.index });
  switchStore(storeDirectory, hooks);
}

/** A defragmentation may have been interrupted while neither file had the store's name. Opening the store repairs that. */
async function settleDefragmentation(storeDirectory: string): Promise<void> {
  const failures: Error[] = [];
  const backend = new LmdbBackend({
    directory: storeDirectory,
    clock: systemClock,
    onError: (error) => failures.push(error),
  });
  await backend.close();
  if (failures[0] !== undefined)
    throw new FatalError(`cannot open ${storeDirectory}: ${failures[0].message}`);
}

/** Files received with snapshots (`%016x.snap.db`), including the partial files of a killed process (`tmp.PID.N.snap.db`). */
function receivedFiles(storeDirectory: string): string[] {
  return besideStore(storeDirectory, (name) => /^([0-9a-f]{16}|tmp\.\d+\.\d+)\.snap\.db$/.test(name));
}

/** Stores that were still being received as pages when the process exited. */
function unfinishedIntakes(storeDirectory: string): string[] {
  const begin = basename(storeDirectory) + COMING;
  return besideStore(storeDirectory, (name) => name.startsWith(begin));
}

function besideStore(storeDirectory: string, matches: (name: string) => boolean): string[] {
  const parent = dirname(storeDirectory);
  if (!existsSync(parent)) return [];
  return readdirSync(parent)
    .filter(matches)
    .map((name) => join(parent, name));
}

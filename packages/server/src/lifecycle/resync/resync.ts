// Runs a recorded resync before the member starts: fetches the store from a healthy member, verifies it against the majority's
// hash, and replaces the local store. The WAL stays, because it holds this member's votes and acknowledged entries; those after
// the snapshot are applied to the new store at startup.
// A crash at any point leaves either the old or the new store intact, and the order, which is then run again.

import { join } from 'node:path';
import { type Clock, type Disk, FatalError, hex64, sleep, systemClock, systemRandom } from '@quorate/base';
import { rmSync } from '@quorate/host';
import type { Message, Snapshot } from '@quorate/raft';
import { LmdbBackend, openMvccStore, Snapshotter, storeFilePath } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import { type DataPaths, dataPaths, reportingDiskErrors } from '../../datadir/data-dir.ts';
import { objectionTo, permit, type Step } from '../../datadir/evidence/gate.ts';
import { readLog } from '../../datadir/read-log.ts';
import { readRecord, updateRecord } from '../../datadir/record.ts';
import type { ResyncOrder } from '../../datadir/record-fields.ts';
import { RESYNC_PAUSE_MS, RESYNC_ROUNDS } from '../../maintenance/corruption/limits.ts';
import { type AskHash, hashTimeoutMs, type PeerHash } from '../../peer/requests/hash.ts';
import { buildStore } from '../../peer/snapshot-files/build.ts';
import {
  CORRUPT_SUFFIX,
  fetchedPath,
  keepReplacedStore,
  stagedPath,
  stageStore,
  storedPosition,
  switchStore,
} from '../../peer/snapshot-files/install.ts';
import { resyncShortage } from '../local-data.ts';

/** The local disk has no room for the new store, so trying another source member would not help. */
class NoRoom extends Error {}

/** Points at which tests crash the process. */
export type ResyncStep = 'fetched' | 'verified' | 'recorded' | 'switched';

/** Resyncs that this process has attempted, successfully or not. */
export interface ResyncAttempts {
  count: number;
  /** Restarts after a read found damage. */
  restarts?: number;
}

export interface ResyncOptions {
  readonly attempts: ResyncAttempts;
  readonly dataDir: string;
  readonly walDir: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ask: AskHash;
  /** How long a member may take to return its hash, not counting the hashing. */
  readonly timeoutMs: number;
  readonly fetch: (memberId: bigint, clusterId: bigint, url: string, path: string) => Promise<Message>;
  /** Called after the step has been done. */
  readonly step?: (step: ResyncStep) => void;
}

/**
 * Does nothing when there is no order. @returns whether the store is a new one
 * @throws FatalError (rejects) when the log or the order cannot be used
 */
export async function resyncIfOrdered(options: ResyncOptions): Promise<boolean> {
  const paths = dataPaths(options.dataDir, options.walDir);
  const order = reportingDiskErrors(() => readRecord(options.disk, paths).resync);
  if (order === undefined) return false;
  options.attempts.count++;
  const { logger } = options;
  logger.warn('quarantined: resyncing the key-value store', { 'local-member-id': hex64(order.memberId) });
  // An earlier attempt may have crashed just after its switch.
  keepReplacedStore(paths.backendDir, unusedSuffix(options.disk, paths));
  const isNew = (await isRecorded(options, paths)) || (await fetchInRounds(options, paths, order));
  if (isNew) {
    const keepOldAs = unusedSuffix(options.disk, paths);
    switchStore(paths.backendDir, { keepOldAs });
    options.step?.('switched');
    logger.info('resynced the key-value store', {
      'local-member-id': hex64(order.memberId),
      'old-store': paths.backendDir + keepOldAs,
    });
  }
  updateRecord(options.disk, paths, { resync: undefined });
  return isNew;
}

/** Never reuses a suffix, because the store that an earlier resync has kept may be the only copy of some writes. */
function unusedSuffix(disk: Disk, { backendDir }: DataPaths): string {
  let suffix = CORRUPT_SUFFIX;
  for (let n = 2; disk.stat(backendDir + suffix) !== undefined; n++) suffix = `${CORRUPT_SUFFIX}-${n}`;
  return suffix;
}

function expectRoom({ disk }: ResyncOptions, paths: DataPaths, model: string): void {
  const shortage = resyncShortage(disk, paths, model);
  if (shortage !== undefined) throw new NoRoom(shortage);
}

/** Whether an earlier attempt has already recorded the staged store's snapshot in the WAL. */
async function isRecorded(options: ResyncOptions, paths: DataPaths): Promise<boolean> {
  const staged = await storedPosition(stagedPath(paths.backendDir));
  if (staged === undefined) return false;
  const { wal, snapshot } = openLog(options, paths);
  wal.close();
  return snapshot?.metadata.index === staged.index;
}

async function fetchInRounds(options: ResyncOptions, paths: DataPaths, order: ResyncOrder): Promise<boolean> {
  const { clock, logger } = options;
  const local = { 'local-member-id': hex64(order.memberId) };
  for (let round = 0; round < RESYNC_ROUNDS; round++) {
    if (round > 0) await sleep(clock, RESYNC_PAUSE_MS);
    for (const { id, urls } of order.others.filter(({ isSource }) => isSource)) {
      for (const url of urls) {
        const startedMs = clock.nowMs();
        try {
          const snapshot = await fetchFrom(options, paths, order, url);
          record(options, paths, snapshot);
          options.step?.('recorded');
          logger.info('fetched the key-value store', {
            'remote-peer-id': hex64(id),
            'snapshot-index': snapshot.metadata.index,
            took: `${(clock.nowMs() - startedMs).toFixed(0)}ms`,
          });
          return true;
        } catch (error) {
          if (error instanceof FatalError) throw error;
          if (error instanceof NoRoom) {
            logger.error('resync failed: the disk is too full', { ...local, error: error.message });
            return false;
          }
          logger.warn('failed to fetch the key-value store', {
            'remote-peer-id': hex64(id),
            'remote-peer-endpoint': url,
            error: (error as Error).message,
          });
        }
      }
    }
  }
  logger.error('resync failed: no member sent its store', local);
  return false;
}

/** The store is staged and verified when this resolves. */
async function fetchFrom(
  options: ResyncOptions,
  paths: DataPaths,
  order: ResyncOrder,
  url: string,
): Promise<Snapshot> {
  const file = join(paths.snapDir, 'refill.db');
  const fetched = fetchedPath(paths.backendDir);
  rmSync(fetched, { recursive: true, force: true });
  try {
    // Disk space is checked twice: for the download, and for the store that is built from it.
    expectRoom(options, paths, storeFilePath(paths.backendDir));
    const { snapshot } = await options.fetch(order.memberId, order.clusterId, url, file);
    if (snapshot === undefined) throw new Error('the response has no snapshot');
    const { index, term } = snapshot.metadata;
    expectRoom(options, paths, file);
    await buildStore(file, fetched, { atLeast: { index, term } });
    options.step?.('fetched');
    const isDamaged = order.isDamaged === true;
    const agreeing = isDamaged ? 0 : await countAgreeing(options, fetched, order);
    const step: Step = { step: 'resync', isDamaged, agreeing, members: order.others.length + 1 };
    if (objectionTo(step) !== undefined)
      throw new Error("the fetched store does not match the majority's hash");
    permit(options.logger, step);
    await stageStore(fetched, paths.backendDir);
    options.step?.('verified');
    return snapshot;
  } finally {
    rmSync(file, { force: true });
    rmSync(fetched, { recursive: true, force: true });
  }
}

/** The members that have the fetched store's hash. That store stands in for this member, and is not counted. */
async function countAgreeing(options: ResyncOptions, directory: string, order: ResyncOrder): Promise<number> {
  const { own, timeoutMs } = await hashOf(directory, options.timeoutMs);
  const answers = new Map<bigint, PeerHash>();
  // Ask for the current revision (0) instead of the compact revision, at which a member returns its hash from before that
  // compaction.
  const revision = own.revision === own.compactRevision ? 0 : own.revision;
  const questions = order.others.map(async ({ id, urls }) => {
    const { clusterId } = order;
    const answer = await options.ask({ urls, clusterId, revision, timeoutMs, probe: false });
    if (answer.kind === 'hash') answers.set(id, { ...answer.found, revision: own.revision });
  });
  await Promise.all(questions);
  const matching = [...answers.values()].filter(
    ({ hash, compactRevision }) => hash === own.hash && compactRevision === own.compactRevision,
  );
  return matching.length;
}

/** The store's hash, and how long the others may take to compute theirs. */
async function hashOf(
  directory: string,
  timeoutMs: number,
): Promise<{ readonly own: PeerHash; readonly timeoutMs: number }> {
  const failures: Error[] = [];
  const onError = (error: Error): void => void failures.push(error);
  const backend = new LmdbBackend({ directory, clock: systemClock, onError });
  try {
    const leases = { attach: () => {}, detach: () => {} };
    const store = await openMvccStore({
      backend,
      clock: systemClock,
      random: systemRandom,
      leases,
      onError,
    });
    const { hash, compactRevision, currentRevision } = await store.hashByRevision(0);
    store.close();
    if (failures[0] !== undefined) throw failures[0];
    const own = { hash, compactRevision, revision: currentRevision };
    return { own, timeoutMs: hashTimeoutMs(timeoutMs, backend) };
  } finally {
    await backend.close();
  }
}

function openLog({ disk, clock }: ResyncOptions, paths: DataPaths): ReturnType<typeof readLog> {
  return readLog(disk, paths.walDir, new Snapshotter(disk, paths.snapDir), { clock });
}

/** Records the snapshot in the WAL, which decides which store is valid: from here on, a start begins with the snapshot. */
function record(options: ResyncOptions, paths: DataPaths, snapshot: Snapshot): void {
  const { wal, contents, snapshot: newest } = openLog(options, paths);
  try {
    const { index, term, confState } = snapshot.metadata;
    // The WAL may have lost entries before its newest snapshot.
    if (newest !== undefined && index < newest.metadata.index) {
      throw new Error(`the snapshot (index ${index}) is older than this member's own`);
    }
    const { hardState } = contents;
    new Snapshotter(options.disk, paths.snapDir).save(snapshot);
    const isNewTerm = term > hardState.term;
    // In this order: the member could not start with a commit index past the log and no snapshot to explain it.
    wal.appendSnapshot({ index, term, confState });
    wal.save(
      {
        term: Math.max(term, hardState.term),
        vote: isNewTerm ? 0n : hardState.vote,
        commit: Math.max(index, hardState.commit),
      },
      [],
    );
    wal.sync();
  } finally {
    wal.close();
  }
}

/** Rebuilds the state of a member with damaged files, and installs it once the caller approves. */

import { existsSync, mkdirSync, realpathSync } from 'node:fs';
import type { Disk } from '@quorate/base';
import { rmSync } from '@quorate/host';
import {
  ArchiveError,
  BACKUP_SUFFIX,
  type DataPaths,
  expectNoQuorum,
  type FormerPeers,
  NO_FORMER_PEERS,
} from '@quorate/server/internal';
import { compareHistories, StoreRemains, storeFilePath } from '@quorate/storage';
import type { OpenArchive } from '../archive/workspace.ts';
import { Workspace } from '../archive/workspace.ts';
import type { Observer } from '../observer.ts';
import { RecoveryError } from '../recovery-error.ts';
import { openSnapshot } from '../restore/restore-source.ts';
import type { StoppedMember } from '../stopped-member.ts';
import type { Backup } from './backup.ts';
import type { PeerStore } from './bases.ts';
import { firstDifference, storeCopy } from './copies.ts';
import { RESYNC_ADVICE } from './doubts.ts';
import type { Candidate, Inspection } from './inspect.ts';
import { install } from './install.ts';
import { aloneWritesOf } from './lost-quorum.ts';
import { type MemberRemains, Refusal, readRemains } from './member-remains.ts';
import { type Rebuilt, rebuild } from './rebuild.ts';

/** LMDB crashes if the disk has no room for its mapped reader table. */
const MIN_FREE_BYTES = 2 ** 20;

export interface RepairOptions {
  /** Every change to the member's files goes through it. */
  readonly disk: Disk;
  readonly observer: Observer;
  /** The path of a snapshot file. */
  readonly backup: string | undefined;
  readonly openArchive: (() => Promise<OpenArchive>) | undefined;
  /** Other stopped members of its cluster. Their files are only read. */
  readonly peers: readonly Candidate[];
  /** What to add to the revision of a result that is incomplete, or leaves a cluster. */
  readonly bumpRevision: number;
  /** Called before the first change. It throws to leave the files as they are. */
  approve(report: RepairReport): void;
}

export interface RepairReport {
  readonly sentences: readonly string[];
  readonly isComplete: boolean;
  /** Undefined for a single member. */
  readonly recovery: QuorumRecovery | undefined;
}

/** The consequences of making a member a cluster of one. */
export interface QuorumRecovery
  extends FormerPeers,
    Pick<Candidate, 'others' | 'lastIndex' | 'committedIndex'> {
  /** The other members that may have later writes. */
  readonly unseen: readonly bigint[];
  /** For a pair with a witness: what is known of the writes that the peer made alone. */
  readonly aloneWrites?: string | undefined;
}

export interface Repaired {
  readonly revision: number;
  /** The directory that now holds the damaged files. */
  readonly copy: string;
  readonly hasLeftCluster: boolean;
}

/** @returns undefined if the member's files need no repair @throws FatalError, ArchiveError, DiskError (rejects) */
export async function repairMember(
  { paths, source, damage, isInterrupted }: Inspection,
  member: Pick<StoppedMember, 'releaseWal'>,
  options: RepairOptions,
): Promise<Repaired | undefined> {
  const { disk, observer } = options;
  if (damage === undefined) return undefined;
  if (isInterrupted) observer.report(`The repair was interrupted, and begins again from ${source.dataDir}.`);
  if (damage.store !== undefined) observer.report(`The store is damaged: ${damage.store}.`);
  if (damage.log !== undefined) observer.report(`The log is damaged: ${damage.log}.`);

  const remains = readRemains(source);
  // If this process is killed, the member's next start removes this directory.
  const scratch = `${paths.backendDir}.building`;
  const workspace = new Workspace(scratch, observer);
  let backup: Backup | undefined;
  const peers: PeerStore[] = [];
  try {
    // Refuse early if a quorum is running, because the rebuild can take long and would then be pointless.
    if (!isInterrupted && remains.members.length > 1)
      await expectNoQuorum(remains.memberId, remains.members, RESYNC_ADVICE);
    rmSync(scratch, { recursive: true, force: true });
    const { freeBytes } = disk.space(paths.snapDir);
    const room = `The repair needs room for a second store in ${paths.snapDir}, where ${freeBytes} bytes are free`;
    if (freeBytes < MIN_FREE_BYTES) throw new RecoveryError(`the disk is full; nothing was changed. ${room}`);
    mkdirSync(scratch, { mode: 0o700 });
    if (options.backup !== undefined) backup = openBackup(options.backup, paths);
    for (const peer of options.peers) peers.push(...openPeerStore(remains, peer, observer));
    const sources = { backup, peers, archive: await options.openArchive?.() };
    const rebuilt = await rebuild(remains, sources, workspace, options.bumpRevision).catch((error: Error) => {
      if (error instanceof ArchiveError || error instanceof Refusal) throw error;
      // LMDB reports a full disk as an I/O error.
      const advice = /no space|input\/output|ENOSPC/i.test(error.message) ? `. ${room}` : '';
      throw new RecoveryError(`cannot rebuild the store, so nothing was changed: ${error.message}${advice}`);
    });
    const hasLeftCluster = rebuilt.members.length > 1;
    const recovery = hasLeftCluster
      ? await planRecovery(remains, rebuilt, options.peers, { paths, isInterrupted })
      : undefined;
    options.approve({
      recovery,
      sentences: reportOf(remains, rebuilt),
      isComplete: rebuilt.doubts.length === 0,
    });
    member.releaseWal();
    const copy = install({ disk, paths, damage, remains, rebuilt, storeDirectory: workspace.storeDirectory });
    return { revision: rebuilt.revision, copy, hasLeftCluster };
  } finally {
    backup?.file.close();
    for (const { store } of [remains, ...peers]) store.close();
    await workspace.remove();
  }
}

/** @throws FatalError (rejects) if a majority is running */
async function planRecovery(
  remains: MemberRemains,
  { members }: Rebuilt,
  peers: readonly Candidate[],
  { paths, isInterrupted }: Pick<Inspection, 'paths' | 'isInterrupted'>,
): Promise<QuorumRecovery> {
  const { memberId, lastIndex, wal } = remains;
  const others = members.filter(({ id }) => id !== memberId);
  // Learners can be ignored, because every acknowledged write is in the log of a voter.
  const unseen = others
    .filter(
      ({ id, isLearner }) =>
        !isLearner && !peers.some((peer) => peer.memberId === id && peer.damage?.log === undefined),
    )
    .map(({ id }) => id);
  return {
    others: others.map(({ id }) => id),
    unseen,
    aloneWrites: aloneWritesOf(paths, remains, unseen),
    lastIndex,
    committedIndex: wal.hardState.commit,
    ...(isInterrupted ? NO_FORMER_PEERS : await expectNoQuorum(memberId, members, RESYNC_ADVICE)),
  };
}

/** @returns an empty list, after reporting why, if the peer's records may not belong to this member's history */
function openPeerStore(
  remains: MemberRemains,
  { dataDir, source, history }: Candidate,
  observer: Observer,
): PeerStore[] {
  const store = new StoreRemains(storeFilePath(source.backendDir));
  const unused = (reason: string): PeerStore[] => {
    store.close();
    observer.report(`The store of ${dataDir} was not used, because ${reason}.`);
    return [];
  };
  if (compareHistories(remains.history, history) !== 'same') return unused('it has no history ID in common');
  const copy = storeCopy(`the store of ${dataDir}`, store);
  if (copy === undefined) return unused('its last commit cannot be verified');
  const revision = firstDifference(remains.store, store);
  return revision === undefined ? [{ store, copy }] : unused(`it differs in revision ${revision}`);
}

/** Go etcd's own database has no hash, so a hash is checked but not required. */
function openBackup(path: string, { boltPath }: DataPaths): Backup {
  const file = openSnapshot(path);
  const imported = boltPath + BACKUP_SUFFIX;
  return { file, isImported: existsSync(imported) && realpathSync(imported) === realpathSync(path) };
}

function reportOf({ wal, walIndex }: MemberRemains, { base, doubts }: Rebuilt): string[] {
  const origin = `Rebuilt from ${base.name}, and the WAL up to index ${walIndex}.`;
  if (doubts.length > 0) return [origin, 'The result is INCOMPLETE:', ...doubts.map((doubt) => `- ${doubt}`)];
  return [
    origin,
    ...(wal.tail === 'torn'
      ? ['The WAL ends in a half-written record, which is dropped as at any start after a crash.']
      : []),
    'The result is complete: keys, leases, users, v2 data and membership.',
  ];
}

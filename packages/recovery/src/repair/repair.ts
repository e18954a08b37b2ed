/** Rebuilds the state of a member with damaged files, and installs it once the caller approves. */

import { existsSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Disk } from '@quorate/base';
import {
  ArchiveError,
  BACKUP_SUFFIX,
  type DataPaths,
  dataPaths,
  readRecoveryRecord,
} from '@quorate/server/internal';
import type { OpenArchive } from '../archive/workspace.ts';
import { Workspace } from '../archive/workspace.ts';
import type { Observer } from '../observer.ts';
import { RecoveryError } from '../recovery-error.ts';
import { openSnapshot } from '../restore/restore-source.ts';
import type { StoppedMember } from '../stopped-member.ts';
import type { Backup } from './backup.ts';
import { install } from './install.ts';
import { findDamage, type MemberRemains, Refusal, readRemains } from './member-remains.ts';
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
  /** What to add to the revision of an incomplete result. */
  readonly bumpRevision: number;
  /** Called before the first change. It throws to leave the files as they are. */
  approve(report: RepairReport): void;
}

export interface RepairReport {
  readonly sentences: readonly string[];
  readonly isComplete: boolean;
}

export interface Repaired {
  readonly revision: number;
  /** The directory that now holds the damaged files. */
  readonly copy: string;
}

/** @returns undefined if the member's files need no repair @throws FatalError, ArchiveError, DiskError (rejects) */
export async function repairMember(
  dataDir: string,
  member: Pick<StoppedMember, 'walDirectory' | 'releaseWal'>,
  options: RepairOptions,
): Promise<Repaired | undefined> {
  const { disk, observer } = options;
  const paths = dataPaths(dataDir, member.walDirectory);
  const record = readRecoveryRecord(disk, paths);
  const resumes = record !== undefined && existsSync(join(dataDir, record.copy));
  const source = resumes ? dataPaths(join(dataDir, record.copy), undefined) : paths;
  const damage = await findDamage(source);
  if (damage === undefined) return undefined;
  if (record !== undefined && !resumes)
    throw new RecoveryError(`an interrupted recovery needs ${join(dataDir, record.copy)}; put it back`);
  if (resumes) observer.report(`The repair was interrupted, and begins again from ${source.dataDir}.`);
  if (damage.store !== undefined) observer.report(`The store is damaged: ${damage.store}.`);
  if (damage.log !== undefined) observer.report(`The log is damaged: ${damage.log}.`);

  const remains = readRemains(source);
  // A start removes this directory, should the process be killed.
  const scratch = `${paths.backendDir}.building`;
  const workspace = new Workspace(scratch, observer);
  let backup: Backup | undefined;
  try {
    rmSync(scratch, { recursive: true, force: true });
    const { freeBytes } = disk.space(paths.snapDir);
    const room = `The repair needs room for a second store in ${paths.snapDir}, where ${freeBytes} bytes are free`;
    if (freeBytes < MIN_FREE_BYTES) throw new RecoveryError(`the disk is full; nothing was changed. ${room}`);
    mkdirSync(scratch, { mode: 0o700 });
    if (options.backup !== undefined) backup = openBackup(options.backup, paths);
    const sources = { backup, archive: await options.openArchive?.() };
    const rebuilt = await rebuild(remains, sources, workspace, options.bumpRevision).catch((error: Error) => {
      if (error instanceof ArchiveError || error instanceof Refusal) throw error;
      // LMDB reports a full disk as an I/O error.
      const advice = /no space|input\/output|ENOSPC/i.test(error.message) ? `. ${room}` : '';
      throw new RecoveryError(`cannot rebuild the store, so nothing was changed: ${error.message}${advice}`);
    });
    options.approve({ sentences: reportOf(remains, rebuilt), isComplete: rebuilt.doubts.length === 0 });
    member.releaseWal();
    const copy = install({ disk, paths, damage, remains, rebuilt, storeDirectory: workspace.storeDirectory });
    return { revision: rebuilt.revision, copy };
  } finally {
    backup?.file.close();
    remains.store.close();
    await workspace.remove();
  }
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

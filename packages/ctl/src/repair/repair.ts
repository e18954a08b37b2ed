/** `etcdutl recover` on a single member with damaged files: rebuilds its state, reports, asks, and installs it. */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Disk } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { dataPaths, readRecoveryRecord } from '@quorate/server/internal';
import type { EtcdSnapshot } from '@quorate/storage';
import { openArchive, reportingErrors } from '../archive/open-archive.ts';
import { Workspace } from '../archive/workspace.ts';
import { confirm } from '../cli/confirm.ts';
import { ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { stdout } from '../cli/output.ts';
import { openSnapshot } from '../etcdutl/restore-source.ts';
import type { StoppedMember } from '../etcdutl/stopped-member.ts';
import { install } from './install.ts';
import { findDamage, type MemberRemains, Refusal, readRemains } from './member-remains.ts';
import { type Rebuilt, rebuild } from './rebuild.ts';

/** LMDB crashes if the disk has no room for its mapped reader table. */
const MIN_FREE_BYTES = 2 ** 20;

interface Surroundings {
  /** Every change to the member's files goes through it. */
  readonly disk: Disk;
  print(line: string): void;
}

/** @returns false if the member's files need no repair @throws ExitError, FatalError, DiskError (rejects) */
export async function repairIfDamaged(
  dataDir: string,
  member: Pick<StoppedMember, 'walDirectory' | 'releaseWal'>,
  flags: Flags,
  { disk, print }: Surroundings = { disk: nodeDisk, print: (line) => stdout.write(`${line}\n`) },
): Promise<boolean> {
  const paths = dataPaths(dataDir, member.walDirectory);
  const record = readRecoveryRecord(disk, paths);
  const resumes = record !== undefined && existsSync(join(dataDir, record.copy));
  const source = resumes ? dataPaths(join(dataDir, record.copy), undefined) : paths;
  const damage = await findDamage(source);
  if (damage === undefined) return false;
  if (record !== undefined && !resumes)
    throw new ExitError(
      ExitCode.Error,
      `an interrupted recovery needs ${join(dataDir, record.copy)}; put it back`,
    );
  if (resumes) print(`The repair was interrupted, and begins again from ${source.dataDir}.`);
  if (damage.store !== undefined) print(`The store is damaged: ${damage.store}.`);
  if (damage.log !== undefined) print(`The log is damaged: ${damage.log}.`);

  const remains = readRemains(source);
  // A start removes this directory, should the process be killed.
  const scratch = `${paths.backendDir}.building`;
  const workspace = new Workspace(scratch);
  let backup: EtcdSnapshot | undefined;
  try {
    rmSync(scratch, { recursive: true, force: true });
    const { freeBytes } = disk.space(paths.snapDir);
    const room = `The repair needs room for a second store in ${paths.snapDir}, where ${freeBytes} bytes are free`;
    if (freeBytes < MIN_FREE_BYTES)
      throw new ExitError(ExitCode.Error, `the disk is full; nothing was changed. ${room}`);
    mkdirSync(scratch, { mode: 0o700 });
    const [file, url] = [flags.string('backup'), flags.string('archive-url')];
    if (file !== '') backup = openSnapshot(file, false);
    const rebuilt = await reportingErrors(async () => {
      const archive = url === '' ? undefined : await openArchive(url, flags);
      return rebuild(remains, { backup, archive }, workspace, flags.int('bump-revision'));
    }).catch((error: Error) => {
      if (error instanceof ExitError || error instanceof Refusal) throw error;
      // LMDB reports a full disk as an I/O error.
      const advice = /no space|input\/output|ENOSPC/i.test(error.message) ? `. ${room}` : '';
      throw new ExitError(
        ExitCode.Error,
        `cannot rebuild the store, so nothing was changed: ${error.message}${advice}`,
      );
    });
    for (const line of reportOf(remains, rebuilt)) print(line);
    if (rebuilt.doubts.length > 0 && !flags.bool('accept-data-loss')) {
      throw new ExitError(
        ExitCode.Error,
        'nothing was changed. A recent --backup or --archive-url may make the result complete. To take it as it is, pass --accept-data-loss',
      );
    }
    if (!flags.bool('yes')) confirm(`Repair ${dataDir}?`);
    member.releaseWal();
    const copy = install({ disk, paths, damage, remains, rebuilt, storeDirectory: workspace.storeDirectory });
    print(`Repaired ${dataDir} at revision ${rebuilt.revision}. The damaged files are in ${copy}.`);
    print('Start it with its usual flags.');
    return true;
  } finally {
    backup?.close();
    remains.store.close();
    await workspace.remove();
  }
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

// What an operator can do about a member that has lost some of its files. A refusal is one sentence of diagnosis and one of advice.
import { type Disk, FatalError, isBadSector, joinPath } from '@quorate/base';
import { WalError, WalRemains } from '@quorate/storage';
import { REPLACE, REPLACE_ADVICE, shellWord } from '../state/membership/replacement.ts';
import { type DataPaths, hasSeparateWal } from './data-dir.ts';
import { isAboutPosition } from './read-log.ts';
import { readRecordIfIntact } from './record.ts';

const RESTORE_ADVICE = 'otherwise run "etcdutl snapshot restore" on a backup';

/** The advice for a lost WAL. It does not suggest `etcdutl recover`, because that command needs a WAL. */
export const LOST_WAL_ADVICE: string = `Check --wal-dir, and that its disk is mounted; if the WAL is lost and ${REPLACE}; ${RESTORE_ADVICE}`;

export function repairAdvice(paths: DataPaths): string {
  const wal = hasSeparateWal(paths) ? ` --wal-dir ${shellWord(paths.walDir)}` : '';
  const command = `etcdutl recover --data-dir ${shellWord(paths.dataDir)}${wal}`;
  return `${REPLACE_ADVICE}; if it is the only member, or all are damaged, run "${command}", and give it a backup if there is one; ${RESTORE_ADVICE}`;
}

/** `etcdutl recover` takes the member's ID from its history or from a WAL segment. It can read past a bad sector. */
function isIdentified(disk: Disk, { memberDir, walDir }: DataPaths): boolean {
  try {
    return (
      (readRecordIfIntact(disk, { memberDir })?.history ?? new WalRemains(disk, walDir).metadata) !==
      undefined
    );
  } catch (error) {
    return isBadSector(error);
  }
}

/** @returns the error with advice @throws the error itself, unless it shows that the log is damaged */
export function explainUnreadableLog(disk: Disk, paths: DataPaths, error: unknown): FatalError {
  const explained = (reason: string): FatalError =>
    new FatalError(
      `${(error as Error).message}; ${reason}. ${isIdentified(disk, paths) ? repairAdvice(paths) : LOST_WAL_ADVICE}, or with --skip-hash-check on the store file`,
      { cause: error },
    );
  if (isBadSector(error))
    return explained('check the disk: if the file stays unreadable, this member cannot start');
  if (!(error instanceof WalError) || error.code === 'DISK' || error.code === 'POISONED') throw error;
  if (!isAboutPosition(error)) return explained('the WAL is damaged, so this member cannot start safely');
  const broken = disk.list(paths.snapDir).findLast((name) => name.endsWith('.snap.broken'));
  return explained(
    broken === undefined
      ? `a WAL segment, or the snapshot file in ${paths.snapDir} that the WAL continues from, is missing`
      : `the WAL cannot be replayed without the damaged snapshot file ${joinPath(paths.snapDir, broken)}`,
  );
}

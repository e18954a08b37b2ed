/** Shows a member's record, and makes the changes to it that only an operator may decide on. */
import { existsSync } from 'node:fs';
import { nodeDisk } from '@quorate/host';
import {
  type CLEARABLE,
  dataPaths,
  lockDataDir,
  type MemberRecord,
  openReserves,
  readRecord,
  readRecordIfIntact,
  updateRecord,
} from '@quorate/server/internal';
import { writeRecordFile } from '@quorate/storage';
import type { Observer } from './observer.ts';
import { keepOwnership } from './ownership.ts';
import { RecoveryError } from './recovery-error.ts';

/** Without any home, a member could not tell that an operator has vouched for its directory. */
const NO_HOME: MemberRecord['home'] = { directory: '', peerURLs: [] };

export interface RecordEdit {
  readonly clear: readonly (typeof CLEARABLE)[number][];
  /** Replace a damaged record. */
  readonly reset: boolean;
}

/**
 * Without an edit it changes nothing, and the member may be running.
 * @returns the resulting record
 * @throws RecoveryError, FatalError, DiskError
 */
export function editRecord(dataDir: string, { clear, reset }: RecordEdit, observer: Observer): MemberRecord {
  const paths = dataPaths(dataDir, undefined);
  if (!existsSync(paths.memberDir))
    throw new RecoveryError(
      `${dataDir} is not the data directory of a member: ${paths.memberDir} is missing`,
    );
  if (!reset && clear.length === 0) return readRecord(nodeDisk, paths);
  const handOver = keepOwnership(dataDir, paths.walDir, observer);
  const lock = lockDataDir(nodeDisk, paths);
  try {
    // On a full disk, this frees them.
    openReserves(nodeDisk, paths);
    if (reset) {
      if (readRecordIfIntact(nodeDisk, paths) !== undefined)
        throw new RecoveryError(`the record in ${paths.memberDir} is not damaged; nothing was changed`);
      // The record may have said that the WAL lacks entries, so the member votes as it does after a torn tail.
      writeRecordFile(nodeDisk, paths.memberDir, { hasRun: true, catchUp: 0 } satisfies MemberRecord);
    }
    const record = readRecord(nodeDisk, paths);
    const changes = clear.map((name) => [name, name === 'home' ? NO_HOME : undefined] as const);
    if (changes.some(([name, value]) => record[name] !== value))
      updateRecord(nodeDisk, paths, Object.fromEntries(changes));
    return readRecord(nodeDisk, paths);
  } finally {
    lock.release();
    handOver();
  }
}

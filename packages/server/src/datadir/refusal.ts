// The fields of the record that keep a member from starting.

import { type Disk, FatalError } from '@quorate/base';
import { withNamedPaths } from '@quorate/host';
import { WrongHistoryError } from '../state/membership/wrong-history.ts';
import { type DataPaths, hasData } from './data-dir.ts';
import { clearAdvice, readRecord, updateRecord } from './record.ts';
import type { MemberRecord } from './record-fields.ts';

/**
 * Records that this member has stopped because its history is the wrong one. Such a member may have a quorum of its own, and would
 * otherwise serve after every restart until it next hears from the other history.
 * @param changes are made in the same replacement
 * @throws FatalError, DiskError
 */
export function markSuperseded(
  disk: Disk,
  memberDir: string,
  { reason, message }: WrongHistoryError,
  changes: MemberRecord = {},
): void {
  updateRecord(disk, { memberDir }, { ...changes, refusal: { reason, message: withNamedPaths(message) } });
}

/** @throws WrongHistoryError, FatalError, DiskError */
export function expectNotSuperseded(disk: Disk, memberDir: string): void {
  const { refusal } = readRecord(disk, { memberDir });
  if (refusal === undefined) return;
  const { reason, message } = refusal;
  // The message for `refused` already tells the operator how to lift it.
  if (reason === 'refused') throw new WrongHistoryError(reason, message);
  throw new WrongHistoryError(
    reason,
    `${message}. If the members with the other history are gone for good, ${clearAdvice({ memberDir }, 'refusal')} instead`,
  );
}

/** Keeps a member from starting half recovered. @throws FatalError, DiskError */
export function expectNoRecovery(disk: Disk, paths: DataPaths): void {
  if (!hasData(disk, paths) || readRecord(disk, paths).recovering === undefined) return;
  throw new FatalError(`the recovery of ${paths.dataDir} was interrupted: run "etcdutl recover" on it again`);
}

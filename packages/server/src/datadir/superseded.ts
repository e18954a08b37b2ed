// The file `member/superseded`. It records that this member has stopped because its history is the wrong one. Such a member may
// have a quorum of its own, and would otherwise serve after every restart until it next hears from the other history.

import type { Disk } from '@quorate/base';
import { withNamedPaths } from '@quorate/host';
import { WrongHistoryError, type WrongHistoryReason } from '../state/membership/wrong-history.ts';
import { sideFile } from './side-files.ts';

/** The reasons that only an operator can clear. */
export const REMEMBERED: readonly WrongHistoryReason[] = [
  'superseded',
  'refounded',
  'forked',
  'refused',
  'sibling',
];

/** @throws DiskError */
export function markSuperseded(disk: Disk, memberDir: string, { reason, message }: WrongHistoryError): void {
  sideFile(disk, { memberDir }, 'superseded').write(`${reason}\n${withNamedPaths(message)}\n`);
}

/** @throws WrongHistoryError, DiskError */
export function expectNotSuperseded(disk: Disk, memberDir: string): void {
  const file = sideFile(disk, { memberDir }, 'superseded');
  if (!file.exists()) return;
  const [stored, message = ''] = file.lines();
  const reason = REMEMBERED.find((one) => one === stored) ?? 'superseded';
  // The message for `refused` already tells the operator to delete this file.
  if (reason === 'refused') throw new WrongHistoryError(reason, message);
  throw new WrongHistoryError(
    reason,
    `${message}. If the members with the other history are gone for good, delete ${file.path} instead`,
  );
}

// The file `member/superseded`. A member on the wrong side may have a quorum of its own, and would serve again after every
// restart until it next hears from the other side.
import { type Disk, joinPath, readWholeFile, utf8Bytes, utf8Text, writeFileDurably } from '@quorate/base';
import { WrongHistoryError, type WrongHistoryReason } from '../membership/wrong-history.ts';

/** The reasons that only a person can lift. */
export const REMEMBERED: readonly WrongHistoryReason[] = [
  'superseded',
  'refounded',
  'forked',
  'refused',
  'sibling',
];

export function supersededPath(memberDir: string): string {
  return joinPath(memberDir, 'superseded');
}

/** @throws DiskError */
export function markSuperseded(disk: Disk, memberDir: string, { reason, message }: WrongHistoryError): void {
  writeFileDurably(disk, supersededPath(memberDir), [utf8Bytes(`${reason}\n${message}\n`)]);
}

/** @throws WrongHistoryError, DiskError */
export function expectNotSuperseded(disk: Disk, memberDir: string): void {
  const path = supersededPath(memberDir);
  if (disk.stat(path) === undefined) return;
  const [stored, message = ''] = utf8Text(readWholeFile(disk, path)).split('\n');
  const reason = REMEMBERED.find((one) => one === stored) ?? 'superseded';
  // A refusal names the file itself.
  if (reason === 'refused') throw new WrongHistoryError(reason, message);
  throw new WrongHistoryError(
    reason,
    `${message}. If the members with the other history are gone for good, delete ${path} instead`,
  );
}

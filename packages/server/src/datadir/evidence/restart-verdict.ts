// Whether a member without its files may end its process. The running member, the restart within the process, /livez and `doctor`
// all follow this one verdict. No I/O and no state. See ../../member/fitness/DESIGN.md.
import { FatalError } from '@quorate/base';
import { compareHistories, type History } from '@quorate/storage';
import type { MemberStanding } from '../../contracts/healing.ts';
import type { LogPosition } from '../../contracts/peer-report.ts';
import { REPLACE_ADVICE } from '../../state/membership/replacement.ts';
import { comparePositions, mayHold } from './log-position.ts';
import { pointFor } from './unrecovered-writes.ts';

/** A member waits this long for its files before it considers a restart. */
export const RESTART_AFTER_MS = 30_000;

export const FILES_LOST = 'the files of this member were deleted or replaced while it ran';

/** The reason of a failed liveness probe. */
export const NEEDS_RESTART =
  'the files of this member are missing, and another member has all its writes; restart it, which may mount its volume again';

/**
 * `exit`: a quorum serves, and has every write of this member. `offer`: a member has them, but no quorum serves, so a restart helps
 * only if it mounts the volume again. The member fails its liveness probe and keeps running, so it also recovers without a
 * supervisor. `wait`: its open files may be the last copy.
 */
export type RestartVerdict = 'exit' | 'offer' | 'wait';

/** The verdict is `exit`. */
export class FilesLostError extends FatalError {
  constructor(detail: string) {
    super(
      `${FILES_LOST} (${detail}). The other members have all its writes. If the files were moved or unmounted, put them back before this member restarts. ${REPLACE_ADVICE}`,
    );
  }
}

/** The member's paths hold all its data, but it must open them again. It restarts within its process. */
export class FilesReturnedError extends FatalError {}

/**
 * Whether the peer has on its disk every write that a log which ends at `last` may have acknowledged.
 *
 * For example, three members lose a shared volume. None has the writes on a disk, so all keep running. If only two lose theirs, the
 * third counts once it has committed as far as their logs reach.
 */
export function hasWritesOf(history: History | undefined, last: LogPosition, peer: MemberStanding): boolean {
  if (peer.sickCauses?.includes('files-lost') === true) return false;
  const recovery = pointFor(history?.id, peer.recoveryPoints);
  if (recovery !== undefined) return mayHold(recovery.last, last);
  const relation = compareHistories(history, peer.history);
  if (relation !== 'same' && relation !== 'unknown') return false;
  // A commit in a later term settles every earlier entry: the peer has it, or it is never committed.
  return peer.committed !== undefined && comparePositions(last, peer.committed) <= 0;
}

// Whether a restart helps a member whose files are lost, and is harmless. The running member, the restart within the process,
// /livez and `doctor` all follow this one verdict. See ../member/fitness/DESIGN.md.
import { accessSync, constants, lstatSync } from 'node:fs';
import { dirname } from 'node:path';
import { FatalError } from '@quorate/base';
import { probeNames } from '@quorate/host';
import type { DataPaths } from './data-dir.ts';
import { REPLACE_ADVICE } from './loss-advice.ts';

/** A member waits this long for its files before it considers a restart. */
export const RESTART_AFTER_MS = 30_000;

export const FILES_LOST = 'the files of this member were deleted or replaced while it ran';

/** The reason of a failed liveness probe. */
export const NEEDS_RESTART =
  'the files of this member are missing; restart it, which cannot found an empty cluster and may mount its volume again';

export const lostFilesText = (detail: string): string =>
  `${FILES_LOST} (${detail}). If they were moved or unmounted, put them back before this member restarts, or it may start empty. ${REPLACE_ADVICE}`;

/** The member's files are lost, and `judgeRestart` has decided that the process must exit. */
export class FilesLostError extends FatalError {}

/** What a start would find at a member's paths. With `no store`, the start would create a store, even if --wal-dir holds a WAL. */
export type PathContents = 'complete' | 'unwritable' | 'no WAL' | 'no store';

export interface RestartFacts {
  readonly contents: PathContents;
  /** The member's WAL was deleted, so no remount brings it back. */
  readonly isWalDeleted: boolean;
  /** No remount brings its store back, so the open file may be the last copy. */
  readonly isStoreDeleted: boolean;
  /** It is the only voter, and has its store open. */
  readonly mayHoldLastCopy: boolean;
  /** Its cluster has a quorum of working voters without it, which would tell an empty member that the cluster exists. */
  readonly othersServe: boolean;
}

/**
 * `exit`: waiting gains nothing. `offer`: a restart is harmless, but helps only if it mounts the volume again. The member fails its
 * liveness probe and keeps running, so it also recovers without a supervisor. `wait`: a restart could do harm.
 *
 * For example, three supervised members lose a shared volume. If they exited, they would restart on the bare mount points and found
 * an empty cluster, so they wait. If they cannot write to those mount points, no restart can found one, so the verdict is `offer`.
 */
export function judgeRestart(facts: RestartFacts): 'exit' | 'offer' | 'wait' {
  const { contents, isWalDeleted, isStoreDeleted, mayHoldLastCopy, othersServe } = facts;
  if (mayHoldLastCopy)
    return contents === 'unwritable' && !isWalDeleted && !isStoreDeleted ? 'offer' : 'wait';
  if (othersServe || isWalDeleted || contents === 'complete') return 'exit';
  return contents === 'no store' || isStoreDeleted ? 'wait' : 'offer';
}

/** Never rejects. @param hasOwnSnapDir the store's volume is there, even if the store was deleted */
export async function contentsAt(
  { snapDir, walDir }: Pick<DataPaths, 'snapDir' | 'walDir'>,
  { hasOwnSnapDir = false } = {},
): Promise<PathContents> {
  const holds = async (directory: string, pattern: RegExp): Promise<boolean> =>
    (await probeNames(directory).catch(() => [])).some((name) => pattern.test(name));
  const [hasStore, hasWal] = [hasOwnSnapDir || (await holds(snapDir, /^db/)), await holds(walDir, /\.wal$/)];
  if (hasStore && hasWal) return 'complete';
  if (isUnwritable(snapDir) || isUnwritable(walDir)) return 'unwritable';
  return hasStore ? 'no WAL' : 'no store';
}

/** Whether this process can neither create the directory nor write to it. An error that may be transient proves nothing. */
function isUnwritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return false;
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT') return ['EROFS', 'EACCES', 'EPERM', 'ENOTDIR', 'ESTALE'].includes(code);
    // A start creates missing directories, but not the target of a symbolic link.
    return isLink(directory) || (dirname(directory) !== directory && isUnwritable(dirname(directory)));
  }
}

function isLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink();
  } catch {
    return false;
  }
}

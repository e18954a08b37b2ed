// A restart within the process, as after a received snapshot, must not take an absent volume for an empty data directory.
import { type Clock, sleep } from '@quorate/base';
import { isGone } from '@quorate/storage';
import type { Standing } from '../../contracts/healing.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { type AnchoredDisk, hasFiles } from '../../datadir/anchored-disk.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { EXIT_AFTER_MS, FilesLostError, lostFilesText } from '../../member/fitness/file-watch.ts';
import { SURVEY_INTERVAL_MS } from '../limits.ts';
import type { LifecycleState } from '../state.ts';

const POLL_MS = 100;
const WAITING =
  'the files of this member are missing, so it waits for them. Put them back before you restart it, or it may start empty';

export interface RestartParts {
  readonly disk: AnchoredDisk;
  readonly paths: DataPaths;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'error'>;
  readonly state: LifecycleState;
  readonly signal: AbortSignal;
  /** Whether the other members have a healthy quorum, so that a restart of the process can do no harm. Never rejects. */
  othersServe(): Promise<boolean>;
}

/**
 * Calls `open` while the files are present, and again if they went away meanwhile. It must close everything if it fails.
 * @throws FatalError (rejects); the signal's reason
 */
export async function reopenWithFiles(
  parts: RestartParts,
  open: (isFirst: boolean) => Promise<void>,
): Promise<void> {
  for (let isFirst = true; ; isFirst = false) {
    await awaitFiles(parts);
    const attempt = parts.disk.expectFiles();
    try {
      return await open(isFirst);
    } catch (error) {
      // The store's own calls do not pass through the disk, and the files may be back already.
      const mayHaveMissed = attempt.hasMissedFiles || !hasFiles(parts.paths) || (isFirst && isGone(error));
      if (!mayHaveMissed) throw error;
      parts.signal.throwIfAborted();
    }
  }
}

async function awaitFiles({ paths, clock, logger, state, signal, othersServe }: RestartParts): Promise<void> {
  if (hasFiles(paths)) return;
  logger.error(WAITING, { path: paths.dataDir });
  state.enter('waiting', WAITING);
  for (const exitMs = clock.nowMs() + EXIT_AFTER_MS; !hasFiles(paths); signal.throwIfAborted()) {
    const isOverdue = clock.nowMs() >= exitMs;
    if (isOverdue && (await othersServe()) && !hasFiles(paths))
      throw new FilesLostError(lostFilesText(paths.dataDir));
    await sleep(clock, isOverdue ? SURVEY_INTERVAL_MS : POLL_MS);
  }
  state.enter('resyncing', 'the files of this member are back');
}

/** Whether the voters other than this stopped member are a quorum, and none of that quorum is sick. */
export async function hasHealthyQuorum(
  { memberId, clusterId, membership }: Pick<MemberApi, 'memberId' | 'clusterId' | 'membership'>,
  ask: (peerURLs: readonly string[]) => Promise<Standing>,
): Promise<boolean> {
  const voters = membership.members().filter(({ isLearner }) => !isLearner);
  const standings = await Promise.all(
    voters.flatMap(({ id, peerURLs }) => (id === memberId ? [] : ask(peerURLs))),
  );
  const healthy = standings.filter(
    (one) =>
      one.kind === 'member' && one.clusterId === clusterId && one.hasQuorum !== false && one.isSick !== true,
  );
  return 2 * healthy.length > voters.length;
}

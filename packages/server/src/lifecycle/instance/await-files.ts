// A restart within the process, as after a received snapshot, must not take an absent volume for an empty data directory.
import { type Clock, sleep } from '@quorate/base';
import { isGone } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import { type AnchoredDisk, hasFiles } from '../../datadir/anchored-disk.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import {
  FilesLostError,
  NEEDS_RESTART,
  RESTART_AFTER_MS,
  type RestartVerdict,
} from '../../datadir/evidence/restart-verdict.ts';
import { SURVEY_INTERVAL_MS } from '../limits.ts';
import type { LifecycleState } from '../state.ts';

const POLL_MS = 100;
const WAITING =
  'the files of this member are missing, so it waits for them. If they were moved or unmounted, put them back before you restart it, or it may start empty. ' +
  `If they are lost, it exits after ${RESTART_AFTER_MS / 1000} s once its cluster has a quorum without it, also after a recovery`;

export interface RestartParts {
  readonly disk: AnchoredDisk;
  readonly paths: DataPaths;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'error'>;
  readonly state: LifecycleState;
  readonly signal: AbortSignal;
  readonly probes: { needsRestart: boolean };
  /** When the previous member lost its files, if it has. */
  readonly lostSinceMs?: number | undefined;
  /** Never rejects. */
  judgeRestart(): Promise<RestartVerdict>;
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
    await awaitFiles(parts, isFirst ? parts.lostSinceMs : undefined);
    const attempt = parts.disk.expectFiles();
    try {
      return await open(isFirst);
    } catch (error) {
      // `hasMissedFiles` is not enough: the store's I/O bypasses `AnchoredDisk`, and the files may be back already.
      const mayHaveMissed = attempt.hasMissedFiles || !hasFiles(parts.paths) || (isFirst && isGone(error));
      if (!mayHaveMissed) throw error;
      parts.signal.throwIfAborted();
    }
  }
}

async function awaitFiles(parts: RestartParts, lostSinceMs = parts.clock.nowMs()): Promise<void> {
  const { paths, clock, logger, state, signal, probes } = parts;
  if (hasFiles(paths)) return;
  logger.error(WAITING, { path: paths.dataDir });
  state.enter('waiting', WAITING);
  for (; !hasFiles(paths); signal.throwIfAborted()) {
    const isOverdue = clock.nowMs() - lostSinceMs >= RESTART_AFTER_MS;
    if (isOverdue) await followVerdict(parts);
    await sleep(clock, isOverdue ? SURVEY_INTERVAL_MS : POLL_MS);
  }
  probes.needsRestart = false;
  state.enter('resyncing', 'the files of this member are back');
}

async function followVerdict({ paths, logger, state, probes, judgeRestart }: RestartParts): Promise<void> {
  const verdict = await judgeRestart();
  if (hasFiles(paths)) return;
  if (verdict === 'exit') throw new FilesLostError(paths.dataDir);
  if (verdict === 'offer' && !probes.needsRestart) logger.error(NEEDS_RESTART);
  probes.needsRestart = verdict === 'offer';
  state.explain(probes.needsRestart ? NEEDS_RESTART : WAITING);
}

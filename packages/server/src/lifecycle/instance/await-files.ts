// A restart within the process, as after a received snapshot, must not take an absent volume for an empty data directory.
import { type Clock, sleep } from '@quorate/base';
import { isGone } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { Standing } from '../../contracts/healing.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { type AnchoredDisk, hasFiles } from '../../datadir/anchored-disk.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import {
  contentsAt,
  FilesLostError,
  judgeRestart,
  lostFilesText,
  NEEDS_RESTART,
  RESTART_AFTER_MS,
} from '../../datadir/restart-verdict.ts';
import { SURVEY_INTERVAL_MS } from '../limits.ts';
import type { LifecycleState } from '../state.ts';
import { type Response, votersOf } from '../working-voters.ts';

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
  /** See `RestartFacts`. Never rejects. */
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

async function followVerdict({ paths, logger, state, probes, othersServe }: RestartParts): Promise<void> {
  const facts = { othersServe: await othersServe(), contents: await contentsAt(paths) };
  if (facts.contents === 'complete' || hasFiles(paths)) return;
  // The member has closed its files.
  const verdict = judgeRestart({
    ...facts,
    isWalDeleted: false,
    isStoreDeleted: false,
    mayHoldLastCopy: false,
  });
  if (verdict === 'exit') throw new FilesLostError(lostFilesText(paths.dataDir));
  if (verdict === 'offer' && !probes.needsRestart) logger.error(NEEDS_RESTART);
  probes.needsRestart = verdict === 'offer';
  state.explain(probes.needsRestart ? NEEDS_RESTART : WAITING);
}

/**
 * Whether the cluster of a stopped member has a quorum of working voters. It counts the voters that the peers list now, because the
 * cluster may have gone on without this member, after a recovery or a removal.
 */
export async function hasHealthyQuorum(
  { memberId, clusterId, membership }: Pick<MemberApi, 'memberId' | 'clusterId' | 'membership'>,
  ask: (peerURLs: readonly string[]) => Promise<Standing>,
): Promise<boolean> {
  const survey = (members: readonly ClusterMember[]): Promise<Response[]> =>
    Promise.all(
      members.flatMap(({ id, peerURLs: urls }) =>
        id === memberId ? [] : ask(urls).then((standing) => ({ urls, standing })),
      ),
    );
  const isServing = ({ standing }: Response): boolean =>
    standing.kind === 'member' && standing.clusterId === clusterId && standing.hasQuorum !== false;
  const former = await survey(membership.members());
  const views = former
    .filter(isServing)
    .flatMap(({ standing }) => (standing.kind === 'member' ? [standing] : []));
  const added = views
    .flatMap(({ members }) => members)
    .filter(({ peerURLs }) => !former.some(({ urls }) => sharesUrl(urls, peerURLs)));
  const serving = [...former, ...(await survey(added))].filter(isServing);
  return views.some((view) => votersOf(view, serving).hasQuorum);
}

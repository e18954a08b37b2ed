// Two members that were recovered separately both serve if they could not reach each other at their first starts. Neither lists
// the other, so Raft never brings them together. A recovered member therefore keeps asking its former peers for as long as it is
// the only voter.

import { type Clock, type Disk, DiskError, type Timer } from '@quorate/base';
import type { Standing } from '../../contracts/healing.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { type DataPaths, describeMemberFiles } from '../../datadir/data-dir.ts';
import { type ComparedLogs, permit, type ServingSurvivor } from '../../datadir/evidence/gate.ts';
import { areSiblings } from '../../datadir/evidence/history-rules.ts';
import { contentsOf, siblingVerdict } from '../../datadir/evidence/sibling-rules.ts';
import { clearAdvice } from '../../datadir/record.ts';
import { markSuperseded } from '../../datadir/refusal.ts';
import { rescueAdvice, WrongHistoryError } from '../../state/membership/wrong-history.ts';
import { ownFormerPeers } from '../decision/first-start.ts';
import { rememberPeers } from '../join/known-peers.ts';
import { SIBLING_WATCH_INTERVAL_MS } from '../limits.ts';
import { survivorPosition } from './survivor-position.ts';

export interface WatchParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly paths: DataPaths;
  /** --initial-advertise-peer-urls */
  readonly peerURLs: readonly string[];
  /** The peer URLs of --initial-cluster. */
  readonly listed: readonly string[];
  /** Never rejects. */
  ask(peerURLs: readonly string[]): Promise<Standing>;
}

type Watched = MemberApi & { reportFailure(cause: unknown): void };

/** Does nothing unless a recovery of this data directory began the member's history. @returns the function that ends it */
export function watchSiblings(parts: WatchParts, member: Watched): () => void {
  const { disk, paths, clock, logger, ask } = parts;
  const position = survivorPosition(disk, paths);
  if (position === undefined) return () => {};
  let timer: Timer | undefined;
  let isOver = false;
  const isAlone = (): boolean =>
    member.membership.members().filter(({ isLearner }) => !isLearner).length === 1;

  const look = async (): Promise<void> => {
    if (!isAlone()) return;
    const listed = member.membership.members().flatMap(({ peerURLs }) => peerURLs);
    const urls = ownFormerPeers(parts, position.peers).filter((url) => !listed.includes(url));
    const peers = await Promise.all(urls.map(async (url) => ({ url, standing: await ask([url]) })));
    if (isOver || member.isStopping() || !isAlone()) return;
    // Read the contents in the same event loop turn as `reportFailure` below, so that no write comes in between.
    const own = {
      ...position,
      isUnchanged: position.contents === contentsOf(member.kv.revision, member.v2, member.backend),
    };
    const verdicts = peers.flatMap(({ url, standing }) => {
      if (standing.kind !== 'member' || standing.hasQuorum !== true) return [];
      if (!areSiblings(member.agreement.history(), standing.history)) return [];
      const voters = standing.members.filter(({ isLearner }) => !isLearner).length;
      return [{ url, standing, verdict: siblingVerdict(own, standing.recovery, voters) }];
    });
    const winner =
      verdicts.find(({ verdict }) => verdict === 'join') ??
      verdicts.find(({ verdict }) => verdict === 'stop');
    if (winner === undefined) return;
    const { url, standing, verdict } = winner;
    const { lastWrite, isUnchanged } = own;
    member.reportFailure(
      verdict === 'join'
        ? giveWayTo(parts, url, { lastWrite, isUnchanged, otherLast: standing.recovery?.last })
        : stopFor(parts, url, {
            isSibling: areSiblings(member.agreement.history(), standing.history),
            hasQuorum: standing.hasQuorum === true,
          }),
    );
  };

  const lookAfter = (delayMs: number): void => {
    if (isOver) return;
    timer = clock.setTimer(delayMs, () => {
      look().then(
        () => lookAfter(SIBLING_WATCH_INTERVAL_MS),
        (error: unknown) => {
          if (!(error instanceof DiskError)) return member.reportFailure(error);
          logger.warn('cannot give way to another recovered survivor', { error: error.message });
          lookAfter(SIBLING_WATCH_INTERVAL_MS);
        },
      );
    });
  };
  lookAfter(0);
  return () => {
    isOver = true;
    timer?.cancel();
  };
}

/** Records that the survivor at `url` has every write of this one. @throws DiskError */
export function giveWayTo(
  parts: Pick<WatchParts, 'disk' | 'paths' | 'logger' | 'peerURLs'>,
  url: string,
  survivor: ComparedLogs,
): WrongHistoryError {
  permit(parts.logger, { step: 'give way', reason: 'sibling', witnesses: [url], survivor });
  // Remember the other survivor's URL for --self-heal: --initial-cluster may not list it, and that survivor dials nobody.
  rememberPeers(parts, [[url]]);
  const error = new WrongHistoryError(
    'sibling',
    `another survivor was recovered too (${url}), and has every write of this one. This member's data is unchanged. To rejoin, start it with --self-heal, or move ${describeMemberFiles(parts.paths)} aside and use --join`,
  );
  markSuperseded(parts.disk, parts.paths.memberDir, error);
  return error;
}

/** @throws DiskError */
function stopFor(
  { disk, paths, logger, peerURLs }: WatchParts,
  url: string,
  survivor: ServingSurvivor,
): WrongHistoryError {
  permit(logger, { step: 'give way', reason: 'refused', witnesses: [url], survivor });
  const error = new WrongHistoryError(
    'refused',
    `another survivor was recovered too and is serving (${url}), and this member may have the only copy of acknowledged writes. ` +
      `This member's data is unchanged. ${rescueAdvice(paths)} Then move ${describeMemberFiles(paths)} aside, and start this member with --self-heal or --join. ` +
      `To keep this member's data instead, stop the other cluster, move its data directories aside, and ${clearAdvice(paths, 'refusal')}`,
  );
  rememberPeers({ disk, paths, peerURLs }, [[url]]);
  markSuperseded(disk, paths.memberDir, error);
  return error;
}

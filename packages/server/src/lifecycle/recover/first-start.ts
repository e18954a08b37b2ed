// Checks the first start after a recovery or a restore. The members of the old history stop in favor of the new one, so the new
// history must not begin while they hold more writes, or while another survivor has begun a history too. A refusal is remembered,
// because a later start could pass by luck, for example while one of them reboots.

import { type Clock, type Disk, joinPath, sleep } from '@quorate/base';
import type { History } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { Standing, SurvivorPosition } from '../../contracts/healing.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { RecoveryPoint } from '../../contracts/peer-report.ts';
import { type DataPaths, describeMemberFiles, hasSeparateWal } from '../../datadir/data-dir.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { type ComparedLogs, objectionTo, permit, type Step } from '../../datadir/evidence/gate.ts';
import { areSiblings } from '../../datadir/evidence/history-rules.ts';
import { comparePositions, mayHold } from '../../datadir/evidence/log-position.ts';
import { outranks } from '../../datadir/evidence/sibling-rules.ts';
import { clearAdvice, readRecord, updateRecord } from '../../datadir/record.ts';
import type { MemberRecord } from '../../datadir/record-fields.ts';
import { withRecoveryPoints } from '../../datadir/recovery-points.ts';
import { markSuperseded } from '../../datadir/refusal.ts';
import { WrongHistoryError } from '../../state/membership/wrong-history.ts';
import { rememberPeers } from '../join/known-peers.ts';
import { SURVEY_INTERVAL_MS } from '../limits.ts';
import { type Inquirer, runningQuorum, urlsOf } from './running-quorum.ts';
import { survivorPosition } from './survivor-position.ts';

export interface FirstStartParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly paths: DataPaths;
  /** --initial-advertise-peer-urls */
  readonly peerURLs: readonly string[];
  /** The peer URLs of --initial-cluster, which are all that a restored member knows of the old cluster. */
  readonly listed: readonly string[];
  readonly inquirer: Inquirer;
  readonly signal: AbortSignal;
  /** Never rejects. */
  ask(peerURLs: readonly string[]): Promise<Standing>;
}

interface FormerPeer {
  readonly url: string;
  readonly standing: Standing;
}

/**
 * Does nothing unless the member was recovered or restored and has not run since. The peer port must already report this
 * member's `SurvivorPosition`: then at least one of two survivors that start together sees the other.
 * @throws WrongHistoryError, DiskError (rejects); the signal's reason
 */
export async function checkFirstStart(
  parts: FirstStartParts,
  members: readonly ClusterMember[],
): Promise<void> {
  const { disk, paths, logger, listed } = parts;
  const { formerPeers, history: stored, recoveryPoints = [] } = readRecord(disk, paths);
  const isRecovered = formerPeers !== undefined;
  const history = stored?.history;
  if (!isRecovered && (history?.kind !== 'restored' || history.id !== undefined)) return;
  // A restore without its flags stores a default peer URL, by which the old cluster does not know this host.
  const own = [...urlsOf(members), ...parts.peerURLs];
  const former = formerPeers ?? [];
  const position = survivorPosition(disk, paths);
  const others = ownFormerPeers(parts, former).filter((url) => !own.includes(url));
  const [majority, peers] = await Promise.all([
    runningQuorum(parts.inquirer, own, [...former, ...listed], (url) => parts.ask([url])),
    position === undefined ? [] : surveyFormerPeers(parts, position, others),
  ]);
  const ahead = peers.flatMap(({ url, standing }) =>
    position && hasAppliedMore(standing, position) ? [url] : [],
  );
  const step: Step = { step: 'replace a history', majority, ahead };
  const objection = objectionTo(step);
  if (objection !== undefined) {
    const changes = position && { recoveryPoints: extendPoint(recoveryPoints, position, majority, peers) };
    throw recordRefusal(parts, isRecovered ? 'recovered' : 'restored', objection, changes);
  }
  if (position !== undefined) checkSiblings(parts, position, history, peers);
  permit(logger, step);
  if (isRecovered) updateRecord(disk, paths, { formerPeers: undefined });
}

/**
 * For a refusal, extends the `RecoveryPoint` over the writes that the refusal names. An operator who lifts the refusal gives
 * those writes up, so the members that hold them need not wait for a second decision. A running majority keeps writing, so in
 * that case the point is deleted, which gives up all of its writes.
 */
function extendPoint(
  points: readonly RecoveryPoint[],
  position: SurvivorPosition,
  majority: readonly string[],
  peers: readonly FormerPeer[],
): readonly RecoveryPoint[] {
  const { historyId, predecessor } = position;
  const [last] = peers
    .flatMap(({ standing }) =>
      standing.kind === 'member' && hasAppliedMore(standing, position) ? (standing.committed ?? []) : [],
    )
    .sort((a, b) => comparePositions(b, a));
  if (majority.length > 0) return points.filter((point) => point.historyId !== historyId);
  return last === undefined ? points : withRecoveryPoints(points, [{ historyId, predecessor, last }]);
}

/** The stored peers that belong to this process's cluster. At another address, they may be those of a cluster that it was copied from. */
export function ownFormerPeers(
  { peerURLs, listed }: Pick<FirstStartParts, 'peerURLs' | 'listed'>,
  former: readonly string[],
): readonly string[] {
  return sharesUrl(former, peerURLs) ? former : former.filter((url) => listed.includes(url));
}

/**
 * Waits while a survivor with a less up-to-date log is still in this check. That survivor either stops in favor of this one, or
 * has not seen this one and starts.
 */
async function surveyFormerPeers(
  { ask, clock, signal }: FirstStartParts,
  position: SurvivorPosition,
  urls: readonly string[],
): Promise<FormerPeer[]> {
  for (;;) {
    const peers = await Promise.all(urls.map(async (url) => ({ url, standing: await ask([url]) })));
    const positions = peers.flatMap(({ standing }) => siblingPosition(standing, position) ?? []);
    if (positions.length === 0 || positions.some((other) => other.hasStarted || outranks(other, position)))
      return peers;
    await sleep(clock, SURVEY_INTERVAL_MS);
    signal.throwIfAborted();
  }
}

function siblingPosition(standing: Standing, own: SurvivorPosition): SurvivorPosition | undefined {
  const other = standing.kind === 'silent' ? undefined : standing.recovery;
  return other?.predecessor === own.predecessor && other.historyId !== own.historyId ? other : undefined;
}

function hasAppliedMore(standing: Standing, { predecessor, last }: SurvivorPosition): boolean {
  if (standing.kind !== 'member' || standing.committed === undefined || predecessor === '') return false;
  return standing.history?.id === predecessor && !mayHold(last, standing.committed);
}

/** @throws WrongHistoryError if another survivor of the same history was recovered too, and continues */
function checkSiblings(
  parts: FirstStartParts,
  position: SurvivorPosition,
  history: History | undefined,
  peers: readonly FormerPeer[],
): void {
  const siblings = peers.filter(
    ({ standing }) =>
      siblingPosition(standing, position) !== undefined ||
      (standing.kind === 'member' && areSiblings(history, standing.history)),
  );
  if (siblings.length === 0) return;
  const winner = siblings.find(({ standing }) => {
    const other = siblingPosition(standing, position);
    const goesOn = other !== undefined && (other.hasStarted || outranks(other, position));
    return goesOn && comparePositions(other.last, position.lastWrite) >= 0;
  });
  if (winner === undefined) {
    const urls = siblings.map(({ url }) => url).join(', ');
    throw recordRefusal(
      parts,
      'recovered',
      `another survivor was recovered too and is running (${urls}), and may lack writes that this one has`,
    );
  }
  throw giveWayTo(parts, winner.url, {
    lastWrite: position.lastWrite,
    isUnchanged: !position.hasStarted,
    otherLast: siblingPosition(winner.standing, position)?.last,
  });
}

/** Records that the survivor at `url` has every write of this one. @throws DiskError */
export function giveWayTo(
  parts: Pick<FirstStartParts, 'disk' | 'paths' | 'logger' | 'peerURLs'>,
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

export function recordRefusal(
  { disk, paths }: FirstStartParts,
  kind: 'recovered' | 'restored',
  objection: string,
  changes: MemberRecord = {},
): WrongHistoryError {
  const { dataDir, memberDir, walDir } = paths;
  const copy = disk
    .list(dataDir)
    .filter((name) => /^before-recover-\d+$/.test(name))
    .sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
    .at(-1);
  const wal = hasSeparateWal(paths)
    ? `, and exchange the files in ${walDir} for those in its wal directory`
    : '';
  const undo =
    kind === 'recovered' && copy !== undefined
      ? ` To undo the recovery, move ${memberDir} aside and put ${joinPath(joinPath(dataDir, copy), 'member')} in its place${wal}.`
      : '';
  // One restored member does not replace members that have data, so the operator must move their data aside.
  const clear = kind === 'restored' ? 'stop them, move their data directories aside' : 'stop them';
  const error = new WrongHistoryError(
    'refused',
    `this member was ${kind}, but ${objection}. It will not start until you decide.${undo} ` +
      `To keep their data, move ${describeMemberFiles(paths)} aside and start this member with --self-heal, or remove it from the cluster and use --join. ` +
      `To replace their data with this member's, ${clear}, ${clearAdvice(paths, 'refusal')} and start this member first. ` +
      'If one of them runs without its files, save a snapshot of it before you stop it',
  );
  markSuperseded(disk, memberDir, error, changes);
  return error;
}

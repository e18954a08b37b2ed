// The first start after a recovery or a restore. The members of the old history stop in favor of the new one, so the new history
// must not begin while they hold more writes, or while another member has begun a history too. A refusal is remembered, because a
// later start could pass by luck, for example while one of them reboots.
import { FatalError, joinPath } from '@quorate/base';
import type { Standing, SurvivorPosition } from '../../contracts/healing.ts';
import type { RecoveryPoint } from '../../contracts/peer-report.ts';
import { describeMemberFiles, hasSeparateWal } from '../../datadir/data-dir.ts';
import { lists, sharesUrl } from '../../datadir/evidence/authority.ts';
import { objectionTo, type Step } from '../../datadir/evidence/gate.ts';
import { areSiblings } from '../../datadir/evidence/history-rules.ts';
import { comparePositions, mayHold } from '../../datadir/evidence/log-position.ts';
import { outranks } from '../../datadir/evidence/sibling-rules.ts';
import { clearAdvice } from '../../datadir/record.ts';
import type { MemberRecord } from '../../datadir/record-fields.ts';
import { withRecoveryPoints } from '../../datadir/recovery-points.ts';
import { WrongHistoryError } from '../../state/membership/wrong-history.ts';
import { SURVEY_INTERVAL_MS } from '../limits.ts';
import { runningMajority } from './running-majority.ts';
import { type OpenedData, unasked, urlsOf, type Verdict } from './stored-data.ts';

interface FormerPeer {
  readonly url: string;
  readonly standing: Standing;
}

interface Sibling {
  readonly url: string;
  /** Undefined if the member that responded has joined that survivor's cluster later. */
  readonly other: SurvivorPosition | undefined;
  readonly goesOn: boolean;
}

const RESTORE_AGAIN =
  'To make one cluster, move the data directory aside on each host, and restore again with the --name, --initial-cluster and --initial-advertise-peer-urls that its member starts with';

/**
 * Undefined unless the member was recovered or restored, and has not run since. The peer port must already report this member's
 * `SurvivorPosition`: then at least one of two survivors that start together sees the other.
 */
export function judgeFirstStart(seen: OpenedData): Verdict | undefined {
  const { record, members, peerURLs, position, responses } = seen;
  const { formerPeers: former = [], history: stored } = record;
  const isRestored = stored?.history.kind === 'restored' && stored.history.id === undefined;
  // --force-new-cluster replaces a restored history of several members with one of its own, and its first use is not checked.
  if (record.formerPeers === undefined && (!isRestored || (seen.forces && members.length > 1)))
    return undefined;
  const separate = isRestored && !seen.forces ? judgeSeparateRestores(seen) : undefined;
  if (separate !== undefined) return separate;

  // A restore without its flags stores a default peer URL, by which the old cluster does not know this host.
  const own = [...urlsOf(members), ...peerURLs];
  const listed = seen.configured.flat();
  const majority = runningMajority(responses, own, [...former, ...listed]);
  if (!Array.isArray(majority)) return majority;
  const peers = ownFormerPeers({ peerURLs, listed }, former)
    .filter((url) => !own.includes(url))
    .map((url) => ({ url, standing: responses.get(url)!.standing }));
  const ahead = peers.filter(({ standing }) => position && hasAppliedMore(standing, position));
  const proof: Step = { step: 'replace a history', majority, ahead: ahead.map(({ url }) => url) };
  const objection = objectionTo(proof);
  if (objection !== undefined) {
    const points = position && extendPoint(record.recoveryPoints ?? [], position, majority, ahead);
    return refuse(seen, objection, points && { recoveryPoints: points });
  }
  const changes = record.formerPeers && { changes: { formerPeers: undefined } };
  return (position && judgeSiblings(seen, position, peers)) ?? { action: 'start', proof, ...changes };
}

/** The stored peers that belong to this process's cluster. At another address, they may be those of a cluster that it was copied from. */
export function ownFormerPeers(
  { peerURLs, listed }: Readonly<Record<'peerURLs' | 'listed', readonly string[]>>,
  former: readonly string[],
): readonly string[] {
  return sharesUrl(former, peerURLs) ? former : former.filter((url) => listed.includes(url));
}

/**
 * Keeps members that were meant to be one cluster from starting as several. That happens if each host restores a snapshot without
 * the cluster's --initial-cluster. One restored member that the others join later has the same files and flags, so it may start.
 */
function judgeSeparateRestores(seen: OpenedData): Verdict | undefined {
  const { configured, members, peerURLs, token, responses } = seen;
  if (configured.length <= members.length) return undefined;
  const stored = urlsOf(members);
  // --self-heal corrects the stored URL itself.
  if (!seen.mayReplace && members.length === 1 && !sharesUrl(stored, peerURLs)) {
    const reason =
      `${seen.paths.dataDir} was restored as a cluster of one member at ${stored}, but the flags describe ${configured.length} members, and this one at ${peerURLs}. ` +
      `${RESTORE_AGAIN}. To run it alone, list only this member in --initial-cluster`;
    return { action: 'refuse', error: new FatalError(reason) };
  }
  // The announcement comes first, so that at least one of two members that start together sees the other.
  if (token === undefined) return { action: 'announce' };
  const unlisted = configured.filter((urls) => !sharesUrl(urls, [...stored, ...peerURLs])).flat();
  const rivals = unlisted.filter((url) => {
    const standing = responses.get(url)?.standing;
    if (standing?.kind === 'waiting') return standing.isRestored === true && standing.token !== token;
    return standing?.kind === 'member' && standing.history?.kind === 'restored' && !lists(standing, peerURLs);
  });
  if (rivals.length === 0) return unasked(responses, unlisted);
  return refuse(
    seen,
    `--initial-cluster names members that were restored as another cluster (${rivals.join(', ')}). ${RESTORE_AGAIN}`,
  );
}

/**
 * For a refusal, extends the `RecoveryPoint` over the writes that the refusal names. An operator who lifts the refusal gives
 * those writes up, so the members that hold them need not wait for a second decision. A running majority keeps writing, so in
 * that case the point is deleted, which gives up all of its writes.
 */
function extendPoint(
  points: readonly RecoveryPoint[],
  { historyId, predecessor }: SurvivorPosition,
  majority: readonly string[],
  ahead: readonly FormerPeer[],
): readonly RecoveryPoint[] {
  const [last] = ahead
    .flatMap(({ standing }) => (standing.kind === 'member' && standing.committed) || [])
    .sort((a, b) => comparePositions(b, a));
  if (majority.length > 0) return points.filter((point) => point.historyId !== historyId);
  return last === undefined ? points : withRecoveryPoints(points, [{ historyId, predecessor, last }]);
}

function hasAppliedMore(standing: Standing, { predecessor, last }: SurvivorPosition): boolean {
  if (standing.kind !== 'member' || standing.committed === undefined || predecessor === '') return false;
  return standing.history?.id === predecessor && !mayHold(last, standing.committed);
}

/** Undefined unless another survivor of the same history was recovered too. */
function judgeSiblings(
  seen: OpenedData,
  position: SurvivorPosition,
  peers: readonly FormerPeer[],
): Verdict | undefined {
  const siblings = peers.flatMap(({ url, standing }): Sibling[] => {
    const other = standing.kind === 'silent' ? undefined : standing.recovery;
    if (other?.predecessor === position.predecessor && other.historyId !== position.historyId)
      return [{ url, other, goesOn: other.hasStarted || outranks(other, position) }];
    const isSibling =
      standing.kind === 'member' && areSiblings(seen.record.history?.history, standing.history);
    return isSibling ? [{ url, other: undefined, goesOn: false }] : [];
  });
  if (siblings.length === 0) return undefined;
  // A survivor with a less up-to-date log is still in this check. It either stops in favor of this one, or has not seen it and starts.
  if (siblings.some(({ other }) => other) && !siblings.some(({ goesOn }) => goesOn))
    return { action: 'ask', urls: peers.map(({ url }) => url), afterMs: SURVEY_INTERVAL_MS };
  const { lastWrite, hasStarted } = position;
  for (const { url, other, goesOn } of siblings) {
    if (goesOn && other !== undefined && comparePositions(other.last, lastWrite) >= 0)
      return {
        action: 'give way',
        url,
        survivor: { lastWrite, isUnchanged: !hasStarted, otherLast: other.last },
      };
  }
  const urls = siblings.map(({ url }) => url).join(', ');
  return refuse(
    seen,
    `another survivor was recovered too and is running (${urls}), and may lack writes that this one has`,
  );
}

function refuse({ paths, record, copy }: OpenedData, objection: string, changes: MemberRecord = {}): Verdict {
  const { dataDir, memberDir, walDir } = paths;
  const isRecovered = record.formerPeers !== undefined;
  const wal = hasSeparateWal(paths)
    ? `, and exchange the files in ${walDir} for those in its wal directory`
    : '';
  const undo =
    isRecovered && copy !== undefined
      ? ` To undo the recovery, move ${memberDir} aside and put ${joinPath(joinPath(dataDir, copy), 'member')} in its place${wal}.`
      : '';
  // One restored member does not replace members that have data, so the operator must move their data aside.
  const clear = isRecovered ? 'stop them' : 'stop them, move their data directories aside';
  const error = new WrongHistoryError(
    'refused',
    `this member was ${isRecovered ? 'recovered' : 'restored'}, but ${objection}. It will not start until you decide.${undo} ` +
      `To keep their data, move ${describeMemberFiles(paths)} aside and start this member with --self-heal, or remove it from the cluster and use --join. ` +
      `To replace their data with this member's, ${clear}, ${clearAdvice(paths, 'refusal')} and start this member first. ` +
      'If one of them runs without its files, save a snapshot of it before you stop it',
  );
  return { action: 'refuse', error, changes };
}

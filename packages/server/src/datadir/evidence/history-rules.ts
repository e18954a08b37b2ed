// Decides from reports whether two members may exchange Raft messages, and whether this member must stop. No I/O and no state.
import { voteAmong } from '@quorate/admin/voters';
import { compareHistories, type History, historyHash } from '@quorate/storage';
import type { EntryIdentity, PeerReport, Rejection, TermStart } from '../../contracts/peer-report.ts';
import {
  forked,
  lostData,
  outvoted,
  refounded,
  replacedByUnrelated,
  superseded,
  type WrongHistoryError,
} from '../../state/membership/wrong-history.ts';
import { fewFounders } from './authority.ts';
import { appliedBeyond, pointFor, storedBeyond } from './unrecovered-writes.ts';

/** What the rules need of this member beyond its report. */
export interface LocalView {
  /** The term of an applied entry; undefined if that is no longer known. */
  termAt(index: number): number | undefined;
  /** A committed entry; undefined if it is compacted, or not known to be committed. */
  identityAt?(index: number): EntryIdentity | undefined;
  /** The first entry of each recent term. No term is skipped, up to the last committed entry. */
  termStarts?(): readonly TermStart[];
  /** Whether this member leads as the only voter, so that nothing can be committed without it. */
  leadsAlone?(): boolean;
  /** Whether a peer of this history knows that member as started. */
  isVouchedFor(id: bigint): boolean;
}

/** Why `own` must not exchange messages with a peer of the same cluster ID. `own` must not be newer than `peer`. */
export function rejectionOf(own: PeerReport, peer: PeerReport, local: LocalView): Rejection | undefined {
  const relation = compareHistories(own.history, peer.history);
  if (relation !== 'same' && relation !== 'unknown') return relation;
  if (own.isFresh && peer.started.includes(own.memberId)) return 'own-data-lost';
  if (peer.isFresh && own.started.includes(peer.memberId)) return 'data-lost';
  if (isForked(own, peer, local)) return 'forked';
  if (isStranger(own, peer) && !local.isVouchedFor(peer.memberId)) return 'stranger';
  return undefined;
}

/** Applied entries are committed. In one log they have one term each, and terms never decrease. */
function isForked(own: PeerReport, peer: PeerReport, local: LocalView): boolean {
  // Compare the entries' fingerprints too, because both sides of a fork may have reached the same term.
  const theirs = peer.lastRequest;
  const ours = theirs && local.identityAt?.(theirs.index);
  if (theirs && ours && (ours.term !== theirs.term || ours.fingerprint !== theirs.fingerprint)) return true;
  if (termsDiffer(own, peer, local.termStarts?.() ?? [])) return true;
  const isAhead = peer.appliedTerm > own.term || peer.appliedIndex > (own.last?.index ?? Infinity);
  if (isAhead && local.leadsAlone?.() === true) return true;
  if (own.appliedIndex === 0 || peer.appliedIndex === 0) return false;
  if (peer.appliedIndex > own.appliedIndex) return peer.appliedTerm < own.appliedTerm;
  const term = peer.appliedIndex === own.appliedIndex ? own.appliedTerm : local.termAt(peer.appliedIndex);
  return term === undefined ? peer.appliedTerm > own.appliedTerm : peer.appliedTerm !== term;
}

/** Compares the stretch of the log that both have committed, and for which both know every start of a term. */
function termsDiffer(own: PeerReport, peer: PeerReport, starts: readonly TermStart[]): boolean {
  const { terms = [] } = peer;
  if (starts[0] === undefined || terms[0] === undefined) return false;
  const from = Math.max(starts[0].index, terms[0].index);
  const to = Math.min(own.committed?.index ?? 0, peer.committed?.index ?? 0);
  const isShared = ({ index }: TermStart): boolean => index >= from && index <= to;
  const [ours, theirs] = [starts.filter(isShared), terms.filter(isShared)];
  if (ours.length !== theirs.length) return true;
  return ours.some(({ index, term, fingerprint }, at) => {
    const other = theirs[at] as TermStart;
    const isComparable = fingerprint !== undefined && other.fingerprint !== undefined;
    return (
      index !== other.index || term !== other.term || (isComparable && fingerprint !== other.fingerprint)
    );
  });
}

function isStranger(own: PeerReport, peer: PeerReport): boolean {
  if (peer.history !== undefined || !peer.hasRunBefore) return false;
  if (own.history?.id === undefined || own.history.kind === 'adopted') return false;
  // Until it has applied its own attributes, a late starter does not know who else has started.
  return own.started.includes(own.memberId) && !own.started.includes(peer.memberId);
}

/**
 * Whether this member must stop, given what responds at the other voters' peer URLs. Incoming requests do not count, because a
 * test copy of a member can send them too.
 * @param responses by the ID of the voter that was asked; only those of this cluster ID
 * @param rescue says how to save the writes that only this member has
 * @param knownIds of the members that this cluster has or has had
 */
export function verdictOf(
  own: PeerReport,
  voters: number,
  responses: ReadonlyMap<bigint, { readonly report: PeerReport; readonly rejection: Rejection | undefined }>,
  rescue: () => string = () => '',
  knownIds: () => readonly bigint[] = () => own.started,
): WrongHistoryError | undefined {
  const vote = voteAmong(voters);
  const against: bigint[] = [];
  let isFork = false;
  for (const [id, { report, rejection }] of responses) {
    const isNamed = report.history?.id !== undefined;
    if (own.isFresh) {
      // A restored member waits instead, because its peers may be about to be restored too.
      const exists = rejection === 'own-data-lost' || (rejection === 'unrelated' && isNamed);
      if (exists && own.history?.kind === 'founded') return lostData(own.memberId);
      continue;
    }
    if (rejection === 'successor' && report.history?.kind === 'restored') {
      // Members that have joined a restored minority give it no authority.
      const founders = fewFounders(own.clusterId, [...report.started, ...knownIds()], voters);
      if (founders && !vote.isWonBy(founders.filter((one) => report.started.includes(one)).length)) continue;
    }
    if (isNamed && report.memberId === id && replaces(report, own, voters))
      return superseded(id, unrecovered(own, report, rescue));
    const isOther = isNamed && (rejection === 'unrelated' || rejection === 'successor');
    // A follower also counts as forked if its leader does: followers compact their logs earlier, so only the leader may still be
    // able to detect the fork.
    const leader = responses.get(report.leaderId);
    const isLed = leader?.report.leaderId === report.leaderId && leader.report.term === report.term;
    // The leader must know this follower as started, because a founder whose disk was reverted can lead alone in the same term in
    // which it led the others.
    const isLedByFork = isLed && leader.report.started.includes(id) && showsFork(leader);
    const hasForked = showsFork({ report, rejection }) || isLedByFork;
    if (isOther || hasForked || report.rejection === 'stranger') against.push(id);
    if (!hasForked || compareHistories(own.history, report.history) !== 'same') continue;
    // The holder of a pair's record has led its side of the fork without this member, as a majority would have.
    if (report.witness?.isHolder === true && report.leaderId === id) return forked([id], rescue());
    isFork = true;
  }
  if (!vote.isWonBy(against.length)) return undefined;
  return isFork ? forked(against, rescue()) : outvoted(against);
}

/** A warning for the operator, who is about to be told to move this member's data aside. */
function unrecovered(own: PeerReport, successor: PeerReport, rescue: () => string): string {
  const point = pointFor(own.history?.id, successor.recoveryPoints);
  const applied = own.lastRequest ?? own.committed;
  // The mark of a commit follows the acknowledgement, so the end of the log counts too.
  const open = own.last !== undefined && own.last.index > (own.committed?.index ?? 0) ? own.last : undefined;
  const loss = point && ((applied && appliedBeyond(point, applied)) ?? (open && storedBeyond(point, open)));
  return loss === undefined ? '' : `It ${loss}, so it may have their only copy. ${rescue()} `;
}

function showsFork({
  report,
  rejection,
}: {
  readonly report: PeerReport;
  readonly rejection: Rejection | undefined;
}): boolean {
  return rejection === 'forked' || report.rejection === 'forked';
}

/**
 * Whether the peer's history replaces this member's. A recovered history replaces its predecessor at once, and a restored one
 * once most members have started in it. An operator orders both, so once they have a leader, they also replace an older history
 * that is not among their ancestors.
 */
function replaces(peer: PeerReport, own: PeerReport, voters: number): boolean {
  if (peer.history?.kind === 'restored' && !voteAmong(voters).isWonBy(peer.started.length)) return false;
  return compareHistories(own.history, peer.history) === 'successor' || hasTakenOver(peer, own.history);
}

/** Whether the peer has a leader in a recovered or restored history that came after `own`, with any cluster ID and size. */
export function hasTakenOver({ history: other, leaderId }: PeerReport, own: History | undefined): boolean {
  if (own?.id === undefined || other?.id === undefined || leaderId === 0n) return false;
  const relation = compareHistories(own, other);
  const isDeliberate = other.kind === 'restored' || other.kind === 'recovered';
  return (
    relation === 'successor' || (relation === 'unrelated' && isDeliberate && other.beganMs > own.beganMs)
  );
}

/**
 * Decides whether this member must stop because it has founded an existing cluster again. The evidence is a request from a sender
 * that this member does not know, and therefore never polls. The sender's cluster still exists if it has a leader, or if the
 * sender was running when this member founded its own. If the sender's history is the newer one, this member also stops, but with
 * an error that says that the others have founded the cluster again.
 */
export function verdictOnUnknown(
  own: PeerReport,
  sender: PeerReport,
  wallMs: number,
): WrongHistoryError | undefined {
  const { history } = own;
  if (history?.kind !== 'founded' || history.id === undefined || sender.history?.id === undefined)
    return undefined;
  if (sender.history.id === history.id || !sender.started.includes(own.memberId)) return undefined;
  const ageMs = wallMs - history.beganMs;
  const exists = sender.leaderId !== 0n || (ageMs >= 0 && sender.uptimeMs > ageMs);
  if (!exists) return undefined;
  const isOlder = history.beganMs < sender.history.beganMs;
  return isOlder ? replacedByUnrelated(sender.memberId) : refounded(sender.memberId);
}

/** An item of `History.survivors`. */
export function survivorHash(peerURLs: readonly string[]): string {
  return historyHash(...[...peerURLs].sort());
}

/**
 * Whether `other`, which responds at a member's listed URLs, was recovered from data in which that member had other URLs. This cluster
 * has then committed a `member update` since. The recovery may thus not have been ordered for it.
 */
export function isRecoveredCopy(
  own: History | undefined,
  other: History | undefined,
  listedUrls: readonly string[],
): boolean {
  if (own?.id === undefined || other?.survivors === undefined) return false;
  const relation = compareHistories(own, other);
  // The copy may be older than this cluster's history.
  if (relation === 'unrelated') return !other.survivors.includes(survivorHash(listedUrls));
  const survivor = other.survivors[other.ancestors.indexOf(own.id)];
  return survivor !== undefined && survivor !== survivorHash(listedUrls);
}

/** Whether two histories were each recovered from the same one. */
export function areSiblings(own: History | undefined, other: History | undefined): boolean {
  if (own?.kind !== 'recovered' || other?.kind !== 'recovered') return false;
  return own.id !== other.id && own.ancestors[0] === other.ancestors[0];
}

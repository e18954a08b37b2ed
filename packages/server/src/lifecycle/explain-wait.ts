// Reports which peers and conditions a member is waiting for between its start and serving. Its client ports are closed then, so
// an operator can see only the lifecycle's reason and the log.
import { majorityOf } from '@quorate/admin/voters';
import { hex64, type Timer } from '@quorate/base';
import type { ClusterMember } from '../contracts/cluster-member.ts';
import type { MemberApi } from '../contracts/member-api.ts';
import { sharesUrl } from '../datadir/evidence/authority.ts';
import { ALL_MOVED_ADVICE } from '../state/membership/replacement.ts';
import { EXPLAIN_INTERVAL_MS, QUIET_WAIT_MS, REMINDER_INTERVAL_MS } from './limits.ts';
import type { RouteParts } from './parts.ts';

type Waiter = Pick<MemberApi, 'memberId' | 'membership' | 'leaderId' | 'agreement' | 'witnessStatus'>;

export interface PeerLinks {
  /** The members that a joining member was told of, before its log names any. */
  readonly remotes: readonly ClusterMember[];
  isConnected(id: bigint): boolean;
}

export const NOT_SERVING = 'this member does not serve clients yet';

const OUTVOTED_ADVICE =
  '. To go back to a backup, restore the other members from the same file, with the same release and flags. To keep their data, stop this member, move its data directory aside, and start it with --self-heal';

const nameOf = ({ id, name, peerURLs }: ClusterMember): string => `${name || hex64(id)} (${peerURLs})`;

/** @param peerURLs --initial-advertise-peer-urls */
export function describeWait(
  member: Waiter,
  { remotes, isConnected }: PeerLinks,
  peerURLs: readonly string[],
): string {
  const stored = member.membership.members();
  const members = stored.length > 0 ? stored : remotes;
  if (member.leaderId() !== 0n) {
    const leader = members.find(({ id }) => id === member.leaderId());
    return `catching up with the leader ${leader ? nameOf(leader) : hex64(member.leaderId())}`;
  }
  if (members.length === 0) return 'waiting for a leader to connect to this member';
  const absenceOf = (voter: ClusterMember): string | undefined => {
    if (member.agreement.isForeign(voter.id)) return `${nameOf(voter)} has another history`;
    return voter.id === member.memberId || isConnected(voter.id)
      ? undefined
      : `${nameOf(voter)} is not connected`;
  };
  const quorum = majorityOf(members);
  const hasQuorum = quorum.canServe((voter) => absenceOf(voter) === undefined);
  const absent = quorum.voters.flatMap((voter) => absenceOf(voter) ?? []);
  const what = hasQuorum
    ? 'the election of a leader'
    : `a quorum of ${quorum.majority} of the ${quorum.voters.length} voters`;
  // The advice is for a member that was just restored, whose history has no ID yet. A history with an ID has had a quorum.
  const isOutvoted =
    !quorum.canServeWithout(({ id }) => member.agreement.isForeign(id)) &&
    member.agreement.history()?.id === undefined;
  const witness = member.witnessStatus();
  const whyNotAlone =
    witness && (witness.state === 'peer-is-holder' || witness.problem) ? [witness.text] : [];
  const reason = [`waiting for ${what}`, ...absent, ...whyNotAlone].join('; ');
  if (isOutvoted) return reason + OUTVOTED_ADVICE;
  const listed = members.find(({ id }) => id === member.memberId)?.peerURLs ?? peerURLs;
  if (hasQuorum || sharesUrl(listed, peerURLs)) return reason;
  return `${reason}. The cluster lists this member at ${listed}, but it is at ${peerURLs}. ${ALL_MOVED_ADVICE}`;
}

/** @returns a function that stops the reports */
export function explainWait(
  { clock, logger, state, peerURLs }: Pick<RouteParts, 'clock' | 'logger' | 'state' | 'peerURLs'>,
  member: Waiter,
  links: PeerLinks,
): () => void {
  const startedMs = clock.nowMs();
  let logged = { reason: '', atMs: startedMs };
  const explain = (): void => {
    state.explain(describeWait(member, links, peerURLs));
    const [{ reason }, atMs] = [state, clock.nowMs()];
    if (atMs - logged.atMs >= (reason === logged.reason ? REMINDER_INTERVAL_MS : QUIET_WAIT_MS)) {
      logger.warn(NOT_SERVING, { reason });
      logged = { reason, atMs };
    }
    timer = clock.setTimer(EXPLAIN_INTERVAL_MS, explain);
  };
  let timer: Timer = clock.setTimer(EXPLAIN_INTERVAL_MS, explain);
  return () => timer.cancel();
}

// Membership changes (Raft thesis, 4.1). Quorums overlap only if configurations differ by one change, and a change takes
// effect when it is applied. So a member must have applied the previous change before it proposes one or campaigns.
import { hex64 } from '@quorate/base';
import { type Entry, EntryType } from '@quorate/proto';
import type { MemberView } from './member-view.ts';
import type { LogState } from './wal-tail.ts';

export function checkProposedChange(view: MemberView, { type, term, index }: Entry): void {
  if (
    type !== EntryType.EntryNormal &&
    term === view.ledTerm &&
    view.changes.some((earlier) => earlier < index)
  )
    view.reportOfWal('membership', 'appends a membership change before it has applied the previous one');
}

/** @param before the WAL before the member voted for itself */
export function checkCandidate(view: MemberView, before: LogState): void {
  if (view.changes.some((index) => index <= before.commit))
    view.reportOfWal('membership', 'campaigns before it has applied a membership change');
  // The previous configuration counts too, because the member may have applied its own removal between the pre-vote and the vote.
  if (!view.configurations.slice(-2).some((voters) => voters.includes(view.id)))
    view.reportOfWal('membership', 'campaigns but is not a voter');
}

/** For a leader that has applied a change: the voters in its snapshots are those that it lists to clients. */
export function checkVoters({ host, voters, report }: MemberView): void {
  const listed = host.member?.membership.members().flatMap(({ id, isLearner }) => (isLearner ? [] : [id]));
  if (listed !== undefined && String(listed.toSorted()) !== String(voters.toSorted()))
    report('membership', `lists the voters [${listed.map(hex64)}], and counts [${voters.map(hex64)}]`);
}

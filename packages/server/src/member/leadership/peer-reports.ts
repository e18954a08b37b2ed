// What the choice of a leader needs of the peers' reports.
import type { MemberStatus } from '@quorate/raft';
import type { PeerReport } from '../../contracts/peer-report.ts';
import type { HistoryWatch } from '../history/history-watch.ts';
import type { MemberContext } from '../member-parts.ts';

export type PeerReports = Pick<HistoryWatch, 'reportOf' | 'responderAt' | 'announce' | 'isForeign'>;

/** Whether the peer is known to run Go etcd. */
export function sendsNoReports({ transport }: MemberContext, id: bigint): boolean {
  return transport.softwareOf(id)?.isOurs === false;
}

/** Whether a voter is healthy and keeps up with this leader. */
export function isFit(
  { node, settings }: MemberContext,
  voter: MemberStatus,
  report: PeerReport | undefined,
): boolean {
  const keepsUp = voter.acknowledged === node.log.last || voter.lag.highMs < settings.electionTimeoutMs;
  return report?.candidacy?.isHealthy === true && voter.isResponding && keepsUp;
}

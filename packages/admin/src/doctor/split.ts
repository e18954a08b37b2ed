// Decides whether the endpoints form one cluster. IDs alone do not tell, because a restore or a recovery keeps them.
import {
  type ClusterFacts,
  describeGroups,
  groups,
  hasFailedRead,
  type MemberFacts,
  responding,
} from './facts.ts';

export interface Split {
  /** At least two, the largest first. */
  readonly sides: readonly MemberFacts[][];
  readonly problem: string;
}

/** Undefined for Go etcd, and for a member that has not learned it yet. */
export const historyOf = ({ metrics }: Pick<MemberFacts, 'metrics'>): string | undefined =>
  metrics?.label('quorate_history_info', 'history_id');

/** Both scrapes must agree, because leadership can move between those of two members. A deposed leader fails the read between them. */
function leads(member: MemberFacts): boolean {
  const scrapes = [member.earlierMetrics, member.metrics];
  return scrapes.every((one) => one?.sum('etcd_server_is_leader')) && !hasFailedRead(member);
}

/** Undefined unless clients can get different data from different endpoints, each of which takes itself for the cluster. */
export function splitOf(facts: ClusterFacts): Split | undefined {
  const { members } = facts;
  const led = responding(facts).filter(({ metrics }) => metrics.sum('etcd_server_has_leader') > 0);
  const divisions = [
    ['belong to different clusters', groups(members, ({ clusterId }) => clusterId)],
    ['serve different histories', groups(led, historyOf)],
    ['have different leaders', members.filter(leads).map((leader) => [leader])],
    // Without a login, the cluster IDs are unknown.
    ['belong to different clusters', groups(members, ({ isForeign = false }) => isForeign)],
  ] as const;
  const [how, sides] = divisions.find(([, parts]) => parts.length > 1) ?? [];
  return sides && { sides, problem: `The endpoints ${how}: ${describeGroups(sides)}.` };
}

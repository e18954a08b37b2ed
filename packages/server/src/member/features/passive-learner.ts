// A learner of a Go cluster is passive: an operator may be trying Quorate beside production, so neither the learner's settings nor
// its faults may change the cluster. See "Passive learners" in ../DESIGN.md.
import type { MemberContext } from '../member-parts.ts';

/**
 * Uses Raft's list of voters, because the member list lacks a new member until it has replayed its own addition, and etcd 3.4 may
 * list a learner as a voter. Until it has heard from a voter, a learner assumes that the voters run Go etcd.
 */
export function isPassive(
  { cluster, transport, goRelease }: Pick<MemberContext, 'cluster' | 'transport' | 'goRelease'>,
  voters: readonly bigint[],
): boolean {
  if (voters.includes(cluster.localId)) return false;
  const runQuorate = voters.map((id) => transport.softwareOf(id)?.isOurs);
  if (runQuorate.includes(false) || !runQuorate.includes(true)) return true;
  return runQuorate.includes(undefined) && goRelease.recorded !== undefined;
}

// A learner of a Go cluster is passive: an operator may be trying Quorate beside production, so neither the learner's settings nor
// its faults may change the cluster. See "Passive learners" in ../DESIGN.md.
import { memberOfAttributesPath } from '../../state/membership/cluster.ts';
import type { Ticket } from '../admission/ticket.ts';
import type { MemberContext } from '../member-parts.ts';

/**
 * Raft's voters decide, because the member list lacks a new member until it has replayed its own addition, and etcd 3.4 may list a
 * learner as a voter. Until it has heard from a voter, a learner assumes that they run Go etcd.
 */
export function isPassive(
  { cluster, transport, goRelease }: Pick<MemberContext, 'cluster' | 'transport' | 'goRelease'>,
  voters: readonly bigint[],
): boolean {
  if (voters.includes(cluster.localId)) return false;
  const runQuorate = voters.map((id) => transport?.softwareOf(id)?.isOurs);
  if (runQuorate.includes(false) || !runQuorate.includes(true)) return true;
  return runQuorate.includes(undefined) && goRelease.recorded !== undefined;
}

/** A passive learner announces itself, and passes on what others request. Anything that is not listed here is refused. */
export function isAllowedWhilePassive({ op, caller, isInternal }: Ticket): boolean {
  if (caller !== undefined || op.kind === 'clusterMemberAttrSet') return true;
  if (isInternal) return op.kind === 'v2' && memberOfAttributesPath(op.request.path) !== undefined;
  // These requests of clients and of --self-heal have no caller, because they bypass the fair queue.
  return op.kind === 'v2' || op.kind === 'authenticate' || op.kind.startsWith('member');
}

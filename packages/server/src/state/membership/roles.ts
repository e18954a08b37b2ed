// The membership that a log describes, without applying it.
import { utf8Text } from '@quorate/base';
import { ConfChange } from '@quorate/proto';
import { ConfChangeType, type ConfState, type Entry, EntryType } from '@quorate/raft';
import type { ClusterMember } from '@quorate/storage';
import { parseMemberContext } from './cluster-member.ts';

type Role = 'voter' | 'learner' | 'removed';

/** The status of every member that the committed log has ever added. */
export function rolesOf(confState: ConfState | undefined, entries: readonly Entry[]): Map<bigint, Role> {
  const { voters, learners } = confState ?? { voters: [], learners: [] };
  const roles = new Map<bigint, Role>();
  for (const id of voters) roles.set(id, 'voter');
  for (const id of learners) roles.set(id, 'learner');
  for (const entry of entries) {
    if (entry.type !== EntryType.EntryConfChange) continue;
    const { type, nodeID } = ConfChange.decode(entry.data);
    if (type === ConfChangeType.ConfChangeRemoveNode) roles.set(nodeID, 'removed');
    else if (type === ConfChangeType.ConfChangeAddLearnerNode) roles.set(nodeID, 'learner');
    else if (type === ConfChangeType.ConfChangeAddNode) roles.set(nodeID, 'voter');
  }
  roles.delete(0n);
  return roles;
}

/** The members that these entries would add. Apply may refuse some. */
export function addedMembers(entries: readonly Entry[]): ClusterMember[] {
  return entries.flatMap((entry) => {
    if (entry.type !== EntryType.EntryConfChange) return [];
    const { type, context } = ConfChange.decode(entry.data);
    if (type !== ConfChangeType.ConfChangeAddNode && type !== ConfChangeType.ConfChangeAddLearnerNode)
      return [];
    const { member, isPromote } = parseMemberContext(utf8Text(context));
    return isPromote ? [] : [member];
  });
}

/** Settles who the members of a rebuilt state are, and makes it a cluster of one. See "Members of a cluster" in DESIGN.md. */
import { emptyBytes, hex64 } from '@quorate/base';
import { AlarmMember, type Entry, EntryType } from '@quorate/proto';
import {
  type Cluster,
  type ClusterMember,
  decodeEntry,
  memberOfAttributesPath,
} from '@quorate/server/internal';
import type { Backend } from '@quorate/storage';
import { type MemberRemains, mergeMembers, Refusal } from './member-remains.ts';
import { UnusableBase } from './scratch-store.ts';

/**
 * Blanks the entries in which an unknown member publishes its name, because they would abort the replay. The entry that added the
 * member may lie in a gap.
 */
export function* withoutUnknownMembers(entries: Iterable<Entry>, cluster: Cluster): Generator<Entry> {
  for (const entry of entries) {
    const { type, data, index } = entry;
    const request = type === EntryType.EntryNormal && data.length > 0 ? decodeEntry(data, index) : undefined;
    const id = request?.v2
      ? memberOfAttributesPath(request.v2.path)
      : request?.v3?.clusterMemberAttrSet?.memberID;
    yield id === undefined || cluster.member(id) !== undefined ? entry : { ...entry, data: emptyBytes };
  }
}

/**
 * Removes all other members. Any file may have lost some members, so a member that any file lists is included.
 * @param stored the members in the rebuilt store, if the replay may have missed a change
 * @returns the members before the removal
 * @throws Refusal, UnusableBase
 */
export function leaveAlone(
  { memberId, members: logged }: MemberRemains,
  stored: readonly ClusterMember[],
  cluster: Cluster,
  backend: Backend,
): ClusterMember[] {
  if (cluster.isRemoved(memberId))
    throw new Refusal(
      `member ${hex64(memberId)} was removed from its cluster, so it cannot be repaired. Recover another member, or run "etcdutl snapshot restore" on a backup`,
    );
  const members = mergeMembers([...cluster.members(), ...stored, ...logged]).filter(
    ({ id }) => !cluster.isRemoved(id),
  );
  const own = members.find(({ id }) => id === memberId);
  if (own === undefined) throw new UnusableBase(`no file has the record of member ${hex64(memberId)}`);
  for (const member of members) {
    if (cluster.member(member.id) === undefined) cluster.addMember(member, false);
    if (member !== own) cluster.removeMember(member.id, false);
  }
  if (cluster.member(memberId)?.isLearner) cluster.promoteMember(memberId, false);
  cluster.replaceStoredMembers();
  // Delete the alarms of the removed members, because nobody would disarm them.
  for (const { key } of members.length > 1 ? backend.range('alarm', emptyBytes, undefined, 0) : [])
    if (AlarmMember.decode(key).memberID !== memberId) backend.delete('alarm', key);
  const version = cluster.clusterVersion();
  if (version !== undefined && cluster.storedVersion() === undefined) cluster.setVersion(version, true);
  return members;
}

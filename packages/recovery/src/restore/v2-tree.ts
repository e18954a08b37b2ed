/** The v2 store that a restored cluster starts with, in the JSON of a .snap file. */
import { assert, hex64 } from '@quorate/base';
import { type ClusterMember, encodeRaftAttributes } from '@quorate/storage';
import { permanent, V2Error, V2Store } from '@quorate/v2store';

const OLD_CLUSTER_PATHS = ['/0/members', '/0/removed_members', '/0/version'];

/** The keys and users of `saved`, if given, with the new members in place of the old. @throws RangeError */
export function encodeV2Store(members: readonly ClusterMember[], saved?: Uint8Array): Uint8Array {
  const store = new V2Store();
  if (saved !== undefined) {
    store.recover(saved);
    for (const path of OLD_CLUSTER_PATHS) store.delete(path, true, true, 0);
  }
  for (const member of members) {
    const path = `/0/members/${hex64(member.id)}/raftAttributes`;
    assert(
      !(store.create(path, false, encodeRaftAttributes(member), permanent, 0) instanceof V2Error),
      'members are distinct',
    );
  }
  return store.save();
}

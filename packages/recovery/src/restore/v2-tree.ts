/** The v2 store that a restored cluster starts with, in the JSON of a .snap file. */
import { type ClusterMember, v2MembersOf } from '@quorate/storage';
import { restoreV2 } from '@quorate/v2store';

/** The keys and users of `saved`, if given, with the new members in place of the old. @throws RangeError */
export function encodeV2Store(members: readonly ClusterMember[], saved?: Uint8Array, bump = 0): Uint8Array {
  return restoreV2(v2MembersOf(members), saved, bump).data;
}

// The v2 store with which a restored cluster begins.
import { assert, utf8Bytes, utf8Text } from '@quorate/base';
import { V2Error } from './errors.ts';
import { permanent, V2Store } from './store.ts';

const OLD_CLUSTER_PATHS = ['/0/members', '/0/removed_members', '/0/version'];

export interface RestoredV2 {
  /** In the JSON of a .snap file. */
  readonly data: Uint8Array;
  /**
   * `'data'` if the store has keys, users or roles, so that only `data` can reproduce it. Otherwise the index from which
   * `restoreV2` builds the same tree again.
   */
  readonly source: number | 'data';
}

/**
 * @param members each one's hexadecimal ID and Raft attributes. They replace the saved members.
 * @param from a saved store, or the index of an empty one
 * @param bump what to add to the index of a saved store. Without one, the index stays equal to that of a restored Go member.
 * @throws RangeError
 */
export function restoreV2(
  members: readonly (readonly [string, string])[],
  from: Uint8Array | number = 0,
  bump = 0,
): RestoredV2 {
  const store = new V2Store();
  if (typeof from !== 'number') {
    store.recover(from);
    for (const path of OLD_CLUSTER_PATHS) store.delete(path, true, true, 0);
    store.skipIndexes(bump);
  } else if (from > 0) {
    store.recover(utf8Bytes(JSON.stringify({ ...JSON.parse(utf8Text(store.save())), CurrentIndex: from })));
  }
  const source = ['/1', '/2'].some((path) => store.childNames(path).length > 0) ? 'data' : store.index;
  for (const [id, attributes] of members) {
    const created = store.create(`/0/members/${id}/raftAttributes`, false, attributes, permanent, 0);
    assert(!(created instanceof V2Error), 'members are distinct');
  }
  return { data: store.save(), source };
}

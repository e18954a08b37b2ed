// Builds the `.snap` file of a restore again from the WAL, for a backup without v2 data.
import { assert } from '@quorate/base';
import { ConfState } from '@quorate/proto';
import type { Entry, Snapshot } from '@quorate/raft';
import { v2MembersOf, v2SourceOf } from '@quorate/storage';
import { restoreV2 } from '@quorate/v2store';
import { addedMembers } from '../state/membership/roles.ts';

/** @param entries those that the restore wrote */
export function restoredSnapshot(entries: readonly Entry[]): Snapshot {
  const members = addedMembers(entries);
  const source = v2SourceOf(entries[0] as Entry);
  assert(members.length === entries.at(-1)?.index, 'a restore writes one entry for each member');
  assert(source !== 'data', 'no entry holds restored v2 data');
  const confState = ConfState.create({ voters: members.map(({ id }) => id) });
  return {
    data: restoreV2(v2MembersOf(members), source).data,
    metadata: { index: members.length, term: 1, confState },
  };
}

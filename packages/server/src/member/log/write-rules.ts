// What must hold for every write of the Raft core, checked just before it reaches the WAL, where a mistake would outlive a restart.
import { assert } from '@quorate/base';
import type { Write } from '@quorate/raft';

/**
 * @param synced the hard state of the previous write
 * @param savedCommit the commit index in the WAL
 */
export function assertSafeToWrite(
  { snapshot, entries, hardState }: Write,
  synced: Write['hardState'],
  savedCommit: number,
): void {
  const { term, vote, commit } = hardState;
  assert(term >= synced.term, 'the stored term never decreases');
  assert(
    term > synced.term || synced.vote === 0n || vote === synced.vote,
    'a stored vote lasts for its term',
  );
  assert(commit >= synced.commit, 'the synced commit index never decreases');
  assert(snapshot === undefined || entries.length === 0, 'a snapshot is written without entries');
  const first = snapshot?.metadata ?? entries.at(0);
  const last = snapshot?.metadata ?? entries.at(-1);
  if (first === undefined || last === undefined) return;
  assert(first.index > savedCommit, 'a committed entry is never overwritten');
  assert(last.term <= term, 'nothing in the log is newer than the stored term');
  assert(commit <= last.index, 'the stored commit index is inside the log');
}

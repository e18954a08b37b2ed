// Makes a leader discard Raft entries, so that a member that lacks them needs a snapshot.
import assert from 'node:assert/strict';
import { eventually, type TestMember } from './cluster.ts';

/**
 * Writes until the leader has compacted its log beyond `index`. No fixed number of writes ensures that: Quorate takes at most
 * one snapshot a second, so a fast machine finishes them before the next one.
 */
export async function compactLogBeyond(leader: TestMember, index: number): Promise<void> {
  await eventually(`${leader.name} to compact its log beyond ${index}`, 30_000, async () => {
    const compactions = [...leader.log.matchAll(/"compacted Raft logs".*"compact-index":(\d+)/g)];
    if (compactions.some(([, compacted]) => Number(compacted) > index)) return true;
    await Promise.all(Array.from({ length: 10 }, () => leader.put('filler', '')));
    return undefined;
  });
}

/** A leader sends at most 512 appends to a member that does not respond. */
export const MORE_THAN_IN_FLIGHT = 600;

/** Pauses a follower until it can catch up only from a snapshot. */
export async function leaveBehind(leader: TestMember, late: TestMember): Promise<void> {
  // The leader must be replicating to it. Otherwise it could send an early snapshot, and stop compacting until that arrives.
  await leader.put('key/0', 'before');
  assert.equal(await late.get('key/0'), 'before');
  late.signal('SIGSTOP');
  // The member will still receive the appends in flight, each with one entry. Only later entries can be missing.
  for (let at = 0; at < MORE_THAN_IN_FLIGHT; at++) await leader.put(`key/${at % 3}`, String(at));
  await compactLogBeyond(leader, (await leader.status()).raftIndex);
  late.signal('SIGCONT');
}

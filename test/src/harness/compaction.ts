// Makes a leader discard Raft entries, so that a member that lacks them needs a snapshot.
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

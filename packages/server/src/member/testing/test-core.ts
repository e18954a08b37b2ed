// A Raft core for tests of the parts around it.
import { seededRandom } from '@quorate/base';
import { ConfState } from '@quorate/proto';
import { Consensus, type Entry } from '@quorate/raft';
import { RAFT_LIMITS } from '../limits.ts';

/** Member 1 in term 1, with a snapshot at index 1 and the given entries after it. */
export function testCore({ voters, entries = [] }: { voters: bigint[]; entries?: Entry[] }): Consensus {
  const snapshot = { index: 1, term: 1, confState: ConfState.create({ voters }) };
  return new Consensus({
    id: 1n,
    stored: { hardState: { term: 1, vote: 0n, commit: 1 }, snapshot, entries },
    nowMs: 0,
    heartbeatMs: 100,
    electionTimeoutMs: 1000,
    preVote: false,
    random: seededRandom(1),
    limits: RAFT_LIMITS,
  });
}

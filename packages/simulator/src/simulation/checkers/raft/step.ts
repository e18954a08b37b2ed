// What the Raft checkers see of one step. They keep their own records and count their own quorums, because a bug in Raft's
// bookkeeping must not be able to hide itself.
import type { Membership, Message, RawNode, ReadState, Role } from '@quorate/raft';
import type { Position } from './log-tree.ts';

export type Raft = RawNode['raft'];

/** A node's state between steps. `index` and `term` of `log` are those of its last entry. */
export interface NodeState {
  readonly term: number;
  readonly vote: bigint;
  readonly role: Role;
  readonly leader: bigint;
  readonly committed: number;
  readonly log: Position;
  readonly electionElapsed: number;
}

/** A message, a tick, or a call by the member. */
export interface Step {
  readonly message: Message | undefined;
  readonly before: NodeState;
  readonly after: NodeState;
  /** Messages that the step queued, including those to the node itself. */
  readonly sent: readonly Message[];
  /** Read indexes that the step handed to the member. */
  readonly reads: readonly ReadState[];
}

export function stateOf(raft: Raft): NodeState {
  const { term, vote, role, leader, log, electionElapsed } = raft;
  const index = log.lastIndex();
  return {
    term,
    vote,
    role,
    leader,
    committed: log.committed,
    log: { index, term: log.term(index) },
    electionElapsed,
  };
}

/** Whether the voters for which `counts` holds are a majority, in both halves of a joint configuration. */
export function isQuorum({ incoming, outgoing }: Membership, counts: (id: bigint) => boolean): boolean {
  const isMajority = (voters: readonly bigint[]): boolean => 2 * voters.filter(counts).length > voters.length;
  return isMajority(incoming) && (outgoing.length === 0 || isMajority(outgoing));
}

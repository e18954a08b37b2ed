// One round of asking for votes (paper, 5.2) or pre-votes (thesis, 9.6).
import { emptyBytes, utf8Bytes } from '@quorate/base';
import { type RaftMessage, RaftMessageType as Type } from '@quorate/proto';
import type { Shared } from './shared.ts';

export const TRANSFER_CONTEXT = utf8Bytes('CampaignTransfer');

export type Ballot = 'pre-vote' | 'vote' | 'transfer';

export class Candidate {
  readonly name: 'pre-candidate' | 'candidate';
  readonly leader = 0n;
  readonly isPreVote: boolean;
  wasRejected = false;
  readonly #shared: Shared;
  readonly #context: Uint8Array;
  /** The term that this candidate is campaigning for. */
  readonly #term: number;
  readonly #supporters: Set<bigint>;
  #owesRequests = true;

  constructor(shared: Shared, ballot: Ballot) {
    this.#shared = shared;
    this.isPreVote = ballot === 'pre-vote';
    this.name = this.isPreVote ? 'pre-candidate' : 'candidate';
    this.#context = ballot === 'transfer' ? TRANSFER_CONTEXT : emptyBytes;
    this.#term = shared.journal.term + (this.isPreVote ? 1 : 0);
    this.#supporters = new Set([shared.id]);
  }

  /**
   * Whether the term and vote still need a sync. Vote requests also wait for it. Otherwise this member could restart with a
   * shorter log, and count votes that were granted for the longer one.
   */
  get #awaitsDisk(): boolean {
    return !this.isPreVote && !this.#shared.journal.isVoteDurable;
  }

  get hasWon(): boolean {
    return !this.#awaitsDisk && this.#shared.members.isQuorum((id) => this.#supporters.has(id));
  }

  count({ type, from, term, reject }: RaftMessage): void {
    if (type !== (this.isPreVote ? Type.MsgPreVoteResp : Type.MsgVoteResp) || term !== this.#term) return;
    if (reject) this.wasRejected = true;
    else this.#supporters.add(from);
  }

  askAgain(): void {
    this.#owesRequests = true;
  }

  plan(): void {
    if (!this.#owesRequests || this.#awaitsDisk) return;
    this.#owesRequests = false;
    const { log, members } = this.#shared;
    // `commit` and `rejectHint` carry the index and term of the last committed entry; see "Where Quorate differs" in PROTOCOL.md.
    const request = {
      term: this.#term,
      index: log.last,
      logTerm: log.end.term,
      context: this.#context,
      commit: log.committed,
      rejectHint: log.termAt(log.committed)!,
    };
    for (const id of members.voters) {
      if (!this.#supporters.has(id))
        this.#shared.send(id, this.isPreVote ? Type.MsgPreVote : Type.MsgVote, request);
    }
  }
}

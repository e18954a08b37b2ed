// Term, vote and log are on disk before a member relies on them, and are still there after a restart (Raft thesis, 3.8).
// These rules fail on an early response even if no crash follows it.
import { hex64 } from '@quorate/base';
import { type Message, MessageType, NO_NODE, type Ready } from '@quorate/raft';
import type { Report } from '../../violation.ts';
import { describePosition, EMPTY_LOG, type LogTree, type Position } from './log-tree.ts';
import type { NodeState } from './step.ts';

interface Persistent {
  readonly term: number;
  readonly vote: bigint;
  readonly log: Position;
}

/** One per member. It outlives the member's processes. */
export class PersistenceChecker {
  readonly #tree: LogTree;
  readonly #report: Report;
  #synced: Persistent = { term: 0, vote: NO_NODE, log: EMPTY_LOG };
  /** What the next sync will make durable. */
  #written = this.#synced;
  /** A write that is under way may have replaced the entries after this index. */
  #intactThrough = Number.POSITIVE_INFINITY;
  #isInstallingSnapshot = false;

  constructor(tree: LogTree, report: Report) {
    this.#tree = tree;
    this.#report = report;
  }

  hasStored(entry: Position): boolean {
    return this.#tree.contains(this.#synced.log, entry);
  }

  /** A new process must have everything that was synced. */
  expectRecovered({ term, vote, log }: NodeState): void {
    const synced = this.#synced;
    if (term < synced.term || (term === synced.term && synced.vote !== NO_NODE && vote !== synced.vote))
      this.#report(
        'persistence',
        `restarts without its term ${synced.term} or its vote for ${hex64(synced.vote)}`,
      );
    const kept = this.#tree.prefix(synced.log, this.#intactThrough);
    if (!this.#tree.contains(log, kept))
      this.#report('persistence', `restarts without ${describePosition(kept)}`);
  }

  started(state: NodeState): void {
    this.#written = state;
    this.#isInstallingSnapshot = false;
    this.synced();
  }

  /** Raft hands out what is to be written; `state` is its state at that moment. */
  writing({ hardState, entries, snapshot }: Ready, state: NodeState): void {
    const { term, vote } = hardState ?? this.#written;
    const log = entries.at(-1) ?? snapshot?.metadata ?? this.#written.log;
    if (
      term !== state.term ||
      vote !== state.vote ||
      log.index !== state.log.index ||
      log.term !== state.log.term
    )
      this.#report('persistence', 'does not write all changes of its term, vote and log');
    this.#written = { term, vote, log };
    if (entries[0] !== undefined) this.#intactThrough = Math.min(this.#intactThrough, entries[0].index - 1);
    if (snapshot === undefined) return;
    // Installing takes several syncs and ends in a restart, with either the old log or the snapshot.
    this.#isInstallingSnapshot = true;
    const { metadata } = snapshot;
    let shared = Math.min(this.#synced.log.index, metadata.index);
    while (!this.#tree.contains(metadata, this.#tree.prefix(this.#synced.log, shared)) && shared > 0)
      shared--;
    this.#intactThrough = shared;
  }

  synced(): void {
    if (this.#isInstallingSnapshot) return;
    this.#synced = this.#written;
    this.#intactThrough = Number.POSITIVE_INFINITY;
  }

  /** A message leaves the member, or Raft counts its own vote or acknowledgement. */
  promising({ type, term, from, to, index, reject }: Message): void {
    const synced = this.#synced;
    // A later term has superseded the promise, and may have replaced its entries before they were written.
    if (reject || term < synced.term) return;
    if (type === MessageType.MsgVote || type === MessageType.MsgVoteResp) {
      if (term > synced.term || synced.vote !== (type === MessageType.MsgVote ? from : to))
        this.#report('persistence', `votes in term ${term} before the vote is synced`);
    } else if (type === MessageType.MsgAppResp && index > 0) {
      if (term > synced.term || !this.hasStored({ index, term: this.#tree.termAt(term, index) ?? 0 }))
        this.#report('persistence', `acknowledges entry ${index} in term ${term} before it is synced`);
    }
  }
}

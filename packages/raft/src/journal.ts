// The term and vote, and the single write in progress. It decides what to write next, and knows what is durable.
import { assert } from '@quorate/base';
import type { HardState, RaftSnapshot } from '@quorate/proto';
import type { Write } from './contract.ts';
import type { Log } from './log.ts';

export class Journal {
  term: number;
  vote: bigint;
  /** A snapshot that replaces the log. Once it is set, the log is frozen, and the next write is the last. */
  incoming: RaftSnapshot | undefined;
  synced: HardState;
  readonly #log: Log;
  #handedCommit: number;
  #running: Write | undefined;
  #startedMs = 0;
  #isClosed = false;

  constructor(log: Log, stored: HardState) {
    this.#log = log;
    this.synced = { ...stored };
    this.#handedCommit = stored.commit;
    // A torn write can leave entries of a later term. No vote of that term can have been sent.
    this.term = Math.max(stored.term, log.end.term);
    this.vote = this.term === stored.term ? stored.vote : 0n;
  }

  /** Whether the current term and vote would survive a crash. */
  get isVoteDurable(): boolean {
    return this.synced.term === this.term && this.synced.vote === this.vote;
  }

  enterTerm(term: number, vote: bigint): void {
    assert(term > this.term, 'the term must increase');
    this.term = term;
    this.vote = vote;
  }

  /** How long the write in progress has taken; 0 if there is none. */
  writingMs(timeMs: number): number {
    return this.#running === undefined ? 0 : timeMs - this.#startedMs;
  }

  nextWrite(timeMs: number): Write | undefined {
    if (this.#running !== undefined || this.#isClosed) return undefined;
    this.#startedMs = timeMs;
    const { term, vote, incoming: snapshot } = this;
    if (snapshot !== undefined) {
      this.#isClosed = true;
      this.#running = {
        snapshot,
        entries: [],
        hardState: { term, vote, commit: snapshot.metadata.index },
        needsSync: true,
      };
      return this.#running;
    }
    const log = this.#log;
    const needsSync =
      log.handed < log.last || !this.isVoteDurable || log.hasCommittedChange(this.synced.commit);
    if (!needsSync && log.committed === this.#handedCommit) return undefined;
    const entries = log.read(log.handed, log.last);
    log.handed = log.last;
    this.#handedCommit = log.committed;
    this.#running = { snapshot, entries, hardState: { term, vote, commit: log.committed }, needsSync };
    return this.#running;
  }

  finishWrite(): void {
    assert(this.#running !== undefined, 'no write is in progress');
    if (this.#running.needsSync) this.synced = this.#running.hardState;
    this.#log.durable = this.#log.handed;
    this.#running = undefined;
  }
}

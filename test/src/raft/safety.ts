// Raft's safety rules, judged by what nodes send, store and commit. Go nodes are held to them too, which checks the rules.
import { assert, equalBytes, utf8Bytes, utf8Text } from '@quorate/base';
import { type Entry, EntryType, type RaftMessage, RaftMessageType as Type } from '@quorate/proto';
import type { Disk } from './disk.ts';
import type { History, Members } from './history.ts';

interface Observed {
  readonly id: bigint;
  readonly disk: Disk;
  readonly applied: number;
}

export class Safety {
  readonly #history: History;
  readonly #diskOf: (id: bigint) => Disk;
  readonly #leaders = new Map<number, bigint>();
  /** By `leader's term/index`: the entry's term, and what that leader had applied when it first sent the entry. */
  readonly #sent = new Map<string, { term: number; applied: number }>();
  /** By context: who asked, and what was committed by then. */
  readonly #reads = new Map<string, { id: bigint; committed: number }>();
  /** The highest term that has had a leader. */
  term = 0;

  constructor(history: History, diskOf: (id: bigint) => Disk) {
    this.#history = history;
    this.#diskOf = diskOf;
  }

  get leader(): bigint | undefined {
    return this.#leaders.get(this.term);
  }

  sent(sender: Observed, message: RaftMessage): void {
    const { type, term, index, reject, to } = message;
    const { disk } = sender;
    assert(to !== sender.id, 'a node sent a message to itself');
    const isRequest = type === Type.MsgProp || type === Type.MsgReadIndex;
    assert((term === 0) === isRequest, 'exactly the forwarded proposals and reads have no term');
    if (type === Type.MsgApp || type === Type.MsgHeartbeat || type === Type.MsgSnap)
      this.#led(sender, message);
    if (type === Type.MsgVoteResp && !reject)
      assert(hasVoted(disk, term, to), 'a vote was sent before it was durable');
    if (type === Type.MsgAppResp && !reject && index > 0 && disk.hardState.term <= term) {
      const entry = this.#sent.get(`${term}/${index}`);
      const isHeld = entry === undefined ? index <= disk.lastIndex : disk.holds(index, entry.term);
      assert(isHeld && disk.hardState.term === term, 'an append was acknowledged before it was durable');
    }
  }

  #led({ id, disk, applied }: Observed, { type, term, to, commit, entries, snapshot }: RaftMessage): void {
    assert((this.#leaders.get(term) ?? id) === id, `term ${term} has two leaders`);
    assert(hasVoted(disk, term, id), 'a node led with its own vote before it was durable');
    this.#leaders.set(term, id);
    this.term = Math.max(this.term, term);
    if (type === Type.MsgHeartbeat)
      assert(commit <= this.#diskOf(to).lastIndex, "a heartbeat commits beyond the follower's log");
    if (type === Type.MsgSnap) {
      const { index = 0, term: snapshotTerm } = snapshot?.metadata ?? {};
      assert(this.#history.at(index).entry.term === snapshotTerm, 'a snapshot has the wrong term');
    }
    for (const entry of entries) {
      const key = `${term}/${entry.index}`;
      const first = this.#sent.get(key) ?? { term: entry.term, applied };
      assert(first.term === entry.term, 'a leader replaced an entry of its own log');
      this.#sent.set(key, first);
    }
  }

  /** Adds the entry to the history, if this node is the first to report it. */
  committed({ disk }: Observed, entry: Entry): void {
    const history = this.#history;
    const { index, term, type, data } = entry;
    assert(disk.holds(index, term), `entry ${index} was to be applied before it was durable`);
    if (index <= history.lastIndex) {
      const known = history.at(index).entry;
      assert(
        known.term === term && known.type === type && equalBytes(known.data, data),
        `two entries were committed at index ${index}`,
      );
      return;
    }
    const isOnQuorum = ({ voters }: Members): boolean =>
      voters.filter((id) => this.#diskOf(id).holds(index, term)).length > voters.length / 2;
    // The leader may not have applied the last change yet.
    const members = history.members();
    assert(
      isOnQuorum(members) || isOnQuorum(history.members(members.changedAt - 1)),
      `entry ${index} was committed without a quorum`,
    );
    const sent = this.#sent.get(`${term}/${index}`);
    if (type === EntryType.EntryConfChange && sent !== undefined)
      assert(
        sent.applied >= members.changedAt,
        `the change at ${index} was accepted while another was pending`,
      );
    history.append(entry);
  }

  /** @returns the context of a new read */
  startRead(id: bigint): Uint8Array {
    const context = `read ${this.#reads.size}`;
    this.#reads.set(context, { id, committed: this.#history.lastIndex });
    return utf8Bytes(context);
  }

  finishRead(id: bigint, context: Uint8Array, index: number): void {
    const read = this.#reads.get(utf8Text(context));
    assert(read?.id === id, 'a node confirmed a read that it was not asked for');
    assert(index >= read.committed, `stale read at index ${index}, after ${read.committed} was committed`);
  }
}

/** A later durable term also rules out a second vote. */
function hasVoted({ hardState }: Disk, term: number, candidate: bigint): boolean {
  return hardState.term > term || (hardState.term === term && hardState.vote === candidate);
}

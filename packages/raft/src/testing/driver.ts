// Drives one core. The test plays its peers, and can hold back its disk and its state machine.
import {
  ConfChange,
  type ConfChangeType,
  Entry,
  EntryType,
  type MessageInit,
  RaftMessage,
  SnapshotMetadata,
  RaftMessageType as Type,
} from '@quorate/proto';
import { Consensus } from '../consensus.ts';
import type { ConfirmedRead, Options, Proposal, Stored, Write } from '../contract.ts';

export function payload(bytes = 1): Proposal {
  return { type: EntryType.EntryNormal, data: new Uint8Array(bytes) };
}

export function change(type: ConfChangeType, nodeID: bigint): Proposal {
  return { type: EntryType.EntryConfChange, data: ConfChange.encode(ConfChange.create({ type, nodeID })) };
}

/** The fields of an append after entry `index`, with one entry for each of `terms`. */
export function append(index: number, logTerm: number, ...terms: number[]) {
  return { index, logTerm, entries: terms.map((term, at) => Entry.create({ term, index: index + 1 + at })) };
}

/** Member 1 of three voters in term 2, with a snapshot at index 10 and the uncommitted entries 11 and 12, all of term 1. */
export class Driver {
  readonly core: Consensus;
  readonly writes: Write[] = [];
  readonly reads: ConfirmedRead[] = [];
  readonly unapplied: Entry[] = [];
  holdsDisk = false;
  holdsApply = false;
  nowMs = 0;
  #isWriting = false;
  #messages: RaftMessage[] = [];

  constructor({
    voters = [1n, 2n, 3n],
    entries = append(10, 1, 1, 1).entries,
    ...options
  }: Partial<Options & Pick<Stored, 'entries'> & { voters: bigint[] }> = {}) {
    const snapshot = SnapshotMetadata.from({ index: 10, term: 1, confState: { voters } });
    this.core = new Consensus({
      id: 1n,
      stored: { hardState: { term: 2, vote: 0n, commit: 10 }, snapshot, entries },
      nowMs: 0,
      heartbeatMs: 100,
      electionTimeoutMs: 1000,
      preVote: false,
      random: { nextFloat: () => 0.5 },
      ...options,
    });
  }

  /** Runs a turn with this input, and then the turns that the disk and the state machine cause. */
  turn<T>(input?: (core: Consensus) => T): T | undefined {
    this.core.beginTurn(this.nowMs);
    const result = input?.(this.core);
    const { write, messages, committed, reads } = this.core.endTurn();
    this.#messages.push(...messages);
    this.reads.push(...reads);
    this.unapplied.push(...committed);
    if (write !== undefined) this.writes.push(write);
    this.#isWriting ||= write !== undefined;
    if (this.#isWriting && !this.holdsDisk) this.finishWrite();
    if (this.unapplied.length > 0 && !this.holdsApply) this.apply();
    return result;
  }

  finishWrite(): void {
    this.#isWriting = false;
    this.turn((core) => core.written());
  }

  apply(): void {
    this.turn((core) => {
      for (const { type, index, data } of this.unapplied.splice(0)) {
        if (type === EntryType.EntryNormal) core.applied(index);
        else core.appliedChange(index, ConfChange.decode(data));
      }
    });
  }

  wait(heartbeats: number): void {
    for (let count = 0; count < heartbeats; count++) {
      this.nowMs += 100;
      this.turn((core) => core.heartbeat());
    }
  }

  /** By default the message comes from member 2, in the current term. */
  receive(type: Type, fields: MessageInit<RaftMessage> = {}) {
    return this.turn((core) =>
      core.receive(RaftMessage.from({ type, from: 2n, to: 1n, term: core.term, ...fields })),
    );
  }

  /** @returns the reason for a refusal, or else the kind of the result */
  propose(...batch: Proposal[]): string {
    const result = this.turn((core) => core.propose(batch))!;
    return result.kind === 'refused' ? result.reason : result.kind;
  }

  /** One field of each message of this type to member 2, since the last call for that type. */
  sent<Field extends keyof RaftMessage>(type: Type, field: Field): RaftMessage[Field][] {
    const found = this.#messages.filter((message) => message.type === type && message.to === 2n);
    this.#messages = this.#messages.filter((message) => message.type !== type);
    return found.map((message) => message[field]);
  }

  /** Makes member 1 the leader of term 3, whose first entry has index 13. */
  elect(): this {
    this.turn((core) => core.campaign());
    this.receive(Type.MsgVoteResp);
    this.#messages = [];
    return this;
  }

  /** Like `elect`, but also commits entry 13 with member 2's acknowledgement. */
  lead(): this {
    this.elect().receive(Type.MsgAppResp, { index: 13 });
    this.#messages = [];
    return this;
  }
}

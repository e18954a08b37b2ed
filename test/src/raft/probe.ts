// One node in a scripted conversation. The test plays its peers, and its disk and state machine finish their work at once.
import assert from 'node:assert/strict';
import {
  ConfChange,
  ConfState,
  Entry,
  EntryType,
  type MessageInit,
  RaftMessage,
  RaftMessageTypeNames,
  SnapshotMetadata,
  RaftMessageType as Type,
} from '@quorate/proto';
import { Disk } from './disk.ts';
import { type Implementation, type Input, type Node, noOutput, type Output } from './node.ts';

type Fields = MessageInit<RaftMessage>;

export interface ProbeOptions {
  readonly voters?: bigint[];
  readonly learners?: bigint[];
  readonly preVote?: boolean;
}

/** Node 1 of the voters 1, 2 and 3, in term 5. It has a snapshot at index 10 of term 1, and entries 11 to 14 of terms 2, 2, 4 and 4. */
export class Probe {
  readonly disk = new Disk();
  /** While this is set, committed entries are not applied. */
  isApplyPaused = false;
  readonly #start: () => Node;
  readonly #restartsAfterSnapshot: boolean;
  readonly #unapplied: Input[] = [];
  #node: Node;

  constructor(
    implementation: Implementation,
    { voters = [1n, 2n, 3n], learners = [], preVote = false }: ProbeOptions = {},
  ) {
    this.disk.write({
      hardState: { term: 5, vote: 0n, commit: 10 },
      snapshot: SnapshotMetadata.create({
        index: 10,
        term: 1,
        confState: ConfState.create({ voters, learners }),
      }),
      entries: [2, 2, 4, 4].map((term, at) => Entry.create({ term, index: 11 + at })),
    });
    this.#start = () =>
      implementation.start({
        ...this.disk.read(),
        id: 1n,
        seed: 1,
        preVote,
        maxAppendBytes: 1 << 20,
        maxAppendsInFlight: 8,
      });
    this.#restartsAfterSnapshot = implementation.name === 'Quorate';
    this.#node = this.#start();
  }

  /** Gives each input a turn, and returns everything that follows from them. */
  async give(...inputs: Input[]): Promise<Output> {
    const all = noOutput();
    for (let input = inputs.shift(); input !== undefined; input = inputs.shift()) {
      const { writes, messages, committed, reads } = await this.#node([input]);
      all.writes.push(...writes);
      all.messages.push(
        ...messages.map((message) => RaftMessage.decode(Buffer.from(RaftMessage.encode(message)))),
      );
      all.committed.push(...committed);
      all.reads.push(...reads);
      for (const { index, type, data } of committed)
        this.#unapplied.push({
          kind: 'applied',
          index,
          change: type === EntryType.EntryConfChange ? ConfChange.decode(data) : undefined,
        });
      if (!this.isApplyPaused) inputs.unshift(...this.#unapplied.splice(0));
      for (const write of writes) this.disk.write(write);
      if (this.#restartsAfterSnapshot && writes.some(({ snapshot }) => snapshot !== undefined))
        this.#node = this.#start();
      else inputs.unshift(...writes.map((): Input => ({ kind: 'written' })));
    }
    return all;
  }

  /** By default the message comes from node 2, in this node's term. */
  receive(type: Type, fields: Fields = {}): Promise<Output> {
    const message = RaftMessage.from({ type, from: 2n, to: 1n, term: this.disk.hardState.term, ...fields });
    return this.give({ kind: 'receive', message });
  }

  tick(count = 1): Promise<Output> {
    return this.give(...Array<Input>(count).fill({ kind: 'tick' }));
  }

  /** Makes it a follower of node 2. */
  follow(): Promise<Output> {
    return this.receive(Type.MsgHeartbeat);
  }

  /** Makes it the leader of term 6, whose first entry has index 15. */
  async elect(): Promise<Output> {
    await this.give({ kind: 'campaign' });
    return this.receive(Type.MsgVoteResp);
  }

  /** Also commits entry 15 with node 2. Node 3 has not responded. */
  async lead(): Promise<Output> {
    await this.elect();
    return this.receive(Type.MsgAppResp, { index: 15 });
  }
}

/** Asserts the fields of the first message of this type to `fields.to`, by default node 2, and returns it. */
export function sent({ messages }: Output, type: Type, fields: Partial<RaftMessage> = {}): RaftMessage {
  const { to = 2n } = fields;
  const message = messages.find((one) => one.type === type && one.to === to);
  assert.ok(message, `no ${RaftMessageTypeNames[type]} was sent to node ${to}`);
  assert.deepEqual({ ...message }, { ...message, ...fields });
  return message;
}

/** Asserts that no message was sent, or none of this type. */
export function silent({ messages }: Output, type?: Type): void {
  assert.deepEqual(
    messages.filter((message) => type === undefined || message.type === type),
    [],
  );
}

// A leader's linearizable reads (thesis, 6.4). The reads of one turn share a numbered round of heartbeats.
import { emptyBytes } from '@quorate/base';
import { Entry, RaftMessageType as Type } from '@quorate/proto';
import type { Feed } from './feed.ts';
import type { Shared } from './shared.ts';

const CONTEXT_BYTES = 8;

interface Read {
  readonly from: bigint;
  readonly context: Uint8Array;
}

export class ReadRounds {
  /** The number of the newest round for heartbeats to carry, or empty if all rounds are confirmed. */
  context = emptyBytes;
  readonly #shared: Shared;
  readonly #feeds: ReadonlyMap<bigint, Feed>;
  readonly #arrived: Read[] = [];
  readonly #rounds: { number: number; index: number; reads: Read[] }[] = [];
  #newest = 0;
  #waiting = 0;

  constructor(shared: Shared, feeds: ReadonlyMap<bigint, Feed>) {
    this.#shared = shared;
    this.#feeds = feeds;
  }

  add(read: Read): 'overloaded' | undefined {
    if (this.#waiting >= this.#shared.limits.waitingReads) return 'overloaded';
    this.#waiting++;
    this.#arrived.push(read);
    return undefined;
  }

  onEcho(feed: Feed, context: Uint8Array): void {
    if (context.length !== CONTEXT_BYTES) return;
    const round = context.reduce((value, byte) => value * 256 + byte, 0);
    if (round <= this.#newest) feed.round = Math.max(feed.round, round);
  }

  /** Requires that the leader has committed an entry of its term. */
  plan(): void {
    if (this.#waiting === 0) return;
    const { id: self, members, log, isVoter } = this.#shared;
    const reads: Read[] = [];
    for (const read of this.#arrived.splice(0)) {
      // No heartbeat round is needed if the leader and the requester form a quorum. The requester accepts the response only in
      // this term, which confirms the leadership just as a heartbeat response from the requester would.
      if (isVoter && members.isQuorum((id) => id === self || id === read.from))
        this.#serve(read, log.committed);
      else reads.push(read);
    }
    if (reads.length > 0) this.#open(reads);
    const confirmed = members.reachedByQuorum((id) =>
      id === self ? this.#newest : this.#feeds.get(id)!.round,
    );
    while (this.#rounds[0] !== undefined && this.#rounds[0].number <= confirmed) {
      const round = this.#rounds.shift()!;
      for (const read of round.reads) this.#serve(read, round.index);
    }
    if (this.#rounds.length === 0) this.context = emptyBytes;
  }

  #open(reads: Read[]): void {
    this.#rounds.push({ number: ++this.#newest, index: this.#shared.log.committed, reads });
    this.context = new Uint8Array(CONTEXT_BYTES);
    new DataView(this.context.buffer).setBigUint64(0, BigInt(this.#newest));
    for (const [id, feed] of this.#feeds) feed.owesHeartbeat ||= this.#shared.members.voters.has(id);
  }

  #serve({ from, context }: Read, index: number): void {
    this.#waiting--;
    this.#feeds.get(from)?.expedite(index);
    if (from === this.#shared.id) this.#shared.reads.push({ context, index });
    else
      this.#shared.send(from, Type.MsgReadIndexResp, { index, entries: [Entry.create({ data: context })] });
  }
}

// Read indexes (Raft thesis, 6.4). A stale read needs a deposed leader, a newer write and a client in the right place. These
// rules fail on any response that could have been stale.
import { latin1Key } from '@quorate/base';
import { type Message, MessageType, Role } from '@quorate/raft';
import type { Report } from '../../violation.ts';
import type { LogTree } from './log-tree.ts';
import { isQuorum, type Raft, type Step } from './step.ts';

const contextOf = ({ entries }: Message): string => latin1Key(entries[0]?.data ?? new Uint8Array());

export class ReadChecker {
  readonly #raft: Raft;
  readonly #tree: LogTree;
  readonly #report: Report;
  /** This member's requests by context: the cluster's commit index then, and the number of client reads that had arrived. */
  readonly #requests = new Map<string, { readonly floor: number; readonly clientReads: number }>();
  /** The read indexes that this member has received, each with the number of client reads that it can serve. */
  readonly #indexes: { readonly index: number; readonly clientReads: number }[] = [];
  #clientReads = 0;
  /** The number of client reads that had arrived when this member last led as the only voter. */
  #soleVoterReads = 0;
  /** Requests that reached this leader, numbered from 1 in order of arrival, by context. */
  readonly #arrivals = new Map<string, number>();
  /** Requests that had arrived when a heartbeat context was first sent. */
  readonly #heartbeats = new Map<string, number>();
  /** The latest request after which each peer confirmed this leader. */
  readonly #confirmed = new Map<bigint, number>();

  constructor(raft: Raft, tree: LogTree, report: Report) {
    this.#raft = raft;
    this.#tree = tree;
    this.#report = report;
  }

  requested(context: Uint8Array): void {
    this.#requests.set(latin1Key(context), {
      floor: this.#tree.committed.index,
      clientReads: this.#clientReads,
    });
  }

  /**
   * A client's linearizable read arrives. It may be served only from a read index that was requested after now and is applied,
   * or by a leader that is the only voter.
   * @returns the check to run when the member responds
   */
  clientRead(): (appliedIndex: number) => void {
    const number = ++this.#clientReads;
    const floor = this.#tree.committed.index;
    this.#noteSoleVoter();
    return (appliedIndex) => {
      if (appliedIndex < floor)
        this.#report(
          'read-path',
          `serves a read at entry ${appliedIndex}; ${floor} was committed before it arrived`,
        );
      const isConfirmed =
        this.#soleVoterReads >= number ||
        this.#indexes.findLast(({ index, clientReads }) => clientReads >= number && index <= appliedIndex) !==
          undefined;
      if (!isConfirmed)
        this.#report('read-path', 'serves a read without an applied read index from after its arrival');
    };
  }

  #noteSoleVoter(): void {
    const { id, role, tracker } = this.#raft;
    if (this.#soleVoterReads === this.#clientReads || role !== Role.leader) return;
    if (isQuorum(tracker.membership, (voter) => voter === id)) this.#soleVoterReads = this.#clientReads;
  }

  stepped({ message, before, after, sent, reads }: Step): void {
    this.#noteSoleVoter();
    if (after.term !== before.term)
      for (const map of [this.#arrivals, this.#heartbeats, this.#confirmed]) map.clear();
    if (after.role === Role.leader && message !== undefined) this.#received(message);
    for (const one of sent) {
      if (one.type === MessageType.MsgReadIndexResp) this.#responded(contextOf(one), one.index, one.to);
      if (one.type !== MessageType.MsgHeartbeat || one.context.length === 0) continue;
      const context = latin1Key(one.context);
      if (!this.#heartbeats.has(context)) this.#heartbeats.set(context, this.#arrivals.size);
    }
    for (const { index, requestContext } of reads) {
      const context = latin1Key(requestContext);
      if (message?.type !== MessageType.MsgReadIndexResp) this.#responded(context, index, this.#raft.id);
      const { floor, clientReads } = this.#requests.get(context) ?? { floor: 0, clientReads: 0 };
      this.#indexes.push({ index, clientReads });
      if (index < floor)
        this.#report('read-index', `reads at ${index}; ${floor} was committed before the request`);
    }
  }

  #received(message: Message): void {
    const { type, from, term } = message;
    if (type === MessageType.MsgReadIndex) {
      const context = contextOf(message);
      if (!this.#arrivals.has(context)) this.#arrivals.set(context, this.#arrivals.size + 1);
    } else if (
      type === MessageType.MsgHeartbeatResp &&
      term === this.#raft.term &&
      message.context.length > 0
    ) {
      const arrival = this.#heartbeats.get(latin1Key(message.context)) ?? 0;
      this.#confirmed.set(from, Math.max(this.#confirmed.get(from) ?? 0, arrival));
    }
  }

  #responded(context: string, index: number, requester: bigint): void {
    const { id, log, term, role, tracker } = this.#raft;
    if (role !== Role.leader || index > log.committed || this.#tree.termAt(term, index) !== term)
      this.#report(
        'read-index',
        `responds with index ${index}, which it did not commit as leader of term ${term}`,
      );
    const arrival = this.#arrivals.get(context) ?? Number.POSITIVE_INFINITY;
    // The requester confirms the leader by accepting the response, which it does only in the same term.
    const confirms = (voter: bigint): boolean =>
      voter === id || voter === requester || (this.#confirmed.get(voter) ?? 0) >= arrival;
    if (!isQuorum(tracker.membership, confirms))
      this.#report('read-index', `responds to a read that no quorum has confirmed in term ${term}`);
  }
}

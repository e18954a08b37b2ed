// Read indexes (Raft thesis, 6.4). A stale read needs a deposed leader, a newer write and a client in the right place. These
// rules fail on any response that could have been stale.
import { latin1Key } from '@quorate/base';
import { type Message, MessageType } from '@quorate/raft';
import type { MemberView } from './member-view.ts';

const contextOf = ({ entries }: Message): string => latin1Key(entries[0]?.data ?? new Uint8Array());
const roundOf = ({ term, context }: Message): string => `${term} ${latin1Key(context)}`;

/** A read of a client or of a follower. They are numbered from 1 in the order of their arrival. */
export interface Arrival {
  readonly number: number;
  /** The highest index that any member had announced as committed when the read arrived. */
  readonly floor: number;
  readonly configuration: number;
}

/** A lease request on its way to the leader. */
interface Forwarding {
  readonly from: bigint;
  readonly term: number;
  readonly floor: number;
  served(): void;
}

export type LeaseCheck = (response: { readonly isRenewal: boolean; readonly isFound: boolean }) => void;

export class ReadChecker {
  /** Stands for the requests that were waiting when the member started. */
  readonly firstArrival: Arrival;
  readonly #view: MemberView;
  #arrived = 0;
  /** The requests of followers, by context. */
  readonly #arrivals = new Map<string, Arrival>();
  /** For each read index request or round of heartbeats, the number of reads that had arrived when it was first sent. */
  readonly #covered = new Map<string, number>();
  /** The read indexes that this member has received, each with the number of the last read that it can serve. */
  readonly #indexes: { readonly index: number; readonly covered: number }[] = [];
  /** For each peer, the number of the latest read that arrived before the peer confirmed this leader. */
  readonly #confirmed = new Map<bigint, number>();
  /** For each lease, the number of requests that had arrived when this member forwarded a request that a leader then served. */
  readonly #forwarded = new Map<bigint, number>();
  #firstLedTerm = Number.POSITIVE_INFINITY;

  constructor(view: MemberView) {
    this.#view = view;
    this.firstArrival = this.#arrive();
  }

  elected(term: number): void {
    this.#firstLedTerm = Math.min(this.#firstLedTerm, term);
  }

  /**
   * A client's linearizable read arrives. It may be served only from a read index that was requested after now and is applied,
   * or by a leader that has committed in its term and that a quorum has confirmed after now.
   * @returns the check to run when the member responds
   */
  clientRead(arrival: Arrival = this.#arrive()): () => void {
    const { floor } = arrival;
    return () => {
      const { applied, id, report } = this.#view;
      if (applied.index < floor)
        report(
          'read-path',
          `serves a read at entry ${applied.index}; ${floor} was committed before it arrived`,
        );
      if (applied.term >= this.#firstLedTerm && this.#isConfirmed(arrival, id)) return;
      if (
        !this.#indexes.findLast(({ index, covered }) => covered >= arrival.number && index <= applied.index)
      )
        report('read-path', 'serves a read without an applied read index from after its arrival');
    };
  }

  /**
   * A lease renewal or a TTL request arrives. A leader may serve it once a quorum has confirmed its leadership after the arrival.
   * A member may also serve it with the response to a request that it forwards after the arrival. The member that forwarded a
   * request counts towards that quorum, unless it had seen a later term. The leader must first apply what was committed before
   * the request, except to renew a known lease.
   * @returns the check to run when the member responds
   */
  leaseRequest(lease: bigint, forwarding?: Forwarding, arrival: Arrival = this.#arrive()): LeaseCheck {
    const wasKnown = this.#view.host.member?.lease.attachedKeys(lease) !== undefined;
    return ({ isRenewal, isFound }) => {
      const { applied, id, ledTerm, host, report } = this.#view;
      if ((this.#forwarded.get(lease) ?? 0) >= arrival.number) return;
      const { floor } = forwarding ?? arrival;
      // A lease that was known may not be found: if it has expired, its renewal gets a response once the revocation is applied.
      const mayLag = isRenewal && (isFound || wasKnown);
      if (!mayLag && applied.index < floor)
        report(
          'lease-path',
          `reads a lease at entry ${applied.index}; ${floor} was committed before the request`,
        );
      const requester = forwarding !== undefined && forwarding.term <= ledTerm ? forwarding.from : id;
      if (this.#isConfirmed(arrival, requester)) return;
      // This leader was still a follower after the request arrived, so its election counts as the confirmation.
      if (host.member?.leaderId() === id && this.#indexes.some(({ covered }) => covered >= arrival.number))
        return;
      report('lease-path', 'serves a lease request that no quorum has confirmed since its arrival');
    };
  }

  forwardLeaseRequest(lease: bigint): Forwarding {
    const covered = this.#arrived;
    return {
      from: this.#view.id,
      term: this.#view.wal.written.term,
      floor: this.#view.tree.announced,
      served: () => this.#forwarded.set(lease, Math.max(covered, this.#forwarded.get(lease) ?? 0)),
    };
  }

  received(message: Message): void {
    const { type, from, term, index, context } = message;
    if (type === MessageType.MsgReadIndex) {
      if (!this.#arrivals.has(contextOf(message))) this.#arrivals.set(contextOf(message), this.#arrive());
    } else if (type === MessageType.MsgReadIndexResp && term >= this.#view.wal.written.term) {
      this.#indexes.push({ index, covered: this.#covered.get(contextOf(message)) ?? 0 });
    } else if (type === MessageType.MsgHeartbeatResp && context.length > 0) {
      this.#confirmed.set(
        from,
        Math.max(this.#confirmed.get(from) ?? 0, this.#covered.get(roundOf(message)) ?? 0),
      );
    }
  }

  sending(message: Message): void {
    const { type, context } = message;
    if (type === MessageType.MsgReadIndex) this.#cover(contextOf(message));
    else if (type === MessageType.MsgHeartbeat && context.length > 0) this.#cover(roundOf(message));
    else if (type === MessageType.MsgReadIndexResp) this.#responding(message);
  }

  #responding(response: Message): void {
    const { tree, report } = this.#view;
    const { index, term, to } = response;
    if (!tree.contains(tree.committed, { index, term }))
      report('read-index', `responds with index ${index}, which it did not commit as leader of term ${term}`);
    const arrival = this.#arrivals.get(contextOf(response));
    if (arrival === undefined || !this.#isConfirmed(arrival, to))
      report('read-index', `responds to a read that no quorum has confirmed in term ${term}`);
  }

  #arrive(): Arrival {
    return {
      number: ++this.#arrived,
      floor: this.#view.tree.announced,
      configuration: this.#view.configuration,
    };
  }

  #cover(key: string): void {
    if (!this.#covered.has(key)) this.#covered.set(key, this.#arrived);
  }

  /** The requester confirms the leader by accepting the response, which it does only in the same term. */
  #isConfirmed({ number, configuration }: Arrival, requester: bigint): boolean {
    const view = this.#view;
    return view.isQuorum(
      configuration,
      (id) => id === view.id || id === requester || (this.#confirmed.get(id) ?? 0) >= number,
    );
  }
}

// A leader in one term: it admits proposals, commits entries, and hands over its leadership.
import { Entry, EntryType, type RaftMessage, RaftMessageType as Type } from '@quorate/proto';
import type { MemberStatus, Proposal, ProposalResult, Refusal } from './contract.ts';
import { Feed } from './feed.ts';
import { ReadRounds } from './read-rounds.ts';
import type { Shared } from './shared.ts';

const isChange = ({ type }: Proposal): boolean => type === EntryType.EntryConfChange;

export class Leader {
  readonly name = 'leader';
  readonly leader: bigint;
  /** One for each other member. */
  readonly feeds = new Map<bigint, Feed>();
  readonly reads: ReadRounds;
  nextHeartbeatMs: number;
  handover: { readonly target: bigint; readonly startedMs: number; isSignalled: boolean } | undefined;
  readonly #shared: Shared;
  /** The index of this term's first entry. */
  readonly #termStart: number;
  /** The uncommitted payload of this term. */
  #backlogBytes = 0;

  constructor(shared: Shared) {
    this.#shared = shared;
    this.leader = shared.id;
    this.reads = new ReadRounds(shared, this.feeds);
    this.nextHeartbeatMs = shared.timeMs + shared.options.heartbeatMs;
    this.#termStart = shared.log.last + 1;
    shared.log.push(Entry.create({ index: this.#termStart, term: shared.journal.term }));
    this.onMembersChanged();
  }

  /** Whether a quorum has responded within the election timeout (thesis, 6.2). */
  get hasQuorum(): boolean {
    const shared = this.#shared;
    return shared.members.isQuorum((id) => id === shared.id || shared.isRecent(this.feeds.get(id)!.heardMs));
  }

  onMembersChanged(): void {
    const { all, voters } = this.#shared.members;
    for (const id of this.feeds.keys()) if (!all.has(id)) this.feeds.delete(id);
    for (const id of all)
      if (id !== this.leader && !this.feeds.has(id)) this.feeds.set(id, new Feed(this.#shared, id));
    if (this.handover !== undefined && !voters.has(this.handover.target)) this.handover = undefined;
  }

  obstacle(kind: 'entry' | 'change'): Refusal | undefined {
    const { isVoter, log, delivery } = this.#shared;
    if (!isVoter) return 'removed';
    if (this.handover !== undefined) return 'transferring';
    const isUnsettled = log.changes.length > 0 || delivery.applied < this.#termStart - 1;
    return kind === 'change' && isUnsettled ? 'change-pending' : undefined;
  }

  propose(batch: readonly Proposal[]): ProposalResult {
    const { log, limits, journal } = this.#shared;
    const changes = batch.filter(isChange).length;
    const reason = changes > 1 ? 'invalid' : this.obstacle(changes > 0 ? 'change' : 'entry');
    if (reason !== undefined) return { kind: 'refused', reason };
    const bytes = batch.reduce((sum, { data }) => sum + data.length, 0);
    if (bytes > 0 && this.#backlogBytes > 0 && this.#backlogBytes + bytes > limits.backlogBytes)
      return { kind: 'refused', reason: 'overloaded' };
    this.#backlogBytes += bytes;
    const firstIndex = log.last + 1;
    for (const { type, data } of batch) log.push({ type, term: journal.term, index: log.last + 1, data });
    return { kind: 'appended', firstIndex, term: journal.term };
  }

  /** The sender learns of no refusal, so a change that comes too early is dropped without the rest of its batch. */
  onProposal({ from, entries }: RaftMessage): void {
    const admitted = this.obstacle('change') === undefined ? entries.findIndex(isChange) : -1;
    const { kind } = this.propose(entries.filter((entry, at) => !isChange(entry) || at === admitted));
    if (kind === 'appended') this.feeds.get(from)?.expedite(this.#shared.log.last);
  }

  /** Requires that the sender is another member. */
  onResponse(message: RaftMessage): void {
    const feed = this.feeds.get(message.from)!;
    if (message.type === Type.MsgHeartbeatResp) {
      feed.heard();
      this.reads.onEcho(feed, message.context);
    } else if (message.reject) feed.onRejection(message);
    else feed.onAcknowledgement(message.index);
  }

  handOver(target: bigint): Refusal | undefined {
    if (target === this.leader) this.handover = undefined;
    else if (!this.#shared.members.voters.has(target)) return 'invalid';
    else if (target !== this.handover?.target)
      this.handover = { target, startedMs: this.#shared.timeMs, isSignalled: false };
    return undefined;
  }

  plan(): void {
    const { log, timeMs, options } = this.#shared;
    this.#commit();
    if (log.committed >= this.#termStart) this.reads.plan();
    if (timeMs >= this.nextHeartbeatMs) {
      this.nextHeartbeatMs = timeMs + options.heartbeatMs;
      for (const feed of this.feeds.values()) feed.owesHeartbeat = true;
      // The signal may have been lost, or the target may not have been able to campaign yet.
      if (this.handover !== undefined) this.handover.isSignalled = false;
    }
    for (const feed of this.feeds.values()) feed.plan(this.reads.context);
    this.#planHandover();
  }

  #heldBy(id: bigint): number {
    return id === this.leader ? this.#shared.log.durable : this.feeds.get(id)!.acknowledged;
  }

  #commit(): void {
    const { log, members } = this.#shared;
    const index = members.reachedByQuorum((id) => this.#heldBy(id));
    // An entry of an earlier term can still be replaced, however many members hold it (paper, 5.4.2).
    if (index < this.#termStart) return;
    for (let at = Math.max(log.committed, this.#termStart) + 1; at <= index; at++)
      this.#backlogBytes -= log.entryAt(at)!.data.length;
    log.commit(index);
  }

  /** Thesis, 3.10. */
  #planHandover(): void {
    const { handover } = this;
    if (handover === undefined) return;
    if (!this.#shared.isRecent(handover.startedMs)) this.handover = undefined;
    else if (!handover.isSignalled && this.#heldBy(handover.target) === this.#shared.log.last) {
      handover.isSignalled = true;
      this.#shared.send(handover.target, Type.MsgTimeoutNow);
    }
  }

  status(): MemberStatus[] {
    const { all, voters } = this.#shared.members;
    return Array.from(all, (id) => ({
      id,
      isLearner: !voters.has(id),
      acknowledged: this.#heldBy(id),
      isStreaming: this.feeds.get(id)?.isStreaming ?? true,
      awaitsSnapshot: this.feeds.get(id)?.snapshotIndex !== undefined,
    }));
  }
}

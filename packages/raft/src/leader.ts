// A leader in one term: it admits proposals, commits entries, and hands over its leadership.
import { assert, hex64 } from '@quorate/base';
import { Entry, EntryType, type RaftMessage, RaftMessageType as Type } from '@quorate/proto';
import type { MemberStatus, Proposal, ProposalResult, Refusal } from './contract.ts';
import { payloadBytes } from './entries.ts';
import { Feed } from './feed.ts';
import { LagMeter } from './lag.ts';
import { HUNG_WRITE_TIMEOUTS } from './limits.ts';
import { ReadRounds } from './read-rounds.ts';
import type { Shared } from './shared.ts';

const isChange = ({ type }: Proposal): boolean => type === EntryType.EntryConfChange;

export class Leader {
  readonly name = 'leader';
  readonly leader: bigint;
  /** One for each other member. */
  readonly feeds = new Map<bigint, Feed>();
  readonly reads: ReadRounds;
  handover: { readonly target: bigint; readonly untilMs: number; isSignalled: boolean } | undefined;
  readonly #shared: Shared;
  readonly #ownLag: LagMeter;
  /** The index of this term's first entry. */
  readonly #termStart: number;
  /** The uncommitted payload of this term. */
  #backlogBytes = 0;
  #committedAtMs = -Infinity;
  /** Whether the last proposal arrived right after a commit. If so, another is likely to arrive right after the next commit. */
  #isBusy = false;
  #announceAtMs = 0;

  constructor(shared: Shared) {
    assert(shared.journal.vote === shared.id, 'a leader has voted for itself');
    assert(shared.log.end.term < shared.journal.term, 'a new leader has no entry of its term');
    this.#shared = shared;
    this.leader = shared.id;
    this.reads = new ReadRounds(shared, this.feeds);
    this.#ownLag = new LagMeter(shared);
    this.#termStart = shared.log.last + 1;
    shared.log.push(Entry.create({ index: this.#termStart, term: shared.journal.term }));
    this.onMembersChanged();
  }

  get deadlineMs(): number {
    return this.feeds.size > 0 && this.#announceAtMs > this.#shared.timeMs ? this.#announceAtMs : Infinity;
  }

  /** Whether a quorum has responded within the longest time that a follower waits for its leader (thesis, 6.2). */
  get hasQuorum(): boolean {
    const { members, timeMs, options } = this.#shared;
    const sinceMs = timeMs - 2 * options.electionTimeoutMs;
    return members.isQuorum((id) => id === this.leader || this.#wasHeard(id, sinceMs));
  }

  /**
   * Whether the follower has responded since `sinceMs`. A Go follower is silent during a sync, so it gets as much extra time as
   * this leader's own syncs take.
   */
  #wasHeard(id: bigint, sinceMs: number): boolean {
    const { options } = this.#shared;
    const { heardMs } = this.feeds.get(id)!;
    if (heardMs > sinceMs) return true;
    if (options.isQuorate?.(id) !== false) return false;
    return (
      heardMs >
      sinceMs - Math.min(this.#ownLag.read().highMs, HUNG_WRITE_TIMEOUTS * options.electionTimeoutMs)
    );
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
    const { log, limits, journal, timeMs, options } = this.#shared;
    const changes = batch.filter(isChange).length;
    const reason = changes > 1 ? 'invalid' : this.obstacle(changes > 0 ? 'change' : 'entry');
    if (reason !== undefined) return { kind: 'refused', reason };
    if (this.#backlogBytes >= limits.backlogBytes) return { kind: 'refused', reason: 'overloaded' };
    this.#backlogBytes += payloadBytes(batch);
    this.#isBusy = timeMs - this.#committedAtMs < 2 * (options.commitDelayMs ?? 0);
    const firstIndex = log.last + 1;
    for (const { type, data } of batch) log.push({ type, term: journal.term, index: log.last + 1, data });
    assert(changes === 0 || log.changes.length === 1, 'one membership change is pending at a time');
    return { kind: 'appended', firstIndex, term: journal.term };
  }

  /**
   * Handles a forwarded proposal. The sender is never told of a refusal, so a membership change that is not allowed yet is
   * dropped alone, and the rest of the batch is appended.
   */
  onProposal({ from, entries }: RaftMessage): void {
    const admitted = this.obstacle('change') === undefined ? entries.findIndex(isChange) : -1;
    const { kind } = this.propose(entries.filter((entry, at) => !isChange(entry) || at === admitted));
    if (kind === 'appended') this.feeds.get(from)?.expedite(this.#shared.log.last);
  }

  /** Requires that the sender is another member. */
  onResponse(message: RaftMessage): void {
    const feed = this.feeds.get(message.from);
    assert(feed !== undefined, 'every other member has a feed');
    assert(message.term === this.#shared.journal.term, 'only a response of this term counts');
    if (message.type === Type.MsgHeartbeatResp) {
      feed.heard();
      this.reads.onEcho(feed, message.context);
    } else if (message.reject) feed.onRejection(message);
    else feed.onAcknowledgement(message.index);
  }

  readIndexWith(follower: bigint): number | undefined {
    const { isVoter, members, log } = this.#shared;
    if (!isVoter || log.committed < this.#termStart) return undefined;
    return members.isQuorum((id) => id === this.leader || id === follower) ? log.committed : undefined;
  }

  handOver(target: bigint): Refusal | undefined {
    if (target === this.leader) this.handover = undefined;
    else if (!this.#shared.members.voters.has(target)) return 'invalid';
    else if (target !== this.handover?.target) {
      this.#shared.report('info', 'starting a leadership transfer', { target: hex64(target) });
      const { timeMs, options } = this.#shared;
      // If both disks are slow, the target needs up to two syncs to catch up, and a third before it asks for votes.
      const syncMs = Math.min(this.#ownLag.read().lowMs, this.feeds.get(target)!.lag.read().lowMs);
      this.handover = {
        target,
        untilMs: timeMs + options.electionTimeoutMs + 3 * syncMs,
        isSignalled: false,
      };
    }
    return undefined;
  }

  heartbeat(): void {
    for (const feed of this.feeds.values()) feed.owesHeartbeat = true;
    // Resend MsgTimeoutNow, which may have been lost or may have arrived before the target could campaign.
    if (this.handover !== undefined) this.handover.isSignalled = false;
  }

  plan(): void {
    const { log, journal } = this.#shared;
    assert(log.end.term === journal.term, "a leader's log ends in its term");
    this.#commit();
    this.#ownLag.observe(log.durable);
    if (log.committed >= this.#termStart) this.reads.plan();
    for (const feed of this.feeds.values()) feed.plan(this.reads.context, this.#announceAtMs);
    this.#planHandover();
  }

  #heldBy(id: bigint): number {
    return id === this.leader ? this.#shared.log.durable : this.feeds.get(id)!.acknowledged;
  }

  #commit(): void {
    const { log, journal, members, timeMs, options } = this.#shared;
    const index = members.reachedByQuorum((id) => this.#heldBy(id));
    if (index <= log.committed) return;
    // An entry of an earlier term can still be replaced, however many members hold it (paper, 5.4.2).
    if (index < this.#termStart) return;
    assert(log.termAt(index) === journal.term, 'a leader commits by an entry of its own term');
    for (let at = Math.max(log.committed, this.#termStart) + 1; at <= index; at++)
      this.#backlogBytes -= log.entryAt(at)!.data.length;
    assert(this.#backlogBytes >= 0, 'a committed entry was counted in the backlog');
    assert(index < log.last || this.#backlogBytes === 0, 'a fully committed log has no backlog');
    log.commit(index);
    this.#committedAtMs = timeMs;
    // Under load, let the next entries carry the commit index. A separate message costs each follower a wakeup and a response.
    this.#announceAtMs = timeMs + (this.#isBusy || index < log.last ? (options.commitDelayMs ?? 0) : 0);
  }

  /** Thesis, 3.10. */
  #planHandover(): void {
    const { handover } = this;
    if (handover === undefined) return;
    assert(this.#shared.members.voters.has(handover.target), 'leadership goes only to a voter');
    if (this.#shared.timeMs >= handover.untilMs) this.handover = undefined;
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
      isResponding: this.#shared.isRecent(this.feeds.get(id)?.heardMs ?? Infinity),
      isStreaming: this.feeds.get(id)?.isStreaming ?? true,
      awaitsSnapshot: this.feeds.get(id)?.snapshotIndex !== undefined,
      lag: (this.feeds.get(id)?.lag ?? this.#ownLag).read(),
    }));
  }
}

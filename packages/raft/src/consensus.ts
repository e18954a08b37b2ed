// The public interface of the Raft core.
import { assert } from '@quorate/base';
import {
  type ConfChange,
  type ConfState,
  EntryType,
  type HardState,
  type RaftMessage,
  RaftMessageType as Type,
} from '@quorate/proto';
import type {
  Effects,
  Eligibility,
  LogView,
  MemberStatus,
  MessageProblem,
  Options,
  Proposal,
  ProposalResult,
  Refusal,
  RoleName,
} from './contract.ts';
import { Elections } from './elections.ts';
import { newEntry } from './entries.ts';
import { receive } from './receive.ts';
import { Shared } from './shared.ts';
import { isValidBatch } from './validate.ts';

/** One member's Raft state machine. A turn is `beginTurn`, any number of inputs, and `endTurn`. */
export class Consensus {
  readonly #shared: Shared;
  readonly #elections: Elections;
  #nowMs: number;

  /** @throws FatalError if the stored configuration is a joint one */
  constructor(options: Options) {
    this.#shared = new Shared(options);
    this.#elections = new Elections(this.#shared);
    this.#nowMs = options.nowMs;
  }

  get id(): bigint {
    return this.#shared.id;
  }

  get isLeader(): boolean {
    return this.#elections.leading !== undefined;
  }

  /** The hard state of the last write that was synced. */
  get synced(): Readonly<HardState> {
    return this.#shared.journal.synced;
  }

  get term(): number {
    return this.#shared.journal.term;
  }

  /** 0 if it is unknown. */
  get leader(): bigint {
    return this.#elections.role.leader;
  }

  get role(): RoleName {
    return this.#elections.role.name;
  }

  get log(): LogView {
    return this.#shared.log;
  }

  /** The configuration as of the last applied entry. */
  get confState(): ConfState {
    return this.#shared.members.toConfState();
  }

  get isInstallingSnapshot(): boolean {
    return this.#shared.journal.incoming !== undefined;
  }

  /** Whether this member is a quorum by itself in a pair; see `countAloneWhile`. */
  get isQuorumAlone(): boolean {
    return this.#shared.members.holder() !== undefined;
  }

  /** What `Eligibility.mayElect` says of this member's own log. */
  get mayElectItself(): boolean {
    return this.#elections.eligibility.mayElect(this.log.end);
  }

  /** Every member's replication status on a leader, and nothing on other members. */
  replication(): MemberStatus[] {
    return this.#elections.leading?.status() ?? [];
  }

  /** Tells the core the caller's monotonic time. It may be repeated before further inputs. */
  beginTurn(nowMs: number): void {
    assert(nowMs >= this.#nowMs, 'the clock went back');
    // The caller runs a turn at least once per heartbeat interval. A longer gap means that this process was paused, and must not
    // count as silence from the peers.
    this.#shared.timeMs += Math.min(nowMs - this.#nowMs, this.#shared.options.heartbeatMs);
    this.#nowMs = nowMs;
  }

  /** @throws FatalError if an entry of an unsupported type is committed */
  endTurn(): Effects {
    const { journal, delivery, messages, reads, options, limits, timeMs } = this.#shared;
    this.#elections.settle();
    this.#elections.role.plan();
    const delayMs = this.#elections.deadlineMs - timeMs;
    return {
      write: journal.nextWrite(timeMs),
      messages: messages.splice(0),
      committed: this.isInstallingSnapshot ? [] : delivery.take(journal.synced.commit, limits.applyBytes),
      reads: reads.splice(0),
      wakeAtMs: delayMs < options.heartbeatMs ? this.#nowMs + Math.ceil(delayMs) : Infinity,
    };
  }

  /** The caller calls this once per heartbeat interval, from the timer that it needs anyway. */
  heartbeat(): void {
    this.#elections.leading?.heartbeat();
  }

  /**
   * Never throws.
   * If a forwarded proposal carries a term (see `isQuorate`), the caller must check and clear that term first.
   */
  receive(message: RaftMessage): MessageProblem | undefined {
    return receive(this.#shared, this.#elections, message);
  }

  /** Why a proposal of any size would be refused now. A follower cannot tell whether its leader would refuse it. */
  obstacle(kind: 'entry' | 'change'): Refusal | undefined {
    return this.leader === 0n ? 'no-leader' : this.#elections.leading?.obstacle(kind);
  }

  /** Appends or forwards the whole batch, or none of it. A batch has at most one membership change. */
  propose(batch: readonly Proposal[]): ProposalResult {
    const { leader, term } = this;
    if (!isValidBatch(batch)) return { kind: 'refused', reason: 'invalid' };
    if (leader === 0n) return { kind: 'refused', reason: 'no-leader' };
    if (this.#elections.leading !== undefined) return this.#elections.leading.propose(batch);
    const isTermBound = this.#shared.options.isQuorate?.(leader) === true;
    this.#shared.send(leader, Type.MsgProp, {
      term: isTermBound ? term : 0,
      entries: batch.map(({ type, data }) => newEntry(type, data)),
    });
    return { kind: 'forwarded', term, isTermBound };
  }

  /**
   * Requests a read index. An accepted request can still be lost, so the caller retries.
   * @param context unique across members and restarts
   */
  read(context: Uint8Array): Refusal | undefined {
    const { leading } = this.#elections;
    if (leading !== undefined) return leading.reads.add({ from: this.#shared.id, context });
    return this.#forward(Type.MsgReadIndex, { term: 0, entries: [newEntry(EntryType.EntryNormal, context)] });
  }

  /**
   * The read index for a request that `follower` forwarded while it was in `term`. Undefined unless this member leads in that term,
   * and the two are a quorum.
   */
  readIndexWith(follower: bigint, term: number): number | undefined {
    return term === this.term ? this.#elections.leading?.readIndexWith(follower) : undefined;
  }

  /** Asks the leader to transfer its leadership. Naming the leader cancels a transfer. */
  handOver(target: bigint): Refusal | undefined {
    const { leading } = this.#elections;
    if (target === 0n) return 'invalid';
    return leading !== undefined
      ? leading.handOver(target)
      : this.#forward(Type.MsgTransferLeader, { from: target });
  }

  #forward(type: Type, fields: Partial<RaftMessage>): Refusal | undefined {
    if (this.leader === 0n) return 'no-leader';
    this.#shared.send(this.leader, type, fields);
    return undefined;
  }

  /** Campaigns without waiting for the timeout. @returns whether the member is campaigning now */
  campaign(): boolean {
    return this.#elections.standEarly();
  }

  /** The leader's process has exited, so this follower may vote at once. */
  leaderExited(): void {
    this.#elections.leaderExited();
  }

  /** A leader or candidate becomes a follower. It stays eligible. */
  stepDown(reason: string): void {
    if (this.role !== 'follower') this.#elections.withdraw(reason);
  }

  /** The change stays in effect until the next one. A member starts fully eligible. */
  setEligibility(change: Partial<Eligibility>): void {
    Object.assign(this.#elections.eligibility, change);
    if (change.mayLead === false) this.stepDown('not eligible to lead');
  }

  /**
   * While `holdsRecord` is true and this member is one of two voters, it is a quorum by itself. The caller guarantees that the
   * other voter is not, and that this log has every entry which the other has committed.
   */
  countAloneWhile(holdsRecord: () => boolean): void {
    const { id, members } = this.#shared;
    members.holder = () =>
      holdsRecord() && members.voters.size === 2 && members.voters.has(id) ? id : undefined;
  }

  /** The last write has finished. */
  written(): void {
    this.#elections.allowForSync();
    this.#shared.journal.finishWrite();
  }

  /** The entries up to `index` are applied. Each membership change among them was reported with `appliedChange`. */
  applied(index: number): void {
    this.#shared.delivery.finish(index);
  }

  /**
   * The entries up to the membership change at `index` are applied.
   * @param change has node ID 0 if the state machine refused it
   * @returns the configuration after it
   */
  appliedChange(index: number, change: ConfChange): ConfState {
    const { log, members } = this.#shared;
    assert(log.changes[0] === index, 'membership changes must be reported once and in order');
    log.changes.shift();
    this.applied(index);
    members.apply(change);
    this.#elections.leading?.onMembersChanged();
    return members.toConfState();
  }

  /** Frees the applied entries up to `index`. A follower that needs them gets a snapshot. */
  discardThrough(index: number): void {
    assert(index <= this.#shared.delivery.applied, 'only applied entries can be discarded');
    this.#shared.log.discardThrough(index);
  }

  /** Reports that a message to this peer was lost. The peer gets only heartbeats until it responds. */
  unreachable(id: bigint): void {
    this.#elections.leading?.feeds.get(id)?.interrupt();
  }

  /** The peer is connected again, and gets a heartbeat in this turn. */
  reachable(id: bigint): void {
    const feed = this.#elections.leading?.feeds.get(id);
    if (feed !== undefined) feed.owesHeartbeat = true;
  }

  /** Must follow every `MsgSnap`, including one that the transport dropped. */
  snapshotEnded(id: bigint, outcome: 'delivered' | 'failed'): void {
    this.#elections.leading?.feeds.get(id)?.onSnapshotEnd(outcome);
  }
}

// The product's Raft node, with every step passed to the checkers. It changes nothing that the member can observe.
import {
  type AnyConfChange,
  asConfChangeV2,
  type Config,
  type ConfState,
  type Message,
  MessageType,
  type Peer,
  RawNode,
  type Ready,
} from '@quorate/raft';
import type { Report } from '../../violation.ts';
import { FOUNDING_TERM, type LogTree } from './log-tree.ts';
import { checkAppliedChange, checkPendingChanges } from './membership.ts';
import type { PersistenceChecker } from './persistence.ts';
import { ReadChecker } from './reads.ts';
import { type HasStored, ReplicationChecker } from './replication.ts';
import { type Raft, type Step, stateOf } from './step.ts';
import { TermChecker } from './terms.ts';

export interface CheckedNodeOptions {
  readonly tree: LogTree;
  readonly persistence: PersistenceChecker;
  readonly hasStored: HasStored;
  readonly report: Report;
  /** False once the machine has lost power: the rest of the event never happened. */
  readonly isAlive: () => boolean;
  readonly onStep: (raft: Raft, step: Step) => void;
}

export class CheckedNode extends RawNode {
  readonly reads: ReadChecker;
  /** Told of each Ready that the member takes. */
  onReady: ((ready: Ready) => void) | undefined;
  readonly #options: CheckedNodeOptions;
  readonly #terms: TermChecker;
  readonly #replication: ReplicationChecker;
  /** Messages of the step in progress; undefined between steps. */
  #sent: Message[] | undefined;

  constructor(config: Config, options: CheckedNodeOptions) {
    super(config);
    const { raft } = this;
    const { tree, hasStored, persistence, report } = options;
    this.#options = options;
    this.#terms = new TermChecker(raft, tree, report);
    this.#replication = new ReplicationChecker(raft, tree, hasStored, report);
    this.reads = new ReadChecker(raft, tree, report);
    const step = raft.step.bind(raft);
    const send = raft.send.bind(raft);
    raft.step = (message) => {
      if (message.from === raft.id && message.to === raft.id) persistence.promising(message);
      // A transfer restarts the leader's election timer.
      if (message.type === MessageType.MsgTransferLeader) this.#terms.restartQuorumCheck();
      return this.#check(message, () => step(message));
    };
    raft.send = (message) =>
      this.#check(undefined, () => {
        send(message);
        this.#sent?.push(message);
      });
  }

  override bootstrap(peers: readonly Peer[]): void {
    super.bootstrap(peers);
    const { tree } = this.#options;
    if (tree.committed.index === 0) tree.committed = { index: peers.length, term: FOUNDING_TERM };
  }

  override tick(): void {
    this.#check(undefined, () => super.tick());
    this.#terms.ticked();
  }

  override readIndex(context: Uint8Array): void {
    this.reads.requested(context);
    super.readIndex(context);
  }

  override applyConfChange(change: AnyConfChange): ConfState {
    const { tracker } = this.raft;
    const before = tracker.membership;
    const state = this.#check(undefined, () => super.applyConfChange(change));
    checkAppliedChange(before, asConfChangeV2(change), tracker.membership, this.#options.report);
    this.#terms.restartQuorumCheck();
    return state;
  }

  override ready(): Ready {
    const ready = super.ready();
    if (!this.#options.isAlive()) return ready;
    this.#options.persistence.writing(ready, stateOf(this.raft));
    this.#replication.applying(ready.committedEntries);
    this.onReady?.(ready);
    return ready;
  }

  override takeStableCommitted(): ReturnType<RawNode['takeStableCommitted']> {
    const stable = super.takeStableCommitted();
    if (stable === undefined || !this.#options.isAlive()) return stable;
    this.#replication.applying(stable.entries);
    for (const entry of stable.entries) {
      if (!this.#options.hasStored(this.id, entry))
        this.#options.report('commit', `applies entry ${entry.index} before it has stored it`);
    }
    return stable;
  }

  /** Runs one step and checks it. A step that Raft takes within another is part of that one. */
  #check<T>(message: Message | undefined, run: () => T): T {
    if (this.#sent !== undefined || !this.#options.isAlive()) return run();
    const { raft } = this;
    const before = stateOf(raft);
    const readCount = raft.readStates.length;
    const sent: Message[] = [];
    this.#sent = sent;
    const result = run();
    this.#sent = undefined;
    const step = { message, before, after: stateOf(raft), sent, reads: raft.readStates.slice(readCount) };
    this.#terms.stepped(step);
    this.#replication.stepped(step);
    this.reads.stepped(step);
    checkPendingChanges(raft, step, this.#options.report);
    this.#options.onStep(raft, step);
    return result;
  }
}

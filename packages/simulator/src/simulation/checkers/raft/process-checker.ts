// Passes what one process is seen to do to each of the Raft checkers.
import { coverageMark } from '@quorate/base';
import { type ConfState, EntryType, type Message, MessageType } from '@quorate/raft';
import type { SimOperationKind } from '../../../sim-disk.ts';
import { MOMENT_OF_RECEIVED, MOMENT_OF_SENT, type Moment } from '../../moments.ts';
import { LEADERS_MESSAGES } from '../elections.ts';
import type { Position } from './log-tree.ts';
import type { MemberView } from './member-view.ts';
import { checkCandidate, checkProposedChange, checkVoters } from './membership.ts';
import { checkApplied, checkInstall, checkPromise, checkWrite } from './persistence.ts';
import { ReadChecker } from './reads.ts';
import { ReplicationChecker } from './replication.ts';
import { StabilityChecker } from './stability.ts';
import { TermChecker } from './terms.ts';
import type { OnEntry } from './wal-tail.ts';

export interface ProcessHooks {
  /** The metadata of a snapshot that the member would send now. */
  appliedState(): Position & { readonly confState: Pick<ConfState, 'voters'> };
  onMoment(moment: Moment): void;
}

export class ProcessChecker {
  readonly view: MemberView;
  readonly reads: ReadChecker;
  readonly stability: StabilityChecker;
  readonly #terms: TermChecker;
  readonly #replication: ReplicationChecker;
  readonly #hooks: ProcessHooks;
  /** Set while the member holds a witness's record. It tells whether that record is current. */
  #isCurrent: (() => boolean) | undefined;

  constructor(view: MemberView, hooks: ProcessHooks) {
    this.view = view;
    this.reads = new ReadChecker(view);
    this.stability = new StabilityChecker(view);
    this.#terms = new TermChecker(view);
    this.#replication = new ReplicationChecker(view);
    this.#hooks = hooks;
  }

  /** The member has taken the witness's record, or with undefined, sends the write that frees it. */
  holdWhile(isCurrent: (() => boolean) | undefined): void {
    this.#isCurrent = isCurrent;
    this.#reviewQuorum();
  }

  /** The next process has found this commit index in the WAL. A write during which the power failed was not seen until now. */
  leftCommit(commit: number): void {
    this.#replication.committedAlone(commit);
  }

  #reviewQuorum(hasNewVoters = false): void {
    const { view } = this;
    if (view.isAlone) this.#replication.announcing(view.host.member?.committedIndex() ?? 0);
    const isAlone = view.voters.length === 2 && this.#isCurrent?.() === true;
    if (isAlone === view.isAlone && !hasNewVoters) return;
    view.isAlone = isAlone;
    view.quorums.push(isAlone ? [view.id] : view.voters);
    this.#replication.countReplicas();
    this.stability.excuse();
  }

  /** `deliver` hands the message to the member. */
  receive(message: Message, deliver: () => void): void {
    const { tree, leaderTerms, host } = this.view;
    const { type, term, index, entries } = message;
    const { committed } = tree;
    if (type === MessageType.MsgApp || type === MessageType.MsgSnap) leaderTerms.add(term);
    this.#terms.received(message);
    this.#replication.received(message);
    this.reads.received(message);
    this.stability.received(message);
    deliver();
    this.#replication.announcing(host.member?.committedIndex() ?? 0);
    if (tree.committed !== committed) this.#note('committed');
    else if (type === MessageType.MsgAppResp && index > committed.index) this.#note('halfReplicated');
    else if (type === MessageType.MsgApp && entries.length > 0) this.#note('appended');
    else this.#note(MOMENT_OF_RECEIVED.get(type));
  }

  sending(message: Message): void {
    const { type, term } = message;
    if (this.view.isAlone) this.#reviewQuorum();
    if (term > this.view.ledTerm && LEADERS_MESSAGES.has(type)) this.#elected(term);
    checkPromise(this.view, message);
    this.#terms.sending(message);
    this.#replication.sending(message);
    this.reads.sending(message);
    this.stability.sending(message);
    this.#note(MOMENT_OF_SENT.get(type));
  }

  diskChanged(kind: SimOperationKind): void {
    const { view } = this;
    const { wal } = view;
    const { written: before, snapshot } = wal;
    if (kind === 'write') wal.readNewRecords(this.#onEntry);
    else if (kind === 'rename') wal.readNewSegments(this.#onEntry);
    else if (kind === 'dataSync') {
      wal.noteSync();
      this.#terms.synced();
      this.#replication.countReplicas();
    }
    if (wal.written === before) return;
    if (this.#isCurrent !== undefined) this.#reviewQuorum();
    // A process that starts from a snapshot has applied nothing yet.
    if (view.configurations.length === 0) this.applied();
    checkWrite(view, before);
    if (wal.snapshot !== snapshot && wal.snapshot.index > this.#hooks.appliedState().index)
      checkInstall(view, before);
    this.#replication.announcing(wal.written.commit);
    if (wal.written.vote !== view.id || wal.written.term === before.term) return;
    checkCandidate(view, before);
    this.#note('campaigned');
  }

  applied(): void {
    const { view } = this;
    const { tree } = view;
    const { index, term, confState } = this.#hooks.appliedState();
    view.applied = { index, term };
    if (confState.voters !== view.voters) {
      if (view.voters.length === 2 && confState.voters.length === 1)
        coverageMark('one of two voters is removed');
      view.configurations.push(confState.voters);
      this.#reviewQuorum(true);
    } else if (view.isAlone) this.#reviewQuorum();
    checkApplied(view);
    this.#replication.announcing(index);
    if (view.changes.some((change) => change <= index)) {
      view.changes = view.changes.filter((change) => change > index);
      if (term === view.ledTerm && index > tree.foundingIndex) checkVoters(view);
    }
  }

  /** `etcdutl` and `--force-new-cluster` trust entries only up to the commit index in the WAL, so an idle member writes it. */
  expectCommitWritten(index: number): void {
    if (this.view.wal.written.commit < index)
      this.view.reportOfWal('persistence', `never writes its commit index ${index}`);
  }

  readonly #onEntry: OnEntry = (entry, log) => {
    const { view } = this;
    if (!view.tree.hasLeader(entry.term)) this.#elected(entry.term);
    this.#replication.writing(entry, log);
    checkProposedChange(view, entry);
    view.noteEntry(entry);
    if (entry.index <= log.index) this.#note('truncated');
    if (entry.type !== EntryType.EntryNormal) this.#note('changeAppended');
  };

  #elected(term: number): void {
    this.view.ledTerm = term;
    this.#terms.elected(term);
    this.#replication.elected();
    this.reads.elected(term);
    this.stability.excuse();
    this.#note('elected');
  }

  #note(moment: Moment | undefined): void {
    if (moment !== undefined) this.#hooks.onMoment(moment);
  }
}

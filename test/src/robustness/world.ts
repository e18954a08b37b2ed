// What everything in a run shares: the seed, the clock, the records of what happened, and the judges.

import { equalBytes, latin1Key } from '@quorate/base';
import { KeyValue } from '@quorate/proto';
import {
  AnswerJudge,
  History,
  LeaseChecker,
  type Operation,
  type Report,
  RevisionLog,
  type Violation,
} from '@quorate/simulator';
import { COMPACTION_RETENTION_MS, type Deployment } from '../features/deployment.ts';

/** Each of the timers with which a member samples its revision may fire slightly early. */
const SAMPLING_ERROR_MS = 100;

export class World {
  readonly deployment: Deployment;
  readonly seed: number;
  readonly history = new History();
  readonly log: RevisionLog;
  readonly leases: LeaseChecker;
  readonly answers: AnswerJudge;
  /** The highest revision that a client has asked to compact. */
  compactionAsked = 0;
  readonly counts = new Map<string, number>();
  readonly timeline: string[] = [];
  hasGoMembers = false;
  violation: Violation | undefined;
  /** Called for the first violation. */
  onViolation: () => void = () => {};
  /** Checks that can run only when the revision log is complete. */
  readonly #later: (() => void)[] = [];
  readonly #startedMs = performance.now();
  readonly #onTrace: ((line: string) => void) | undefined;
  #floor = 0;
  #numbers = 0;

  constructor(seed: number, deployment: Deployment, onTrace?: (line: string) => void) {
    this.deployment = deployment;
    this.seed = seed;
    this.#onTrace = onTrace;
    const nowMs = (): number => this.nowMs();
    this.log = new RevisionLog(this.report, nowMs);
    // The clocks of one machine do not drift apart. The log records when a deletion was seen, which is never too early.
    this.leases = new LeaseChecker(
      this.log,
      (checker, message) => this.#leaseEnded(checker, message),
      'lease/',
      0,
    );
    this.answers = new AnswerJudge(this.log, this.report);
  }

  /** Time of the run. */
  nowMs(): number {
    return performance.now() - this.#startedMs;
  }

  readonly report: Report = (checker, message) => {
    if (this.violation !== undefined) return;
    this.violation = { checker, message, atMs: this.nowMs() };
    this.trace('checker', `${checker}: ${message.split('\n')[0]}`);
    this.onViolation();
  };

  /** A deposed leader of Go etcd 3.4 still revokes leases that other members have renewed (etcd-io/etcd#15247). */
  #leaseEnded(checker: string, message: string): void {
    if (this.hasGoMembers) this.count('lease ended early beside Go etcd');
    else this.report(checker, message);
  }

  count(name: string, by = 1): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + by);
  }

  trace(who: string, text: string): void {
    const line = `${(this.nowMs() / 1000).toFixed(3).padStart(9)} ${who.padEnd(9)} ${text}`;
    this.timeline.push(line);
    this.#onTrace?.(line);
  }

  /** Newest revision that anybody knows to have been applied. */
  get floor(): number {
    return Math.max(this.#floor, this.log.last);
  }

  /** The highest revision that may have been compacted. Automatic compaction must spare every write that began within its retention. */
  highestCompaction(): number {
    if (!this.deployment.features.compaction) return this.compactionAsked;
    const sinceMs = this.nowMs() - COMPACTION_RETENTION_MS + SAMPLING_ERROR_MS;
    const retained = this.history.operations
      .filter(({ kind, outcome, invokedMs }) => kind === 'probe' && outcome === 'ok' && invokedMs > sinceMs)
      .map(({ revision }) => revision - 1);
    return Math.max(this.compactionAsked, Math.min(this.log.last, ...retained));
  }

  later(judge: () => void): void {
    this.#later.push(judge);
  }

  /** A stream has delivered this record, which must be one that was written. */
  saw(who: string, kv: KeyValue): void {
    const [key, revision, bytes] = [latin1Key(kv.key), kv.modRevision, KeyValue.encode(kv)];
    this.later(() => {
      const written = this.log.stateAt(key, revision);
      if (written === undefined || !equalBytes(written.bytes, bytes))
        this.report('stream', `${who} got a record of ${key} at revision ${revision} that was not written`);
    });
  }

  judgeLater(): void {
    for (const judge of this.#later) {
      if (this.violation !== undefined) return;
      judge();
    }
  }

  nextNumber(): number {
    return this.#numbers++;
  }

  begin(number: number, kind: Operation['kind'], text: string, node: string): Operation {
    const operation: Operation = {
      number,
      kind,
      text,
      node,
      invokedMs: this.nowMs(),
      invoked: this.history.nextOrder(),
      completed: Number.POSITIVE_INFINITY,
      completedMs: Number.POSITIVE_INFINITY,
      outcome: 'pending',
      answer: '',
      floor: this.floor,
      revision: 0,
      values: [],
      registers: [],
    };
    this.history.operations.push(operation);
    return operation;
  }

  settle(operation: Operation, outcome: 'ok' | 'refused' | 'unknown', answer: string): void {
    operation.outcome = outcome;
    operation.answer = answer;
    operation.completed = this.history.nextOrder();
    operation.completedMs = this.nowMs();
    if (outcome === 'ok') this.#floor = Math.max(this.#floor, operation.revision);
    this.count(`answer ${outcome}`);
    if (outcome !== 'ok') this.count(`${outcome}: ${answer.replace(/[0-9.]+:[0-9]+/g, '…').slice(0, 60)}`);
    const took = (operation.completedMs - operation.invokedMs).toFixed(0);
    const line = `#${operation.number} ${operation.text} on ${operation.node}: ${outcome} ${answer} (${took} ms)`;
    // There are thousands of these lines, so they appear only in the timeline of a failure.
    this.timeline.push(`${(this.nowMs() / 1000).toFixed(3).padStart(9)} client    ${line}`);
  }
}

// One unbroken Raft log, as the simulator knows it without asking the product: what was acknowledged in it, and who has voted.
import { type Message, MessageType } from '@quorate/raft';
import { ElectionChecker } from '../checkers/elections.ts';
import { StateChecker } from '../checkers/states.ts';
import type { Report } from '../violation.ts';

const PROMISES: ReadonlySet<number> = new Set([
  MessageType.MsgVoteResp,
  MessageType.MsgAppResp,
  MessageType.MsgApp,
]);

export class Lineage {
  readonly parent: Lineage | undefined;
  /** The keys that every member must end up with. */
  readonly acknowledged: string[];
  /** The members whose votes or acknowledgements others may have counted. */
  readonly promised = new Set<bigint>();
  readonly states: StateChecker;
  readonly #elections: ElectionChecker;
  /** The lineage that began with the last founding or recovery. Lineages that share it belong to the same history. */
  #history: Lineage = this;

  constructor(report: Report, parent?: Lineage, inherited: readonly string[] = []) {
    this.parent = parent;
    this.acknowledged = [...inherited];
    this.states = new StateChecker(report);
    this.#elections = new ElectionChecker(report);
  }

  /** The log that continues this one after disks have lost entries. Nobody recovered it, so it belongs to the same history. */
  rewound(report: Report, inherited: readonly string[]): Lineage {
    const lineage = new Lineage(report, this, inherited);
    lineage.#history = this.#history;
    return lineage;
  }

  /**
   * Whether this log belongs to the history of `other`, or was recovered from it. A recovery succeeds a whole history, including
   * what was written after its backup.
   */
  continues(other: Lineage): boolean {
    return other.#history === this.#history || this.parent?.continues(other) === true;
  }

  sending(message: Message): void {
    this.#elections.sending(message);
    if (PROMISES.has(message.type) && !message.reject) this.promised.add(message.from);
  }
}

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

  constructor(report: Report, parent?: Lineage, inherited: readonly string[] = []) {
    this.parent = parent;
    this.acknowledged = [...inherited];
    this.states = new StateChecker(report);
    this.#elections = new ElectionChecker(report);
  }

  continues(other: Lineage): boolean {
    return other === this || this.parent?.continues(other) === true;
  }

  sending(message: Message): void {
    this.#elections.sending(message);
    if (PROMISES.has(message.type) && !message.reject) this.promised.add(message.from);
  }
}

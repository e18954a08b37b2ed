// Connects the Raft checkers of all members, and keeps what must outlive their processes.
import type { Config, Message } from '@quorate/raft';
import type { Report } from '../../violation.ts';
import { CheckedNode, type CheckedNodeOptions } from './checked-node.ts';
import { LogTree, type Position } from './log-tree.ts';
import { PersistenceChecker } from './persistence.ts';
import { stateOf } from './step.ts';

/** What the checkers need of a machine. */
export interface RaftHost {
  readonly name: string;
  /** Replaced when the machine is wiped. */
  readonly disk: { readonly crashed: boolean };
  readonly isRotten: boolean;
}

interface MemberRecord {
  readonly persistence: PersistenceChecker;
  /** Whether the simulator has damaged or wiped what the member stored. */
  readonly hasLostData: () => boolean;
}

export class RaftChecker {
  readonly #report: Report;
  readonly #tree = new LogTree();
  readonly #members = new Map<bigint, MemberRecord>();
  readonly #running = new Map<RaftHost, PersistenceChecker>();

  constructor(report: Report) {
    this.#report = report;
  }

  /** The Raft node of a process that is starting. */
  createNode(host: RaftHost, config: Config, onStep: CheckedNodeOptions['onStep']): CheckedNode {
    const { disk } = host;
    const isAlive = (): boolean => !disk.crashed;
    const report: Report = (checker, message) => {
      if (isAlive()) this.#report(checker, `${host.name} ${message}`);
    };
    const record = this.#members.get(config.id) ?? {
      persistence: new PersistenceChecker(this.#tree, report),
      hasLostData: () => host.isRotten || host.disk !== disk,
    };
    const { persistence } = record;
    const hasStored = (id: bigint, entry: Position): boolean => {
      const member = this.#members.get(id);
      return member !== undefined && (member.persistence.hasStored(entry) || member.hasLostData());
    };
    const node = new CheckedNode(config, {
      tree: this.#tree,
      persistence,
      hasStored,
      report,
      isAlive,
      onStep,
    });
    if (!record.hasLostData()) persistence.expectRecovered(stateOf(node.raft));
    persistence.started(stateOf(node.raft));
    this.#members.set(config.id, record);
    this.#running.set(host, persistence);
    return node;
  }

  /** The process is gone. Until the next one has a Raft node, syncs belong to its recovery. */
  stopped(host: RaftHost): void {
    this.#running.delete(host);
  }

  synced(host: RaftHost): void {
    this.#running.get(host)?.synced();
  }

  sending(host: RaftHost, message: Message): void {
    this.#running.get(host)?.promising(message);
  }
}

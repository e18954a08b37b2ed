// Connects the Raft checkers of all members, and keeps what must outlive their processes.
import type { SimDisk } from '../../../sim-disk.ts';
import type { Report } from '../../violation.ts';
import { LogTree } from './log-tree.ts';
import { MemberView, type RaftHost } from './member-view.ts';
import { checkRecovery } from './persistence.ts';
import { ProcessChecker, type ProcessHooks } from './process-checker.ts';

export class RaftChecker {
  readonly #report: Report;
  readonly tree: LogTree;
  readonly #lastProcesses = new Map<SimDisk, ProcessChecker>();
  readonly #running = new Map<RaftHost, ProcessChecker>();

  constructor(founders: number, report: Report) {
    this.tree = new LogTree(founders);
    this.#report = report;
  }

  /** A process has recovered its WAL, and is about to contact its peers. */
  started(host: RaftHost, hooks: ProcessHooks): ProcessChecker {
    const view = new MemberView(host, this.tree, this.#report);
    const previous = this.#lastProcesses.get(host.disk);
    if (previous !== undefined) checkRecovery(previous.view, view);
    previous?.leftCommit(view.wal.written.commit);
    const checker = new ProcessChecker(view, hooks);
    host.disk.onChange = (kind) => checker.diskChanged(kind);
    this.#lastProcesses.set(host.disk, checker);
    this.#running.set(host, checker);
    return checker;
  }

  stopped(host: RaftHost): void {
    host.disk.onChange = undefined;
    this.#running.delete(host);
  }

  of(host: RaftHost): ProcessChecker | undefined {
    return this.#running.get(host);
  }
}

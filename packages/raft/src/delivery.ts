// Hands committed entries to the state machine, once and in order.
import { assert, FatalError } from '@quorate/base';
import { type Entry, EntryType } from '@quorate/proto';
import type { Log } from './log.ts';

export class Delivery {
  /** The last applied index. applied <= delivered <= the log's committed and durable indexes. */
  applied: number;
  #delivered: number;
  readonly #log: Log;

  constructor(log: Log) {
    this.#log = log;
    this.applied = log.first - 1;
    this.#delivered = this.applied;
  }

  /**
   * @param syncedCommit the durable commit index. A membership change is delivered only once this covers it, so that a restart
   * cannot undo the change.
   */
  take(syncedCommit: number, maxBytes: number): Entry[] {
    const log = this.#log;
    const batch: Entry[] = [];
    for (const entry of log.read(this.#delivered, Math.min(log.committed, log.durable), maxBytes)) {
      if (entry.type === EntryType.EntryConfChange) {
        if (entry.index > syncedCommit) break;
      } else if (entry.type !== EntryType.EntryNormal) {
        throw new FatalError(
          `committed entry ${entry.index} has type ${entry.type}; only normal entries and single membership changes are supported`,
        );
      }
      this.#delivered++;
      batch.push(entry);
    }
    return batch;
  }

  finish(index: number): void {
    assert(index <= this.#delivered, 'an entry was applied before it was delivered');
    assert(index < (this.#log.changes[0] ?? Infinity), 'a membership change was applied but not reported');
    this.applied = Math.max(this.applied, index);
  }
}

// The entries since the last compaction, and how far they are written and committed.
import { assert } from '@quorate/base';
import { type Entry, EntryType } from '@quorate/proto';
import type { LogView, Position, Stored } from './contract.ts';
import { committedByChanges } from './entries.ts';
import { entryBytes } from './limits.ts';

export class Log implements LogView {
  /** The last index that has been handed to the caller for writing. durable <= handed <= last. */
  handed: number;
  durable: number;
  /** The commit index, at most `last`. It can exceed `durable`, because the quorum need not include this member. */
  committed: number;
  /** The indexes of the membership changes that are not applied yet, in order. */
  changes: number[] = [];
  /** The position before the first entry. */
  #base: Position;
  readonly #entries: Entry[] = [];

  constructor({ snapshot, entries, hardState }: Stored) {
    this.#base = { index: snapshot.index, term: snapshot.term };
    for (const entry of entries) this.push(entry);
    this.handed = this.last;
    this.durable = this.last;
    this.committed = snapshot.index;
    this.commit(hardState.commit);
    this.commit(committedByChanges(entries));
  }

  get first(): number {
    return this.#base.index + 1;
  }

  get last(): number {
    return this.#base.index + this.#entries.length;
  }

  get end(): Position {
    return this.#entries.at(-1) ?? this.#base;
  }

  /** Whether a membership change after `index` is committed and not yet applied. */
  hasCommittedChange(index = 0): boolean {
    return this.changes.some((change) => change > index && change <= this.committed);
  }

  entryAt(index: number): Entry | undefined {
    return index < this.first ? undefined : this.#entries[index - this.first];
  }

  termAt(index: number): number | undefined {
    return index === this.#base.index ? this.#base.term : this.entryAt(index)?.term;
  }

  read(after: number, through: number, maxBytes = Infinity): Entry[] {
    assert(after >= this.#base.index && through <= this.last, 'the range is outside the log');
    const batch: Entry[] = [];
    let bytes = 0;
    for (let index = after + 1; index <= through; index++) {
      const entry = this.entryAt(index)!;
      bytes += entryBytes(entry);
      if (bytes > maxBytes && batch.length > 0) break;
      batch.push(entry);
    }
    return batch;
  }

  /** The last index up to `index` whose term is at most `term`, or is no longer known. Terms never decrease along a log. */
  lastAtMost(index: number, term: number): number {
    let low = 0;
    let high = Math.min(index, this.last);
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((this.termAt(middle) ?? 0) <= term) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  push(entry: Entry): void {
    assert(entry.index === this.last + 1, 'the log has a gap');
    this.#entries.push(entry);
    if (entry.type !== EntryType.EntryNormal) this.changes.push(entry.index);
  }

  /** Adds a leader's entries. Only a conflict removes entries, since the append may be an old one (paper, 5.3). */
  merge(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (this.termAt(entry.index) === entry.term) continue;
      if (entry.index <= this.last) this.#keepThrough(entry.index - 1);
      this.push(entry);
    }
  }

  #keepThrough(index: number): void {
    assert(index >= this.committed, 'a committed entry would be replaced');
    this.#entries.length = index - this.#base.index;
    this.changes = this.changes.filter((change) => change <= index);
    // The write in progress holds replaced entries after this index, so it must not mark them as durable.
    this.handed = Math.min(this.handed, index);
    this.durable = Math.min(this.durable, index);
  }

  commit(index: number): void {
    assert(index <= this.last, 'the commit index is beyond the log');
    this.committed = Math.max(this.committed, index);
  }

  discardThrough(index: number): void {
    if (index < this.first) return;
    const term = this.termAt(index)!;
    this.#entries.splice(0, index - this.#base.index);
    this.#base = { index, term };
  }
}

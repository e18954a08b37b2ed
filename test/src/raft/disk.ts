// What a node has made durable. It rejects a write that would break an earlier promise.
import { assert } from '@quorate/base';
import { type Entry, HardState, SnapshotMetadata } from '@quorate/proto';
import type { Stored, Write } from './node.ts';

export class Disk {
  hardState = HardState.create();
  snapshot = SnapshotMetadata.create();
  #entries: Entry[] = [];

  get lastIndex(): number {
    return this.snapshot.index + this.#entries.length;
  }

  /** Whether the log has this entry, or the snapshot covers its index. */
  holds(index: number, term: number): boolean {
    return index <= this.snapshot.index || this.#entries[index - this.snapshot.index - 1]?.term === term;
  }

  read(): Stored {
    const commit = Math.max(this.hardState.commit, this.snapshot.index);
    return { hardState: { ...this.hardState, commit }, snapshot: this.snapshot, entries: [...this.#entries] };
  }

  write({ hardState = this.hardState, snapshot, entries }: Write): void {
    const { term, vote, commit } = this.hardState;
    assert(hardState.term >= term, 'the stored term went back');
    assert(hardState.commit >= commit, 'the stored commit index went back');
    assert(
      hardState.term > term || vote === 0n || hardState.vote === vote,
      'the stored vote changed within a term',
    );
    if (snapshot !== undefined) {
      assert(snapshot.index >= commit, 'a snapshot replaced newer committed entries');
      this.snapshot = snapshot;
      this.#entries = [];
    }
    for (const entry of entries) {
      assert(entry.index > Math.max(commit, this.snapshot.index), 'a committed entry was overwritten');
      assert(entry.index <= this.lastIndex + 1, 'the stored log has a gap');
      this.#entries.length = entry.index - this.snapshot.index - 1;
      this.#entries.push({ ...entry });
    }
    assert(hardState.commit <= this.lastIndex, 'the stored commit index is beyond the log');
    this.hardState = { ...hardState };
  }

  compact(snapshot: SnapshotMetadata): void {
    this.#entries.splice(0, snapshot.index - this.snapshot.index);
    this.snapshot = snapshot;
  }
}

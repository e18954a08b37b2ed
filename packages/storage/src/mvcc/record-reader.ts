// Reads the encoded record of a slot or revision, from the cache or else from the backend. Returned records stay valid
// indefinitely, unless the caller passes the allocator `memory`. They may then be placed in its buffers, and are valid only until
// those are reused.

import { type Allocator, copyBytes } from '@quorate/base';
import type { Backend } from '../backend/index.ts';
import type { PendingRevisions } from '../backend/pending-revisions.ts';
import type { KeyIndex } from './key-index.ts';
import type { RecordArena } from './record-arena.ts';
import { MvccError, MvccErrorKind } from './types.ts';

export class RecordReader {
  /** Records of the open `SlicedWriteTxn`, which the backend does not have yet. */
  staged: PendingRevisions | undefined;
  /** A request may outlive its store. What it then needs from the backend throws MvccError closed. */
  isClosed = false;
  private readonly backend: Backend;
  private readonly index: KeyIndex;
  private readonly arena: RecordArena;

  constructor(backend: Backend, index: KeyIndex, arena: RecordArena) {
    this.backend = backend;
    this.index = index;
    this.arena = arena;
  }

  /** The newest record of a live key. */
  current(slot: number, keep: boolean): Uint8Array {
    const held = this.arena.read(slot);
    if (held !== undefined) return held;
    const { slots } = this.index;
    const record = this.stored(slots.modMain(slot), slots.subMark(slot) >> 1);
    if (keep) this.arena.add(slot, record);
    return record;
  }

  /** The newest records of the first `count` live keys in `slots`. They are not kept in memory. */
  currentAll(slots: ArrayLike<number>, count: number, memory?: Allocator): Uint8Array[] {
    const table = this.index.slots;
    const held: (Uint8Array | undefined)[] = [];
    const missing: number[] = [];
    for (let at = 0; at < count; at++) {
      const slot = slots[at] as number;
      const record = this.arena.read(slot, memory);
      held.push(record);
      if (record === undefined) missing.push(table.modMain(slot), table.subMark(slot) >> 1);
    }
    if (missing.length === 0) return held as Uint8Array[];
    const stored = this.storedAll(missing, memory);
    let next = 0;
    return held.map((record) => record ?? (stored[next++] as Uint8Array));
  }

  /** Like `stored` for each pair (main, sub) of `revisions`. */
  storedAll(revisions: readonly number[], memory?: Allocator): Uint8Array[] {
    if (this.isClosed) throw new MvccError(MvccErrorKind.closed);
    const records = this.backend.getPuts(revisions, memory);
    for (let at = 0; at < revisions.length / 2; at++) {
      records[at] ??= this.stored(revisions[2 * at] as number, revisions[2 * at + 1] as number, memory);
    }
    return records as Uint8Array[];
  }

  /** The record of a put that the index says exists. */
  stored(main: number, sub: number, memory?: Allocator): Uint8Array {
    if (this.staged !== undefined) {
      const at = this.staged.find(main, sub << 1);
      if (at >= 0) return copyBytes(this.staged.view(at), memory);
    }
    if (this.isClosed) throw new MvccError(MvccErrorKind.closed);
    const record = this.backend.getRevision(main, sub, false, memory);
    if (record !== undefined) return record;
    const detail = `revision ${main}/${sub} is in the index but not in the backend`;
    throw this.backend.reportDamage(detail);
  }
}

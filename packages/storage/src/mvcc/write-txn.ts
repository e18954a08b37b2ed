// The writes of one log entry. The index, the record cache and the backend are updated immediately, and the store's
// revision advances when the txn ends. A sliced txn, which spans several turns of the event loop, stages its records and passes
// them to the backend only when it ends.

import { assert, copyBytes, keyFromLatin1, latin1Key } from '@quorate/base';
import type { Backend } from '../backend/index.ts';
import { PendingRevisions } from '../backend/pending-revisions.ts';
import { deletionKeyValue, type PreviousReader, StoredEvent } from './events.ts';
import { IntList, type KeyIndex } from './key-index.ts';
import { keyValueSizeBound, writeKeyValue } from './key-value.ts';
import { eventStepCount } from './limits.ts';
import type { StorePrefixUsage } from './prefix-usage.ts';
import type { RangeReader } from './range.ts';
import { rangeBound } from './range.ts';
import { type ScanSource, StoreRangeScan } from './range-scan.ts';
import type { RecordArena } from './record-arena.ts';
import { recordDigest } from './record-digest.ts';
import type { RecordReader } from './record-reader.ts';
import { none } from './slot-table.ts';
import { sortSlotsInSteps } from './sort-slots.ts';
import {
  type DeleteResult,
  EventType,
  type LeaseAttacher,
  type MvccCounters,
  MvccError,
  MvccErrorKind,
  type RangeQuery,
  type RangeResult,
  type RangeScan,
  type SlicedWriteTxn,
} from './types.ts';

const noBytes = new Uint8Array(0);
const noKvs: readonly Uint8Array[] = [];

/** The parts of the store a txn works on. */
export interface TxnParts {
  readonly backend: Backend;
  readonly index: KeyIndex;
  readonly arena: RecordArena;
  readonly records: RecordReader;
  readonly ranges: RangeReader;
  readonly leases: LeaseAttacher;
  readonly counters: MvccCounters;
  readonly previous: PreviousReader;
  readonly scanSource: ScanSource;
  readonly compactRevision: () => number;
  /** Whether there are synced watchers, for which events must be created. */
  readonly watched: () => boolean;
  /** The txn is over. @returns the store's revision */
  readonly ended: (txn: StoreWriteTxn) => number;
}

/** One instance serves all txns, one after the other. */
export class StoreWriteTxn implements SlicedWriteTxn {
  writeRevision = 0;
  open = false;
  /** Set once the store is open, if it counts prefixes. */
  prefixUsage: StorePrefixUsage | undefined;
  /** The events for the watchers. */
  events: StoredEvent[] = [];
  private watched = false;
  /** Set in a sliced txn, which hands its events over as it goes. */
  private takeEvents: ((events: readonly StoredEvent[]) => void) | undefined;
  /** Sub revision of the next write. */
  private sub = 0;
  /** Puts, deletions and ranges so far. */
  private operations = 0;
  private readonly parts: TxnParts;
  private readonly slots = new IntList();

  constructor(parts: TxnParts) {
    this.parts = parts;
  }

  begin(revision: number): this {
    assert(!this.open, 'one write txn at a time');
    this.open = true;
    this.writeRevision = revision + 1;
    this.sub = 0;
    this.operations = 0;
    this.watched = this.parts.watched();
    return this;
  }

  beginSliced(revision: number, takeEvents: (events: readonly StoredEvent[]) => void): this {
    this.begin(revision);
    this.takeEvents = takeEvents;
    this.parts.records.staged = new PendingRevisions();
    return this;
  }

  get sliced(): boolean {
    return this.takeEvents !== undefined;
  }

  get dirty(): boolean {
    return this.sub > 0;
  }

  put(key: Uint8Array, value: Uint8Array, lease: bigint, wantPrev: boolean): Uint8Array | undefined {
    assert(this.open, 'the txn is open');
    const { index, arena, counters } = this.parts;
    counters.puts++;
    counters.putBytes += key.length + value.length;
    this.operations++;
    const { slots } = index;
    const main = this.writeRevision;
    const sub = this.sub++;
    let previous: Uint8Array | undefined;
    if (wantPrev) {
      this.countRange();
      const before = index.find(key);
      if (before !== none && !slots.isDead(before)) previous = this.parts.records.current(before, false);
    }
    const slot = index.put(key, main, sub);
    this.prefixUsage?.put(slot, key, value.length);
    slots.setValueLength(slot, value.length);
    const version = slots.version(slot);
    const start = arena.begin(keyValueSizeBound(key.length, value.length));
    const bytes = arena.buffer;
    const end = writeKeyValue(bytes, start, key, slots.create(slot), main, version, value, lease);
    arena.finish(start, end, slot, main);
    slots.setChecksum(slot, recordDigest(bytes, start, end));
    this.append(sub << 1, bytes, start, end);
    if (lease !== 0n || slots.hasLease(slot)) this.changeLease(slot, key, lease);
    if (this.watched) {
      const record = bytes.subarray(start, end);
      // The hub keeps the events of a sliced txn for many turns, so it does not borrow them.
      const kv = this.sliced ? copyBytes(record) : record;
      this.addEvent(new StoredEvent(EventType.put, latin1Key(key), main, version, kv, this.parts.previous));
    }
    return previous;
  }

  deleteRange(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    wantPrev: boolean,
    maxPrevBytes = Number.POSITIVE_INFINITY,
  ): DeleteResult {
    this.countDelete(wantPrev);
    return this.deleteKeys(key, rangeEnd, 0, wantPrev, maxPrevBytes);
  }

  deleteFirst(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    limit: number,
    { wantPrev }: { readonly wantPrev: boolean },
  ): ReturnType<SlicedWriteTxn['deleteFirst']> {
    assert(limit > 0, 'a step deletes something');
    const result = this.deleteKeys(key, rangeEnd, limit, wantPrev, Number.POSITIVE_INFINITY);
    // The last key is dead now, so the next step can start at it.
    if (result.deleted === limit)
      return { ...result, nextKey: this.parts.index.keyOf(this.slots.values[limit - 1] as number) };
    this.countDelete(wantPrev);
    return { ...result, nextKey: undefined };
  }

  *deleteLeaseKeys(keys: Iterable<string>, stepKeys: number): Generator<void, void> {
    assert(this.open && this.sliced, 'a sliced txn is open');
    const { index } = this.parts;
    // A live key keeps its slot, whatever a compaction does between the steps.
    const found = new IntList();
    for (const key of keys) {
      const slot = index.find(keyFromLatin1(key));
      if (slot === none || index.slots.isDead(slot)) continue;
      found.push(slot);
      if (found.length % stepKeys === 0) yield;
    }
    const slots = found.values.subarray(0, found.length);
    yield* sortSlotsInSteps(slots, index.slots, index.keys);
    for (let at = 0; at < slots.length; at++) {
      const slot = slots[at] as number;
      this.countDelete(false);
      index.slots.setLease(slot, 0n);
      this.deleteSlot(slot);
      if ((at + 1) % stepKeys === 0) yield;
    }
  }

  openScan(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    revision: number,
    limit: number,
    keysOnly: boolean,
  ): RangeScan {
    assert(this.open && this.sliced, 'a sliced txn is open');
    this.countRange();
    // It needs no pin: no compaction is applied before the txn ends.
    const at = revision > 0 ? revision : this.writeRevision;
    return new StoreRangeScan(this.parts.scanSource, key, rangeEnd, at, limit, keysOnly);
  }

  private deleteKeys(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    limit: number,
    wantPrev: boolean,
    maxPrevBytes: number,
  ): DeleteResult {
    assert(this.open, 'the txn is open');
    const { index, records } = this.parts;
    const { slots } = this;
    const end = rangeBound(rangeEnd);
    if (end === null) {
      slots.length = 0;
      const slot = index.find(key);
      if (slot !== none && !index.slots.isDead(slot)) slots.push(slot);
    } else {
      index.rangeLive(key, end, limit, slots);
    }
    let prevKvs: Uint8Array[] | undefined = wantPrev ? [] : undefined;
    let prevBytes = 0;
    for (let at = 0; at < slots.length; at++) {
      const slot = slots.values[at] as number;
      if (prevKvs !== undefined) {
        const record = records.current(slot, false);
        prevBytes += record.length;
        if (prevBytes > maxPrevBytes) prevKvs = undefined;
        else prevKvs.push(record);
      }
      this.deleteSlot(slot);
    }
    return { deleted: slots.length, prevKvs: wantPrev ? prevKvs : noKvs };
  }

  range(query: RangeQuery, maxBytes?: number): RangeResult {
    assert(this.open, 'the txn is open');
    this.countRange();
    const current = this.dirty ? this.writeRevision : this.writeRevision - 1;
    if (query.revision > current) throw new MvccError(MvccErrorKind.futureRevision);
    const compactRevision = this.parts.compactRevision();
    if (query.revision > 0 && query.revision < compactRevision) {
      throw new MvccError(MvccErrorKind.compacted, compactRevision);
    }
    return this.parts.ranges.range(query, current, maxBytes);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.countRange();
    const { index, records } = this.parts;
    const slot = index.find(key);
    return slot === none || index.slots.isDead(slot) ? undefined : records.current(slot, true);
  }

  end(): number {
    assert(this.open, 'the txn is open');
    this.open = false;
    if (this.operations > 1) this.parts.counters.txns++;
    if (this.takeEvents === undefined) return this.parts.ended(this);
    const { records, backend } = this.parts;
    if (records.staged !== undefined) backend.appendRevisions(records.staged);
    records.staged = undefined;
    this.takeEvents(this.events.splice(0));
    const revision = this.parts.ended(this);
    this.takeEvents = undefined;
    return revision;
  }

  private append(subMark: number, bytes: Uint8Array, start: number, end: number): void {
    const { records, backend } = this.parts;
    if (records.staged !== undefined) records.staged.add(this.writeRevision, subMark, bytes, start, end);
    else backend.appendRevision(this.writeRevision, subMark >> 1, (subMark & 1) === 1, bytes, start, end);
  }

  private addEvent(event: StoredEvent): void {
    if (this.events.push(event) >= eventStepCount) this.takeEvents?.(this.events.splice(0));
  }

  private countDelete(wantPrev: boolean): void {
    this.parts.counters.deletes++;
    this.operations++;
    if (wantPrev) this.countRange();
  }

  private countRange(): void {
    this.parts.counters.ranges++;
    this.operations++;
  }

  private deleteSlot(slot: number): void {
    const { index, arena } = this.parts;
    const main = this.writeRevision;
    const sub = this.sub++;
    const key = index.keyOf(slot);
    index.tombstone(slot, main, sub);
    this.prefixUsage?.deleted(slot, key);
    index.slots.setRecord(slot, none, 0);
    index.slots.setChecksum(slot, 0);
    const start = arena.begin(keyValueSizeBound(key.length, 0));
    const bytes = arena.buffer;
    const end = writeKeyValue(bytes, start, key, 0, 0, 0, noBytes, 0n);
    arena.finish(start, end, none, main);
    this.append((sub << 1) | 1, bytes, start, end);
    if (index.slots.hasLease(slot)) this.changeLease(slot, key, 0n);
    if (this.watched) {
      this.addEvent(
        new StoredEvent(
          EventType.delete,
          latin1Key(key),
          main,
          0,
          deletionKeyValue(key, main),
          this.parts.previous,
        ),
      );
    }
  }

  private changeLease(slot: number, key: Uint8Array, lease: bigint): void {
    const { leases, index } = this.parts;
    const before = index.slots.lease(slot);
    if (before !== 0n) leases.detach(before, key, slot);
    index.slots.setLease(slot, lease);
    if (lease !== 0n) leases.attach(lease, key, slot);
  }
}

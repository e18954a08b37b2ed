// The layers that a read of the LMDB backend sees, from the top: the open batch, the batches being committed, and the file.

import { type Allocator, compareBytes, copyBytes, keyFromLatin1, latin1Key } from '@quorate/base';
import { ChecksumChain } from './checksum-chain.ts';
import type { ColdReads } from './cold-reads.ts';
import { readChunkRecords } from './limits.ts';
import type { LmdbEnvironment } from './lmdb-environment.ts';
import {
  encodeRevisionKey,
  isTombstoneKey,
  mainOf,
  revisionKeyBytes,
  subOf,
  tombstoneKeyBytes,
  writeRevisionKey,
} from './revision-key.ts';
import type { BackendEntry, BucketName, RevisionEntry } from './types.ts';
import { Batch } from './write-batch.ts';

/** LmdbBackend changes the layers; the methods are the reads of Backend. */
export class StoreLayers {
  current: Batch = new Batch();
  /** The batches that were sent to the writer and are not yet reported as committed, oldest first. */
  readonly inFlight: Batch[] = [];
  environment: LmdbEnvironment;
  private readonly reads: ColdReads;
  private readonly chain = new ChecksumChain();
  private readonly longKey = Buffer.alloc(tombstoneKeyBytes);
  private readonly shortKey = this.longKey.subarray(0, revisionKeyBytes);

  constructor(environment: LmdbEnvironment, reads: ColdReads) {
    this.reads = reads;
    this.environment = environment;
  }

  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    if (bucket === 'key') return this.getRevision(mainOf(key), subOf(key), isTombstoneKey(key));
    const text = latin1Key(key);
    for (const batch of this.batchesNewestFirst()) {
      const changes = batch.changes.get(bucket);
      if (changes?.has(text)) return changes.get(text);
    }
    return this.environment.get(bucket, key);
  }

  range(bucket: BucketName, start: Uint8Array, end: Uint8Array | undefined, limit: number): BackendEntry[] {
    if (bucket === 'key') return this.rangeRevisions(start, end, limit);
    const overlay = new Map<string, Uint8Array | undefined>();
    for (const batch of [...this.inFlight, this.current]) {
      const changes = batch.changes.get(bucket);
      if (changes === undefined) continue;
      for (const [key, value] of changes) overlay.set(key, value);
    }
    // Each record of the overlay may hide a stored record, so read that many more.
    const wanted = limit === 0 ? 0 : limit + overlay.size;
    const stored = this.environment.read(bucket, start, end, wanted, Number.POSITIVE_INFINITY);
    if (overlay.size === 0) return stored;
    const startText = latin1Key(start);
    const endText = end === undefined ? undefined : latin1Key(end);
    const entries = stored.filter(({ key }) => !overlay.has(latin1Key(key)));
    const last = stored.length === wanted ? stored[stored.length - 1] : undefined;
    const lastText = last === undefined ? undefined : latin1Key(last.key);
    for (const [key, value] of overlay) {
      if (value === undefined || key < startText || (endText !== undefined && key >= endText)) continue;
      // Unread stored records may lie between the last record read and this key.
      if (lastText !== undefined && limit > 0 && key > lastText) continue;
      entries.push({ key: keyFromLatin1(key), value });
    }
    entries.sort((a, b) => compareBytes(a.key, b.key));
    return limit > 0 ? entries.slice(0, limit) : entries;
  }

  getRevision(main: number, sub: number, tombstone: boolean, memory?: Allocator): Uint8Array | undefined {
    if (this.isRemoved(main, sub, tombstone)) return undefined;
    const pending = this.pendingRevision(main, sub, tombstone, memory);
    if (pending !== undefined) return pending;
    this.reads.begin();
    const stored = this.environment.get('key', this.keyOf(main, sub, tombstone), memory);
    this.reads.end();
    return stored;
  }

  /** See Backend.getPuts. */
  getPuts(revisions: readonly number[], memory?: Allocator): (Uint8Array | undefined)[] {
    const { environment, reads } = this;
    const chain = memory === undefined ? this.chain : new ChecksumChain(memory);
    const records: (Uint8Array | undefined)[] = [];
    chain.begin();
    reads.begin();
    for (let at = 0; at < revisions.length; at += 2) {
      const main = revisions[at] as number;
      const sub = revisions[at + 1] as number;
      reads.proceed();
      records.push(
        this.isRemoved(main, sub, false)
          ? undefined
          : (this.pendingRevision(main, sub, false, memory) ??
              environment.getChained('key', this.keyOf(main, sub, false), chain)),
      );
      reads.end();
    }
    if (chain.isIntact()) return records;
    // Reading them one by one names the damaged record.
    return records.map((_, at) =>
      this.getRevision(revisions[2 * at] as number, revisions[2 * at + 1] as number, false),
    );
  }

  readRevisions(
    main: number,
    sub: number,
    endMain: number,
    maxRecords: number,
    maxBytes: number,
  ): RevisionEntry[] {
    const entries: RevisionEntry[] = [];
    let bytes = 0;
    const add = (entry: RevisionEntry): boolean => {
      if (this.isRemoved(entry.main, entry.sub, entry.tombstone)) return true;
      entries.push(entry);
      bytes += entry.value.length;
      return entries.length < maxRecords && bytes < maxBytes;
    };
    const endKey = encodeRevisionKey(endMain, 0, false);
    let start = encodeRevisionKey(main, sub, false);
    for (;;) {
      const limit = Math.min(readChunkRecords, maxRecords - entries.length);
      const stored = this.environment.revisions.read(start, endKey, limit, maxBytes - bytes, this.reads);
      for (const entry of stored) if (!add(entry)) return entries;
      const last = stored[stored.length - 1];
      if (last === undefined || (stored.length < limit && !Number.isFinite(maxBytes))) break;
      start = encodeRevisionKey(last.main, last.sub + 1, false);
    }
    // Pending revisions come after all stored ones, unless they have been committed but not yet reported.
    const lastRead = entries[entries.length - 1];
    for (const batch of [...this.inFlight, this.current]) {
      const { revisions } = batch;
      let at = revisions.lowerBound(main, sub);
      if (lastRead !== undefined) at = Math.max(at, revisions.lowerBound(lastRead.main, lastRead.sub + 1));
      for (; at < revisions.count && revisions.main(at) < endMain; at++) {
        const subMark = revisions.subMark(at);
        const entry = {
          main: revisions.main(at),
          sub: subMark >> 1,
          tombstone: (subMark & 1) === 1,
          value: copyBytes(revisions.view(at)),
        };
        if (!add(entry)) return entries;
      }
    }
    return entries;
  }

  /** A copy, because the appended bytes are reused after their commit. */
  private pendingRevision(
    main: number,
    sub: number,
    tombstone: boolean,
    memory: Allocator | undefined,
  ): Uint8Array | undefined {
    const subMark = (sub << 1) | (tombstone ? 1 : 0);
    let at = this.current.revisions.find(main, subMark);
    if (at >= 0) return copyBytes(this.current.revisions.view(at), memory);
    for (const batch of this.inFlight) {
      at = batch.revisions.find(main, subMark);
      if (at >= 0) return copyBytes(batch.revisions.view(at), memory);
    }
    return undefined;
  }

  /** Valid until the next call. */
  private keyOf(main: number, sub: number, tombstone: boolean): Uint8Array {
    writeRevisionKey(this.longKey, main, sub, tombstone);
    return tombstone ? this.longKey : this.shortKey;
  }

  private isRemoved(main: number, sub: number, tombstone: boolean): boolean {
    for (const { removed } of this.inFlight) if (removed.has(main, sub, tombstone)) return true;
    return this.current.removed.has(main, sub, tombstone);
  }

  private *batchesNewestFirst(): Generator<Batch> {
    yield this.current;
    for (let at = this.inFlight.length - 1; at >= 0; at--) yield this.inFlight[at] as Batch;
  }

  private rangeRevisions(start: Uint8Array, end: Uint8Array | undefined, limit: number): BackendEntry[] {
    const whole = start.length >= revisionKeyBytes;
    const main = whole ? mainOf(start.subarray(0, revisionKeyBytes)) : 0;
    const found: BackendEntry[] = [];
    const all = Number.POSITIVE_INFINITY;
    for (const entry of this.readRevisions(main, 0, Number.MAX_SAFE_INTEGER, all, all)) {
      const key = encodeRevisionKey(entry.main, entry.sub, entry.tombstone);
      if (compareBytes(key, start) < 0) continue;
      if (end !== undefined && compareBytes(key, end) >= 0) break;
      found.push({ key, value: entry.value });
      if (limit > 0 && found.length === limit) break;
    }
    return found;
  }
}

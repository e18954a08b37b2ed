// Whoever holds bytes of the store keeps them intact, while a tiny record cache reuses its segments all the time.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { Event } from '@quorate/proto';
import { type Backend, LmdbBackend } from '../backend/index.ts';
import { decodeKeyValue } from './key-value.ts';
import { openMvccStore } from './store.ts';
import {
  bytes,
  fromKey,
  ManualClock,
  memoryBackend,
  noLeases,
  query,
  text,
  throwError,
} from './testing/fixtures.ts';
import type { MvccStore, WatchEvent, WatchSink, WriteTxn } from './types.ts';

const KEYS = 100;
const keyAt = (number: number): Uint8Array => bytes(`key ${number % KEYS}`);
const valueFor = (key: Uint8Array, revision: number): Buffer =>
  Buffer.alloc(200, `${text(key)}@${revision};`);

/** @returns a check that the bytes still hold the record that they hold now */
function verify(record: Uint8Array | undefined): () => void {
  assert.ok(record !== undefined);
  const { key, value, modRevision } = decodeKeyValue(record);
  assert.ok(valueFor(key, modRevision).equals(value));
  const copy = Buffer.from(record);
  return () => assert.ok(copy.equals(record), `revision ${modRevision} was overwritten`);
}

function verifyEvent(event: WatchEvent): void {
  const { kv, prevKv } = Event.decode(event.encodedWithPrev);
  assert.ok(kv !== undefined && prevKv !== undefined);
  assert.ok(valueFor(kv.key, event.modRevision).equals(kv.value));
  assert.ok(valueFor(kv.key, prevKv.modRevision).equals(prevKv.value));
}

class Subject {
  readonly clock = new ManualClock();
  backend!: Backend;
  store!: MvccStore;
  #puts = 0;

  async open(t: TestContext, kind: string): Promise<this> {
    const directory = testDirectory();
    const options = { clock: this.clock, onError: throwError };
    const backend = kind === 'LMDB' ? new LmdbBackend({ ...options, directory }) : memoryBackend(this.clock);
    this.backend = backend;
    this.store = await this.clock.until(
      openMvccStore({
        ...options,
        backend,
        random: seededRandom(1),
        leases: noLeases,
        recordCacheBytes: 8192,
      }),
    );
    t.after(async () => {
      this.store.close();
      await this.#committed(backend.close());
      rmSync(directory, { recursive: true });
    });
    await this.churn();
    return this;
  }

  put(txn: WriteTxn, { wantPrev = false } = {}): Uint8Array | undefined {
    const key = keyAt(this.#puts++);
    return txn.put(key, valueFor(key, txn.writeRevision), 0n, wantPrev);
  }

  /** Writes every key, which is three times the size of the cache. */
  writeAll(): void {
    for (let count = 0; count < KEYS; count++) {
      const txn = this.store.beginWrite();
      this.put(txn);
      txn.end();
    }
  }

  async churn(): Promise<void> {
    for (let round = 0; round < 2; round++) {
      this.writeAll();
      const committed = this.backend.forceCommit();
      // These writes evict segments of a commit that is under way.
      this.writeAll();
      verify(this.backend.getRevision(this.store.revision - 2 * KEYS + 1, 0, false));
      await this.#committed(committed);
    }
  }

  async #committed(commit: Promise<void>): Promise<void> {
    await this.clock.advance(0);
    // LMDB's thread does not follow the clock.
    await (this.backend instanceof LmdbBackend ? commit : this.clock.until(commit));
  }

  watch(sink: Omit<WatchSink, 'compacted'>, startRevision = 0): void {
    this.store.watchHub.watch(
      { key: fromKey, rangeEnd: fromKey, startRevision, noPut: false, noDelete: false, prevKv: true },
      { ...sink, compacted: () => assert.fail('compacted') },
    );
  }
}

for (const kind of ['LMDB', 'memory']) {
  test(`${kind}: the results of reads stay valid, and every revision is stored as it was written`, async (t) => {
    const subject = await new Subject().open(t, kind);
    const { store, backend } = subject;
    const history = (from: number): Uint8Array[] =>
      backend.readRevisions(from, 0, store.revision + 1, 1e6, 1e9).map(({ value }) => value);
    const reads = [
      () => [store.get(keyAt(KEYS - 1))],
      () => store.range(query(fromKey, fromKey)).kvs,
      () => store.range(query(fromKey, fromKey, { revision: store.revision - 1 })).kvs,
      () => store.openScan(fromKey, fromKey, store.revision - 1, 0, false).next(KEYS, 1e9),
      () => history(store.revision - KEYS),
    ];
    for (const read of reads) {
      subject.writeAll();
      const checks = read().map(verify);
      await subject.churn();
      for (const check of checks) check();
    }
    assert.equal(history(0).map(verify).length, store.revision - 1);
  });

  test(`${kind}: scans that borrow their records can take turns`, async (t) => {
    const subject = await new Subject().open(t, kind);
    const scans = [0, 1].map((age) =>
      subject.store.openScan(fromKey, fromKey, subject.store.revision - age * KEYS, 0, false),
    );
    const records = new Set<string>();
    while (scans.some(({ done }) => !done)) {
      for (const scan of scans) {
        for (const record of scan.borrowNext!(24, 1e9)) {
          verify(record);
          records.add(text(record));
        }
      }
      subject.writeAll();
    }
    assert.equal(records.size, 2 * KEYS);
  });

  for (const [name, borrowsEvents, isOpen, startRevision] of [
    ['does not borrow', false, true, 0],
    ['pauses', true, false, 0],
    ['catches up', true, false, 2 * KEYS],
  ] as const) {
    test(`${kind}: a sink that ${name} can keep its events`, async (t) => {
      const subject = await new Subject().open(t, kind);
      const held: WatchEvent[] = [];
      subject.watch(
        { borrowsEvents, events: (_, events) => held.push(...events) > 0 && isOpen },
        startRevision,
      );
      await subject.churn();
      await subject.churn();
      assert.ok(held.length >= KEYS);
      held.forEach(verifyEvent);
    });
  }

  test(`${kind}: borrowed events outlast a nested delivery, and fail after their own`, async (t) => {
    const subject = await new Subject().open(t, kind);
    const seen: WatchEvent[] = [];
    subject.watch({
      borrowsEvents: true,
      events(_, events) {
        if (seen.push(...events) === events.length) {
          subject.writeAll();
          subject.store.watchHub.progress([]);
          subject.writeAll();
        }
        events.forEach(verifyEvent);
        return true;
      },
    });
    await subject.churn();
    assert.equal(seen.length, 6 * KEYS);
    assert.throws(() => seen[0]?.kv, { name: 'AssertionError' });
  });

  test(`${kind}: a sliced txn may be larger than the cache`, async (t) => {
    const subject = await new Subject().open(t, kind);
    const held: WatchEvent[] = [];
    subject.watch({ events: (_, events) => held.push(...events) > 0 });
    const txn = subject.store.beginSlicedWrite!();
    const checks = Array.from({ length: 2 * KEYS }, () => verify(subject.put(txn, { wantPrev: true })));
    txn.end();
    await subject.churn();
    for (const check of checks) check();
    assert.equal(held.length, 6 * KEYS);
    held.forEach(verifyEvent);
  });
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { KeyHash } from './key-hash.ts';
import { DroppedRevisions, KeyIndex } from './key-index.ts';
import { KeySlab, SearchKey } from './key-slab.ts';
import { keySlabBytes } from './limits.ts';
import { NodePool } from './node-pool.ts';
import { RevisionHistory } from './revision-history.ts';
import { none, SlotTable } from './slot-table.ts';
import { bytes } from './testing/fixtures.ts';
import { smallStore } from './testing/small-store.ts';

test('a pool grows by pages, and hands out released nodes first', () => {
  const pool = new NodePool(3);
  for (let node = 0; node < 513; node++) assert.equal(pool.allocate(), node);
  pool.release(7);
  assert.deepEqual([pool.allocate(), pool.allocate(), pool.bytes], [7, 513, 2 * pool.page(0).byteLength]);
});

test('keys with the same hash stay apart, and a table grows only with its content', () => {
  const [slots, slab, random] = [new SlotTable(), new KeySlab(), seededRandom(1)];
  const table = new KeyHash(slots, slab);
  const emptyBytes = table.bytes;
  const keys = Array.from({ length: 48 }, (_, at) => {
    const key = new SearchKey(1, 2);
    key.set(bytes(`${at >> 1}${'\0'.repeat(at & 1)}`));
    key.hash = 56 + 3 * (at >> 2);
    slots.allocate(slab.add(key), key.length, key.hash);
    return key;
  });
  const duplicate = slots.allocate(slab.add(keys[5]!), keys[5]!.length, keys[5]!.hash);
  const duplicates: number[] = [];
  for (const [from, to] of [
    [0, 10],
    [duplicate, duplicate + 1],
    [10, duplicate],
  ] as const)
    table.addAll(from, to, (...pair) => duplicates.push(...pair));
  assert.deepEqual(duplicates, [duplicate, 5]);
  const expected = keys.map((_, slot) => slot);
  for (let step = 0; step < 300; step++) {
    const slot = random.nextBelow(keys.length);
    table[expected[slot] === none ? 'add' : 'remove'](slot);
    expected[slot] = expected[slot] === none ? slot : none;
    assert.deepEqual(
      keys.map((key) => table.find(key)),
      expected,
    );
  }
  assert.equal(table.bytes - emptyBytes, 63 * 8, 'one shard has grown from 1 entry to 64');
});

test('keys fill a slab exactly, and a longer key returns its memory', () => {
  const [slab, key] = [new KeySlab(), new SearchKey(1, 2)];
  const add = (length: number): number => {
    const given = Buffer.alloc(length, length % 251);
    key.set(given);
    const position = slab.add(key);
    assert.ok(given.equals(slab.copy(position, length)));
    return position;
  };
  for (const length of [257, 248, keySlabBytes - 512]) add(length);
  const position = add(keySlabBytes + 1);
  assert.equal(slab.bytes, 2 * keySlabBytes + 8);
  slab.remove(position, keySlabBytes + 1);
  assert.deepEqual([slab.bytes, slab.slabOf(position).length, add(1)], [keySlabBytes, 0, position]);
});

test('a compacted key leaves its slot, bytes and history entries to the next one', () => {
  const index = new KeyIndex(seededRandom(1));
  const { slots, history, keys, tree } = index;
  for (const main of [10, 20, 30]) {
    const slot = index.put(bytes(`${main}`), main, 0);
    assert.deepEqual(
      [slot, slots.keyPosition(slot), slots.lease(slot), slots.segment(slot)],
      [0, 0, 0n, none],
    );
    slots.setLease(slot, 1n);
    slots.setRecord(slot, 1, 1);
    index.tombstone(slot, main + 1, 0);
    assert.deepEqual([slots.historyHead(slot), history.size, slots.size], [0, 1, 1]);
    index.compact(slot, main + 2, 2, new DroppedRevisions());
    assert.deepEqual([history.size, slots.size, slots.isFree(slot), slots.segment(slot)], [0, 0, true, none]);
  }
  const parts = [slots.bytes, history.bytes, keys.bytes, tree.bytes];
  assert.deepEqual(parts, [8192 * 72, 8192 * 24, keySlabBytes, 512 * 272]);
  assert.ok(index.bytes > parts.reduce((sum, part) => sum + part));
});

test('a key that a store creates twice has the lease, checksum and size of its second record', () => {
  const index = new KeyIndex(seededRandom(1));
  const { slots } = index;
  index.beginBuilding();
  for (const main of [2, 3]) {
    const slot = index.restore(bytes('k'), 0, 1, main, 0, main, 1);
    slots.setLease(slot, BigInt(main));
    slots.setChecksum(slot, main);
    slots.setValueLength(slot, main);
  }
  for (const _ of index.finishSteps());
  assert.deepEqual(
    [slots.lease(0), slots.hasLease(1), slots.digest, slots.valueLength(0)],
    [3n, false, 3, 3],
  );
});

test('every search of a history skips entries, down to its floor', (t) => {
  const history = new RevisionHistory();
  const floor = 1024;
  let head: number = none;
  for (let main = 1; main < 2 * floor; main++) head = history.push(head, main > floor ? floor : 1, main, 0);
  const reads = [t.mock.method(history, 'main').mock, t.mock.method(history, 'depth').mock];
  const readsOf = (entry: number, wanted: number): number => {
    const count = reads[0]!.callCount() + reads[1]!.callCount();
    assert.equal(history.main(entry), wanted);
    for (const mock of reads) mock.resetCalls();
    return count;
  };
  // Ten jumps lead from the head to the floor.
  assert.equal(readsOf(history.atDepth(head, floor), floor), 11);
  assert.equal(readsOf(history.findOldestAbove(head, floor, 1), floor), 11);
  for (const wanted of [1025, 1536, 2046]) {
    assert.ok(readsOf(history.atDepth(head, wanted), wanted) < 200);
    assert.ok(readsOf(history.find(head, floor, wanted), wanted) < 200);
    assert.ok(readsOf(history.findOldestAbove(head, floor, wanted - 1), wanted) < 200);
  }
  assert.equal(history.findOldestAbove(head, floor, 2047), none);
});

test('only a store that counts prefixes keeps the lengths of its values', async () => {
  const sizes: number[] = [];
  for (const countedPrefixes of [[], [bytes('a')]]) {
    const { store, put } = await smallStore({ countedPrefixes });
    put('a');
    sizes.push(store.memory.indexBytes);
  }
  assert.equal(sizes[1]! - sizes[0]!, 8192 * 4);
});

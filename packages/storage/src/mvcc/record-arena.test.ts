import assert from 'node:assert/strict';
import { test } from 'node:test';
import { initialRecordCacheBytes, recordSegmentBytes } from './limits.ts';
import { RecordArena } from './record-arena.ts';
import { SlotTable } from './slot-table.ts';

test('the cache grows with read misses, not with writes, and stops at its limit', () => {
  const record = new Uint8Array(64 * 1024);
  const maxBytes = 3 * initialRecordCacheBytes;
  const slots = new SlotTable();
  const arena = new RecordArena(slots, maxBytes, () => 0);
  const all = Array.from({ length: (2 * maxBytes) / record.length }, () => slots.allocate(0, 1, 0));
  const assertHolds = (limit: number) => {
    const bytes = all.filter((slot) => arena.read(slot) !== undefined).length * record.length;
    assert.ok(bytes <= limit && bytes > limit - 3 * recordSegmentBytes, `${bytes} bytes are cached`);
  };
  for (const slot of all) {
    const start = arena.begin(record.length);
    arena.finish(start, start + record.length, slot, 1);
  }
  assertHolds(initialRecordCacheBytes);
  for (const slot of all) arena.add(slot, record);
  assertHolds(maxBytes);
});

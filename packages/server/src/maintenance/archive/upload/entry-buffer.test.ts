import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom, systemClock } from '@quorate/base';
import { InternalRaftRequest, RequestHeader } from '@quorate/proto';
import { RECORD_HEADER_BYTES, readRecords, splitRun, writeRecord } from '../format/records.ts';
import { CLOCK_TOLERANCE_MS, OBJECT_BYTES } from '../limits.ts';
import { EntryBuffer } from './entry-buffer.ts';

test('records and points do not depend on segment boundaries or on reused memory', () => {
  const random = seededRandom(1);
  const clock = { ...systemClock, wallMs: () => 1_800_000_000_123 };
  const whole = new EntryBuffer(clock);
  const small = new EntryBuffer(clock, { segmentBytes: 200 });
  let released = 0;
  for (let index = 1; index <= 1000; index++) {
    const data = Buffer.alloc(random.nextFloat() < 0.5 ? 0 : random.nextUint32() % 250, index);
    const entry = { type: 0 as const, term: 2 ** 31 + index, index, data };
    const revision = 2 ** 47 + 2 ** 32 - index;
    for (const buffer of [whole, small]) buffer.add(entry, revision);
    const run = { after: { index: 0, fingerprint: 0 }, bytes: Buffer.concat(whole.after(0)?.records ?? []) };
    assert.deepEqual(readRecords(run).at(-1), { ...entry, revision, wallMs: clock.wallMs() });
    assert.deepEqual(small.pointAt(index), splitRun(run, index).after);
    if (random.nextFloat() > 0.1) continue;
    const expected = released === 0 ? run : splitRun(run, released);
    assert.deepEqual(Buffer.concat(small.after(released)?.records ?? []), expected.bytes);
    released += random.nextUint32() % (index - released);
    small.release(released);
  }
});

test('a batch ends at the size of an object or at a lost entry, and its time goes back only with a corrected clock', () => {
  let wallMs = 1e6;
  const segmentBytes = OBJECT_BYTES / 2;
  const buffer = new EntryBuffer(
    { ...systemClock, wallMs: () => wallMs },
    { segmentBytes, limitBytes: 3 * segmentBytes },
  );
  const data = Buffer.alloc(segmentBytes - RECORD_HEADER_BYTES);
  const times = [0, -CLOCK_TOLERANCE_MS, -1, 1].map((stepMs, at) => {
    wallMs += stepMs;
    buffer.add({ type: 0, term: 1, index: at + 1, data }, 0);
    return buffer.pointAt(at + 1)!.wallMs - 1e6;
  });
  assert.deepEqual(times, [0, 0, -CLOCK_TOLERANCE_MS - 1, -CLOCK_TOLERANCE_MS]);
  assert.deepEqual(
    [0, 1, 3, 4].map((index) => buffer.after(index)?.last.index),
    [undefined, 3, 4, undefined],
  );
  for (const [index, segments] of [
    [2, 2],
    [4, 1],
  ] as const) {
    buffer.release(index);
    assert.equal(buffer.sizeBytes, segments * segmentBytes);
  }
});

test('a login is archived without its secrets, under the fingerprint of the whole entry', () => {
  const random = seededRandom(2);
  for (let round = 0; round < 200; round++) {
    const header = RequestHeader.create({ ID: BigInt(random.nextUint32() + 1) });
    const authenticate = { name: 'root', password: 'secret', simpleToken: `secret${random.nextUint32()}` };
    const data = InternalRaftRequest.encode(InternalRaftRequest.create({ header, authenticate }));
    const entry = { type: 0 as const, term: 1, index: 1, data };
    const buffer = new EntryBuffer(systemClock);
    buffer.add(entry, 1);
    const after = { index: 0, fingerprint: 0 };
    const bytes = Buffer.concat(buffer.after(0)!.records);
    assert.ok(!bytes.includes('secret'));
    const archived = InternalRaftRequest.decode(readRecords({ after, bytes })[0]!.data);
    assert.deepEqual([archived.header?.ID, archived.authenticate?.name], [header.ID, 'root']);
    const whole = Buffer.alloc(RECORD_HEADER_BYTES + data.length);
    writeRecord(whole, 0, entry, 1, 0);
    assert.equal(buffer.pointAt(1)?.fingerprint, splitRun({ after, bytes: whole }, 1).after.fingerprint);
  }
});

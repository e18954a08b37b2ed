import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom, systemClock } from '@quorate/base';
import { readRecords, splitRun } from '../format/records.ts';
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

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { systemClock } from '@quorate/base';
import { createMemoryMember } from '../testing/memory-member.ts';
import { PredecessorFinder } from './predecessors.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

test('lookups at the same revision share one scan; a new revision needs a new one', async (t) => {
  const member = await createMemoryMember();
  t.after(() => member.stop());
  const put = (key: string): number => {
    const write = member.api.kv.beginWrite();
    write.put(bytes(key), bytes('v'), 0n, false);
    write.end();
    return member.api.revision();
  };
  const made = ['l/c', 'l/a', 'l/b', 'other'].map(put);
  const range = mock.method(member.api, 'range');
  const predecessors = new PredecessorFinder(member.api, systemClock);
  const before = (revision: number): string => String(predecessors.lastBefore(bytes('l/'), revision));
  for (let i = 0; i < 1000; i++) {
    assert.deepEqual(
      made.map((revision) => before(revision)),
      ['undefined', bytes('l/c'), bytes('l/a'), bytes('l/b')].map(String),
    );
  }
  // One read for the first lookup, and one scan for all others.
  assert.equal(range.mock.callCount(), 2);
  assert.equal(before(put('l/d')), String(bytes('l/b')));
  assert.equal(range.mock.callCount(), 3);
  assert.deepEqual(
    range.mock.calls.map(({ arguments: [request] }) => request.limit),
    [1, 0, 1],
  );
});

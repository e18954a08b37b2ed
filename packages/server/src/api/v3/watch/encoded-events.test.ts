import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WatchEvent } from '@quorate/storage';
import { answerTooLarge } from '../../../state/apply/range.ts';
import { EventsPartCache, takeAtLeast } from './encoded-events.ts';

/** A run is encoded already. */
const run = (name: string) =>
  ({
    runLength: 1,
    encoded: Buffer.from(name),
    encodedWithPrev: Buffer.from(name.toUpperCase()),
  }) as unknown as WatchEvent;

test('a batch is encoded once for all watchers that get the same events, up to the size limit', () => {
  const [a, b] = [run('a'), run('b')];
  for (const withPrev of [false, true]) {
    const cache = new EventsPartCache(2);
    const first = cache.get([a, b], withPrev);
    assert.equal(cache.get([a, b], withPrev), first);
    cache.clear();
    const encoded = [[a, b], [a, a], [a]].map((events) =>
      Buffer.from(cache.get(events, withPrev)).toString(),
    );
    assert.equal(encoded.join(), withPrev ? 'AB,AA,A' : 'ab,aa,a');
    const large = run('c'.repeat(4096));
    const [part] = new EventsPartCache(5000).getParts([large, b], withPrev);
    assert.equal(part, withPrev ? large.encodedWithPrev : large.encoded);
    for (const method of ['get', 'getParts'] as const)
      assert.throws(() => cache[method]([a, b, a], withPrev), answerTooLarge);
    assert.deepEqual(
      [2, 3].map((bytes) => takeAtLeast([a, b], withPrev, bytes)),
      [true, false],
    );
  }
});

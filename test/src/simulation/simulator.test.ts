// Whole clusters under a seed each. `npm run simulate` runs many more.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type GivenSettings, simulate } from '@quorate/simulator';
import { expectSound } from './expect-sound.ts';

test('a run keeps its promises, and is repeated bit for bit by its seed', async () => {
  const settings: GivenSettings = { durationMs: 20_000 };
  const digests = new Set<number>();
  for (const seed of [5, 18]) {
    const [first, second] = [await simulate(seed, { settings }), await simulate(seed, { settings })];
    expectSound(`seed ${seed}`, first, settings);
    assert.ok((first.counts.get('answer ok') ?? 0) > 0, 'something was simulated');
    assert.equal(first.digest, second.digest);
    assert.equal(first.events, second.events);
    digests.add(first.digest);
  }
  assert.equal(digests.size, 2);
});

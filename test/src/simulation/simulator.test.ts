// Whole clusters under a seed each: fixed ones in every run (TEST_ROUNDS, TEST_SEED for others), and
// determinism.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type GivenSettings, simulate } from '@quorate/simulator';
import { roundsOr, seedOr } from '../harness/settings.ts';
import { expectSound } from './expect-sound.ts';

const SEEDS = roundsOr(8);
const FIRST_SEED = seedOr(1);
/** A normal run has few and short lives; `npm run simulate` has the others. */
const SETTINGS: GivenSettings = process.env['TEST_ROUNDS'] === undefined ? { durationMs: 10_000 } : {};

test('a run is repeated bit for bit by its seed', async () => {
  const settings: GivenSettings = { durationMs: 20_000 };
  const digests = new Set<number>();
  for (const seed of [5, 18]) {
    const [first, second] = [await simulate(seed, { settings }), await simulate(seed, { settings })];
    assert.equal(first.digest, second.digest);
    assert.equal(first.events, second.events);
    digests.add(first.digest);
  }
  assert.equal(digests.size, 2);
});

test(`clusters in trouble keep their promises (${SEEDS} seeds from ${FIRST_SEED} on)`, async () => {
  let acknowledged = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    const result = await simulate(seed, { settings: SETTINGS });
    expectSound(`seed ${seed}`, result, SETTINGS);
    acknowledged += result.counts.get('answer ok') ?? 0;
  }
  assert.ok(acknowledged > 0, 'something was simulated');
});

// An operator follows `doctor` and the logs, and makes the worst choice that they allow. TEST_ROUNDS sets the seeds for each size.
import { test } from 'node:test';
import { type GivenSettings, simulate } from '@quorate/simulator';
import { roundsOr } from '../harness/settings.ts';
import { expectSound } from './expect-sound.ts';

const FIRST_SEEDS = { 1: 1, 2: 1, 3: 3, 4: 13, 5: 20 };

for (const [members, first] of Object.entries(FIRST_SEEDS)) {
  test(`following the advice loses nothing unannounced in a cluster of ${members}`, async () => {
    const settings: GivenSettings = { selfHeal: true, members: Number(members), incidents: ['advice'] };
    for (let seed = first; seed < first + roundsOr(2); seed++)
      expectSound(`seed ${seed}`, await simulate(seed, { settings }), settings);
  });
}

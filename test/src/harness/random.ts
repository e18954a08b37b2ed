// The random source of tests that draw a new seed in each run. TEST_SEED repeats a run's choices, but not its timing.
import { randomInt } from 'node:crypto';
import { seededRandom } from '@quorate/base';
import { seedOr } from './settings.ts';

export const testSeed = seedOr(randomInt(1e9));
console.log(`TEST_SEED=${testSeed}`);

/** A uniform number in [0, 1). */
export const random = seededRandom(testSeed).nextFloat;

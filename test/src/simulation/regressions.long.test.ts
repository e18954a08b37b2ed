// Replays the simulator runs that once failed.
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { type GivenSettings, simulate } from '@quorate/simulator';
import { expectSound } from './expect-sound.ts';

const REGRESSIONS = new URL('../../simulation/regressions/', import.meta.url);

interface Regression {
  readonly seed: number;
  readonly settings: GivenSettings;
}

test('the failures of the past do not come back', async () => {
  for (const file of readdirSync(REGRESSIONS).filter((name) => name.endsWith('.json'))) {
    const { seed, settings } = JSON.parse(readFileSync(new URL(file, REGRESSIONS), 'utf8')) as Regression;
    expectSound(file, await simulate(seed, { settings }), settings);
  }
});

// Replays the situations in which the simulator once found a fault. Each names the coverage mark that shows that its run still
// gets there. Its seed is a hint, which `npm run simulate -- --refresh` updates.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { type GivenSettings, simulate } from '@quorate/simulator';
import { roundsOr } from '../harness/settings.ts';
import { expectSound } from './expect-sound.ts';

const REGRESSIONS = new URL('../../simulation/regressions/', import.meta.url);
const SEARCH_SEEDS = roundsOr(200);

interface Regression {
  readonly mark: string;
  readonly seed: number;
  readonly settings: GivenSettings;
}

for (const name of readdirSync(REGRESSIONS)) {
  test(`the regression ${name} reaches its mark and passes`, async (t) => {
    const file = new URL(name, REGRESSIONS);
    const text = readFileSync(file, 'utf8');
    const { mark, seed: hint, settings } = JSON.parse(text) as Regression;
    assert.equal(typeof mark, 'string', 'a regression names a coverage mark');
    for (const seed of new Set([hint, ...Array.from({ length: SEARCH_SEEDS }, (_, at) => at + 1)])) {
      const result = await simulate(seed, { settings });
      expectSound(name, result, settings);
      if (!result.marks.includes(mark)) continue;
      if (seed === hint) return;
      if (process.argv.includes('--refresh'))
        writeFileSync(file, text.replace(/"seed": \d+/, `"seed": ${seed}`));
      return t.diagnostic(`seed ${seed} reaches the mark, and the hint ${hint} does not`);
    }
    assert.fail(`${SEARCH_SEEDS} seeds miss the mark "${mark}"; change the settings so that they provoke it`);
  });
}

import assert from 'node:assert/strict';
import type { GivenSettings, SimResult } from '@quorate/simulator';

/** Fails with the end of the timeline and the replay command if a checker reported a violation. */
export function expectSound(name: string, result: SimResult, settings: GivenSettings): void {
  const { violation, seed, timeline } = result;
  if (violation === undefined) return;
  assert.fail(
    `${name}: ${violation.checker} at ${violation.atMs.toFixed(1)} ms\n${violation.message}\n` +
      `${timeline.slice(-30).join('\n')}\nreplay: npm run simulate -- --seed ${seed} --seeds 1 --trace --settings '${JSON.stringify(settings)}'`,
  );
}

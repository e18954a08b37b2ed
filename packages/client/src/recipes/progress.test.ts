// Drawn programs for each recipe, in which work must go on. The seeds are fixed unless TEST_SEED is set.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { APPLICATIONS } from '../testing/progress/applications.ts';
import { loadBuild } from '../testing/progress/build.ts';
import { World } from '../testing/progress/world.ts';

const firstSeed = Number(process.env['TEST_SEED'] || 1);

for (const [name, application] of Object.entries(APPLICATIONS)) {
  test(`${name} makes progress whenever no fault is in effect`, async () => {
    const build = await loadBuild();
    const rounds = Number(process.env['TEST_ROUNDS'] || (name === 'consume' ? 20 : 5));
    let work = 0;
    for (let seed = firstSeed; seed < firstSeed + rounds; seed++) {
      const { violation, finishedWork } = await World.run(build, application, seed);
      if (violation !== undefined) assert.fail(violation);
      work += finishedWork;
    }
    assert.ok(work > 0);
  });
}

// The programs of the client's progress model, run by the last release's client too. This build must finish no less work.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { isSelected, roundsOr, seedOr } from '../harness/settings.ts';
import { LAST_RELEASE, needs, projectRoot, released } from '../harness/tools.ts';

const CLIENT = 'packages/client/dist/';
const SEEDS = Array.from({ length: roundsOr(3) }, (_, at) => seedOr(1) + at);

// The model is not among the client's exports.
const load = (name: string) =>
  import(pathToFileURL(join(projectRoot, CLIENT, 'testing/progress', name)).href);
const [{ APPLICATIONS }, { loadBuild }, { World }] = await Promise.all(
  ['applications.js', 'build.js', 'world.js'].map(load),
);

async function run(root: string, name: string): Promise<{ work: number; violations: string[] }> {
  const build = await loadBuild(pathToFileURL(join(root, CLIENT)));
  const total = { work: 0, violations: [] as string[] };
  for (const seed of SEEDS) {
    const { finishedWork, violation } = await World.run(build, APPLICATIONS[name], seed);
    total.work += finishedWork;
    if (violation !== undefined) total.violations.push(violation);
  }
  return total;
}

for (const name of Object.keys(APPLICATIONS).filter(isSelected)) {
  test(`${name} finishes no less work than in ${LAST_RELEASE}`, needs(released(CLIENT)), async (t) => {
    const { work, violations } = await run(projectRoot, name);
    assert.equal(violations[0], undefined);
    const earlier = await run(released(), name);
    const figures = `${work} now, and ${earlier.work} in ${LAST_RELEASE}, which violates the model in ${earlier.violations.length} of ${SEEDS.length} programs`;
    t.diagnostic(figures);
    assert.ok(work >= earlier.work, figures);
  });
}

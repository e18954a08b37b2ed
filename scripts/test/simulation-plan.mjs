// What a simulation in CI must cover: seeds that no earlier run has had, and every coverage mark.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesUnder, root } from '../setup.mjs';

/** What new seeds are derived from: TEST_SEED, or else the commit, or else the date. */
export function seedSource() {
  const commit = () =>
    spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).stdout?.trim();
  return process.env.TEST_SEED || commit() || new Date().toISOString().slice(0, 10);
}

/** A multiple of `period`, so that a seed keeps its profile when this is added. */
export function seedOffset(source, period) {
  return period * createHash('sha256').update(source).digest().readUInt32BE();
}

/**
 * The marks in the source that runs with these settings must reach. A mark that starts with `self-heal: ` or `witness: ` belongs to the runs
 * with that setting, one with `real member: ` to the robustness run with small limits, and one that a regression names to that regression.
 */
export function requiredMarks({ selfHeal = false, witness = false, isReal = false }) {
  const prefix = isReal ? 'real member: ' : selfHeal ? 'self-heal: ' : witness ? 'witness: ' : '';
  const read = (file) => readFileSync(file, 'utf8');
  const ofRegressions = filesUnder(join(root, 'test', 'simulation', 'regressions')).map(
    (file) => JSON.parse(read(file)).mark,
  );
  return readdirSync(join(root, 'packages'))
    .flatMap((name) => filesUnder(join(root, 'packages', name, 'src')))
    .filter((file) => !file.endsWith('.test.ts'))
    .flatMap((file) => [...read(file).matchAll(/coverageMark\(\s*(['"])(.+?)\1/g)].map((match) => match[2]))
    .filter(
      (mark) =>
        (/^(self-heal|witness|real member): /.exec(mark)?.[0] ?? '') === prefix &&
        !ofRegressions.includes(mark),
    );
}

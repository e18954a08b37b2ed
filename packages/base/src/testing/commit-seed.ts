// The seed of a test that can try only a few of its inputs in one run. Each commit gets different inputs, and the same ones in
// every run.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { assert } from '../assert.ts';

/** TEST_SEED, or else a number derived from the commit, or outside a repository from the date. Put it in the test's name. */
export function commitSeed(): number {
  const given = process.env['TEST_SEED'];
  if (given) {
    assert(/^\d+$/.test(given), 'TEST_SEED is an integer of at least 0');
    return Number(given);
  }
  const { stdout } = spawnSync('git', ['rev-parse', 'HEAD'], {
    cwd: new URL('.', import.meta.url),
    encoding: 'utf8',
  });
  const source = stdout?.trim() || new Date().toISOString().slice(0, 10);
  return createHash('sha256').update(source).digest().readUIntBE(0, 3);
}

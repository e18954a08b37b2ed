// Crosses what applications do (habits.ts) with what members do (application.ts). One process runs all the columns of a row.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { testDirectory } from '@quorate/base/testing';
import { runCommand } from '../conformance/run-command.ts';
import { projectRoot } from '../harness/process.ts';
import { HABITS } from './habits.ts';

const APPLICATION = fileURLToPath(new URL('./application.js', import.meta.url));
const skip = process.platform !== 'linux' && 'it needs Linux to evict a file from the page cache';

for (const [name, { nodeOptions = '', refuses }] of Object.entries(HABITS)) {
  test(`a member whose application ${name}`, { skip }, async (t) => {
    const { code, stdout, stderr } = await runCommand(process.execPath, [APPLICATION, projectRoot, name], {
      cwd: testDirectory(t),
      env: { NODE_OPTIONS: nodeOptions },
      timeoutMs: 120_000,
    });
    assert.deepEqual([code, stderr], [0, ''], stdout + stderr);
    const outcomes: [string, string][] = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    assert.equal(outcomes.at(-1)?.[0], 'stopping');
    for (const [activity, outcome] of outcomes)
      await t.test(activity, () => assert.match(outcome, refuses?.[activity] ?? /^works$/));
  });
}

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Ticks } from '../../../packages/client/dist/recipes/cron.js';
import { projectRoot } from '../harness/process.ts';

test('the cron expressions of RECIPES.md tick when it says', () => {
  const page = readFileSync(join(projectRoot, 'docs', 'RECIPES.md'), 'utf8');
  const rows = [...page.matchAll(/^\| `(.+)` \|.*\| ([\d-]{10}) ([\d:]{8}) \|$/gm)];
  assert.notEqual(rows.length, 0);
  for (const [, expression = '', day, time] of rows)
    assert.equal(
      new Ticks(expression, 'UTC').after(Date.parse('2027-01-01T12:00Z')),
      Date.parse(`${day}T${time}Z`),
      expression,
    );
});

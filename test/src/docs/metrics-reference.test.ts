import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { startTestMember } from '@quorate/testing';
import { projectRoot } from '../harness/process.ts';

const page = readFileSync(join(projectRoot, 'docs', 'reference', 'METRICS.md'), 'utf8');

test('the table of metrics matches the code', async () => {
  const script = pathToFileURL(join(projectRoot, 'scripts', 'build', 'metrics-reference.mjs')).href;
  const { metricsReference } = (await import(script)) as { readonly metricsReference: () => string };
  assert.ok(page === metricsReference(), 'docs/reference/METRICS.md is outdated; run npm run generate');
});

test("the table has each of Quorate's metrics that a member serves", async (t) => {
  const member = await startTestMember();
  t.after(() => member.stop());
  const served = await (await fetch(`${member.endpoints[0]}/metrics`)).text();
  const rows = [...served.matchAll(/^# TYPE (quorate_\w+) (\w+)$/gm)].map(
    ([, name, type]) => `| \`${name}\` | ${type} |`,
  );
  assert.ok(rows.length > 20);
  assert.deepEqual(
    rows.filter((row) => !page.includes(row)),
    [],
  );
});

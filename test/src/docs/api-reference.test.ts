import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { projectRoot } from '../harness/process.ts';

const page = readFileSync(join(projectRoot, 'docs', 'reference', 'API.md'), 'utf8');

test('the API reference matches the type declarations', async () => {
  const script = pathToFileURL(join(projectRoot, 'scripts', 'build', 'api-reference.mjs')).href;
  const { apiReference } = (await import(script)) as { readonly apiReference: () => string };
  assert.ok(page === apiReference(), 'docs/reference/API.md is outdated; run npm run generate');
});

test('the API reference has the methods of classes, and none of their internals', () => {
  for (const text of [
    '### EtcdClient',
    '### startMember',
    '### startTestCluster',
    '\n  schedule(name: ',
    '\n  consume(',
  ])
    assert.ok(page.includes(text), text);
  assert.doesNotMatch(page, /#private|\[SCOPE\]|\[NEW_JOB\]/);
});

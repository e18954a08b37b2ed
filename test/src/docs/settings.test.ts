// Checks docs/reference/SETTINGS.md: its example and its generated flag reference.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { flagsPage, loadCommand } from '@quorate/server/internal';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

const page = readFileSync(join(projectRoot, 'docs', 'reference', 'SETTINGS.md'), 'utf8');

test('the flag reference matches the flag table', () => {
  assert.equal(page.slice(page.search(/^## Flags$/m)), flagsPage(), 'run: npm run generate');
});

test('the example config file loads without a warning', (t) => {
  const directory = temporaryDirectory();
  t.after(directory.dispose);
  const file = join(directory.path, 'etcd.yml');
  writeFileSync(file, /```yaml\n(.*?)```/s.exec(page)?.[1] ?? '');
  const command = loadCommand(['--config-file', file], {});
  assert.ok(command.kind === 'serve');
  assert.deepEqual([command.config.name, command.warnings], ['m1', []]);
});

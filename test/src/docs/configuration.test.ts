// Loads the example of docs/CONFIGURATION.md.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { loadCommand } from '@quorate/server';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

test('the example config file loads without a warning', (t) => {
  const directory = temporaryDirectory();
  t.after(directory.dispose);
  const page = readFileSync(join(projectRoot, 'docs', 'CONFIGURATION.md'), 'utf8');
  const file = join(directory.path, 'etcd.yml');
  writeFileSync(file, /```yaml\n(.*?)```/s.exec(page)?.[1] ?? '');
  const command = loadCommand(['--config-file', file], {});
  assert.ok(command.kind === 'serve');
  assert.deepEqual([command.config.name, command.warnings], ['m1', []]);
});

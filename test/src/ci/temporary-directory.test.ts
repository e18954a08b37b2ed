import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '@quorate/base/testing';
import { launch } from '../harness/launch.ts';
import { temporaryDirectory } from '../harness/process.ts';

test('a temporary directory is removed at once if no program uses it', () => {
  const directory = temporaryDirectory();
  directory.dispose();
  assert.equal(existsSync(directory.path), false);
});

test('a temporary directory stays until the programs that use it have ended', async (t) => {
  const directory = temporaryDirectory();
  const child = launch(t, process.execPath, [
    '-e',
    'setInterval(() => {}, 1000)',
    `file://${directory.path}/a`,
  ]);
  directory.dispose();
  assert.equal(existsSync(directory.path), true);
  await child.kill();
  await until(() => !existsSync(directory.path));
});

// Runs the commands of docs/SECURITY.md as one script, on free ports.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { freePort, projectRoot, temporaryDirectory } from '../harness/process.ts';
import { consoleExamples } from './console-blocks.ts';

test('the commands of SECURITY.md print what it shows', async (t) => {
  const examples = consoleExamples(readFileSync(join(projectRoot, 'docs', 'SECURITY.md'), 'utf8'));
  assert.ok(examples.length > 20);
  const directory = temporaryDirectory();
  t.after(() => directory.dispose());
  symlinkSync(join(projectRoot, 'bin'), join(directory.path, 'bin'));
  const script = ["trap 'kill $(jobs -p); wait' EXIT", ...examples.map(({ command }) => command)]
    .join('\n')
    .replaceAll(':12379', `:${await freePort()}`)
    .replaceAll(':12380', `:${await freePort()}`);
  const { stdout, stderr } = await promisify(execFile)('bash', ['-c', script], {
    cwd: directory.path,
    timeout: 240_000,
  });
  assert.equal(stdout, examples.map(({ output }) => output).join(''), `${stdout}\n${stderr}`);
});

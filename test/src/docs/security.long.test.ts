// Runs the commands of docs/SECURITY.md and docs/TLS.md, each page as one script, on free ports.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { isInstalled } from '../conformance/run-command.ts';
import { freePort, projectRoot, temporaryDirectory } from '../harness/process.ts';
import { consoleExamples } from './console-blocks.ts';

const skip = !isInstalled('openssl') && 'openssl is not installed';

for (const [page, minimumExamples] of [
  ['SECURITY.md', 20],
  ['TLS.md', 10],
] as const) {
  test(`the commands of ${page} print what the page shows`, { skip }, async (t) => {
    const examples = consoleExamples(readFileSync(join(projectRoot, 'docs', page), 'utf8'));
    assert.ok(examples.length > minimumExamples);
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
}

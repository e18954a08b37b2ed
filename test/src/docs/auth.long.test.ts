// Runs the commands of docs/AUTH.md against a member.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { freePort, projectRoot, startMember, temporaryDirectory } from '../harness/process.ts';
import { consoleExamples } from './console-blocks.ts';

const normalize = (text: string): string => text.replace(/"(time|address)":"[^"]+"/g, '$1');

test('the commands of AUTH.md print what it shows', { timeout: 120_000 }, async (t) => {
  const examples = consoleExamples(readFileSync(join(projectRoot, 'docs', 'AUTH.md'), 'utf8'));
  assert.ok(examples.length > 0);
  const directory = temporaryDirectory();
  const cwd = directory.path;
  symlinkSync(join(projectRoot, 'bin'), join(cwd, 'bin'));
  const member = await startMember({
    dataDir: join(cwd, 'data'),
    clientPort: await freePort(),
    peerPort: await freePort(),
    args: ['--bcrypt-cost=4', '--audit-log', join(cwd, 'audit.log')],
  });
  t.after(async () => {
    await member.end('SIGKILL');
    directory.dispose();
  });
  const script = examples.map(({ command }) => command.replace(':2379', `:${member.clientPort}`));
  const { stdout } = await promisify(execFile)('sh', ['-c', ['exec 2>&1', ...script, 'true'].join('\n')], {
    cwd,
  });
  assert.equal(normalize(stdout), normalize(examples.map(({ output }) => output).join('')));
});

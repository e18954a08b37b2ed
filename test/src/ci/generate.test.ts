import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

test('the Kubernetes table needs Go only if it is stale; without Go it is skipped in one line, and its check fails', (t) => {
  const tools = temporaryDirectory();
  t.after(() => tools.dispose());
  for (const path of ['scripts/kubernetes-table.mjs', 'src/kubernetes/table.ts'])
    cpSync(join(projectRoot, 'packages/admin', path), join(tools.path, path));
  const script = join(tools.path, 'scripts/kubernetes-table.mjs');
  const run = (...args: string[]) => {
    const { status, stderr } = spawnSync(process.execPath, [script, ...args], { env: { PATH: tools.path } });
    return `${status} ${stderr}`;
  };
  assert.equal(run(), '0 ', 'the table is stale; run npm run generate');
  writeFileSync(script, readFileSync(script, 'utf8').replace("RELEASES = ['", "RELEASES = ['v0.99.0', '"));
  assert.equal(run(), '0 skipped the Kubernetes table: it needs go on the PATH\n');
  writeFileSync(join(tools.path, 'go'), `#!/bin/sh\necho '{"Error":"offline"}'\nexit 1\n`, { mode: 0o755 });
  assert.equal(run(), '0 skipped the Kubernetes table: offline\n');
  assert.equal(run('--check'), '1 skipped the Kubernetes table: offline\n');
});

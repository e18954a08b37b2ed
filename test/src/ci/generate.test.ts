import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

test('without Go or its modules, the Kubernetes table is skipped in one line, and its check fails', (t) => {
  const tools = temporaryDirectory();
  t.after(() => tools.dispose());
  const run = (...args: string[]) => {
    const script = join(projectRoot, 'packages/admin/scripts/kubernetes-table.mjs');
    const { status, stderr } = spawnSync(process.execPath, [script, ...args], { env: { PATH: tools.path } });
    return `${status} ${stderr}`;
  };
  assert.equal(run(), '0 skipped the Kubernetes table: it needs go on the PATH\n');
  writeFileSync(join(tools.path, 'go'), `#!/bin/sh\necho '{"Error":"offline"}'\nexit 1\n`, { mode: 0o755 });
  assert.equal(run(), '0 skipped the Kubernetes table: offline\n');
  assert.equal(run('--check'), '1 skipped the Kubernetes table: offline\n');
});

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

test('the comparison with the last release fails if that release is not built', (t) => {
  const tools = temporaryDirectory();
  t.after(() => tools.dispose());
  const { status, stderr } = spawnSync(process.execPath, ['scripts/test/main.mjs', 'compatibility/'], {
    cwd: projectRoot,
    env: { QUORATE_TOOLS: tools.path, QUORATE_BUILT: resolve(projectRoot) },
    encoding: 'utf8',
  });
  assert.match(stderr, /^compared nothing.*\.ci\/run previous_release/);
  assert.equal(status, 1);
});

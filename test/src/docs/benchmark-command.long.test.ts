import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

const MAIN = join(projectRoot, 'bench/dist/main.js');
const tools = temporaryDirectory();
after(tools.dispose);
writeFileSync(join(tools.path, 'etcd-v2'), '');

for (const [mistake, args, env, code, message] of [
  ['an unknown option', ['v2', '--round', '1'], {}, 2, /Unknown option '--round'/],
  ['a directory to compare with', ['v2', '--against', projectRoot], {}, 2, /--against must be the path/],
  ['a named section that cannot run', ['cold-start'], { PATH: '/nonexistent' }, 1, /go is not on the PATH/],
  ['a wrong Go etcd', ['v2'], { QUORATE_TOOLS: tools.path }, 2, /etcd-v2 is not a Go etcd/],
] as const) {
  test(`the benchmark fails with one line for ${mistake}`, () => {
    const { status, stderr } = spawnSync(process.execPath, [MAIN, ...args, '--no-write'], {
      env: { ...process.env, ...env },
      encoding: 'utf8',
    });
    assert.match(stderr, message);
    assert.equal(stderr.trim().split('\n').length, 1, stderr);
    assert.equal(status, code);
  });
}

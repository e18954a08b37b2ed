import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectRoot } from '../harness/process.ts';

const MAIN = join(projectRoot, 'bench/dist/main.js');

for (const [mistake, args, env, code, message] of [
  ['an unknown option', ['v2', '--round', '1'], {}, 2, /Unknown option '--round'/],
  ['a directory to compare with', ['v2', '--against', projectRoot], {}, 2, /--against must be the path/],
  ['a named section that cannot run', ['cold-start'], { PATH: '/nonexistent' }, 1, /go is not on the PATH/],
  ['a wrong path of Go etcd', ['v2'], { GO_ETCD: '/nonexistent' }, 2, /GO_ETCD.*\/nonexistent/],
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

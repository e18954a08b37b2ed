// The arm64 archive's commands as single files, under qemu-user. `.ci/run arm64` installs it and runs this.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { root } from '../../scripts/setup.mjs';
import { EXERCISE, extractCommands, isolated, pathThrough, run } from './release-tools.mjs';

test('copies of the arm64 commands serve, back up and restore', async () => {
  const env = {
    PATH: pathThrough('qemu-aarch64-static -L /usr/aarch64-linux-gnu "$COPIES"/'),
    COPIES: await extractCommands('arm64'),
    // A missing symbol then fails at once, and not at its first call.
    LD_BIND_NOW: '1',
    ETCDCTL_COMMAND_TIMEOUT: '2m',
    ETCDCTL_DIAL_TIMEOUT: '2m',
  };
  assert.match(await run(...isolated('sh', ['-ec', EXERCISE, '-', 'etcd']), { env }), /greeting\nhello\n/);
  env.NODE_OPTIONS = `--require=${root}/test/package/startup-probe.cjs`;
  assert.match(await run('sh', ['-ec', 'etcd --version 2>&1'], { env }), /^script: etcd accepted$/m);
});

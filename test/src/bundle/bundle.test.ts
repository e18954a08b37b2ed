// The bundle in dist/, which the package ships and bin/ runs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePort, isHealthy, startMember, temporaryDirectory } from '../harness/process.ts';

test('the bundle reads non-ASCII flag values', async (t) => {
  const directory = temporaryDirectory();
  const member = await startMember({
    dataDir: directory.path,
    clientPort: await freePort(),
    peerPort: await freePort(),
    args: ['--warning-apply-duration=500µs'],
  });
  t.after(() => member.end('SIGKILL').then(directory.dispose));
  assert.ok(await isHealthy(member.clientPort));
});

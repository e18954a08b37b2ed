// This takes the real minute of CPU time, so only the release run has it.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startMember, temporaryDirectory } from '../harness/process.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

test('a member whose thread spins says so in each log, ends, and restarts with its data', {
  skip,
}, async (t) => {
  const { path, dispose } = temporaryDirectory();
  const [spin, log, dataDir] = [join(path, 'spin.cjs'), join(path, 'etcd.log'), join(path, 'data')];
  writeFileSync(spin, `process.on('SIGWINCH', function loopForever() { for (;;); });`);
  let member = await startMember({
    dataDir,
    launcher: [process.execPath, `--require=${spin}`],
    args: [`--log-outputs=stderr,${log}`],
  });
  t.after(() => member.dispose().then(dispose));
  await member.put('key', 'value');
  const spunMs = Date.now();
  member.child.expectedBug = /event loop/;
  member.signal('SIGWINCH');
  assert.equal(await member.child.ended, 'SIGKILL');
  for (const text of [await member.child.exited, readFileSync(log, 'utf8')]) {
    const { level, ts, msg } = JSON.parse(text.trimEnd().split('\n').at(-1) as string);
    assert.match(`${level} ${msg}`, /^fatal .*60 s of CPU time/);
    assert.match(msg, /was in \S*loopForever \(.*spin\.cjs:1:/);
    assert.match(text, /please report this bug/);
    assert.ok(Date.parse(ts) >= spunMs + 60_000, ts);
  }
  member = await startMember({ dataDir, clientPort: member.clientPort, peerPort: member.peerPort });
  assert.equal(await member.get('key'), 'value');
});

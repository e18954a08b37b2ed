// Stages the incidents of incidents/table.ts. Each run has namespaces of its own, because it needs the default port.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { hasGoEtcd } from '../harness/cluster.ts';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { hasCommands } from '../robustness/commands.ts';

const RUNNER = fileURLToPath(new URL('incidents/run.js', import.meta.url));
const noTools = !hasCommands('strace', 'nft', 'prlimit') && 'needs strace, nft and prlimit';

for (const kind of ['ours', 'go'] as const) {
  const skip = noIsolation || noTools || (kind === 'go' && !hasGoEtcd && 'needs Go etcd');
  test(`doctor names each incident, and its command acts on that cluster only (${kind})`, {
    skip,
  }, async (t) => {
    const directory = temporaryDirectory();
    t.after(() => directory.dispose());
    const child = spawn(...isolated(process.execPath, [RUNNER, kind]), {
      env: { ...process.env, TMPDIR: directory.path },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    t.after(() => child.kill('SIGKILL'));
    const [log, errors, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ]);
    for (const line of log.trimEnd().split('\n')) t.diagnostic(line);
    assert.equal(code, 0, errors);
  });
}

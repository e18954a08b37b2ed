// Stages the incidents of table.ts. Each run has namespaces of its own, because it needs the default port.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { isolated, noIsolation } from '../../harness/isolation.ts';
import { launch } from '../../harness/launch.ts';
import { temporaryDirectory } from '../../harness/process.ts';
import { GO_ETCD, missing } from '../../harness/tools.ts';
import { hasCommands } from '../../robustness/commands.ts';
import type { Shape } from './stage.ts';

const RUNNER = fileURLToPath(new URL('run.js', import.meta.url));
const noTools = !hasCommands('strace', 'nft', 'prlimit') && 'needs strace, nft and prlimit';

export function testIncidents(kind: Shape): void {
  const skip = noIsolation || noTools || (kind === 'go' && missing(GO_ETCD));
  test(`doctor names each incident, and its command acts on that cluster only (${kind})`, {
    skip,
  }, async (t) => {
    const directory = temporaryDirectory();
    t.after(() => directory.dispose());
    const child = launch(t, ...isolated(process.execPath, [RUNNER, kind]), { TMPDIR: directory.path });
    await child.exited;
    for (const line of child.stdout.trimEnd().split('\n')) t.diagnostic(line);
    assert.equal(await child.ended, 0, child.stderr);
  });
}

// Follows doctor's advice on clusters that have two problems at once.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { launch } from '../harness/launch.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { isExhaustive, isSelected } from '../harness/settings.ts';
import { hasCommands } from '../robustness/commands.ts';
import { PEER_HOSTS, PROBLEMS } from './pairs/problems.ts';

const RUNNER = fileURLToPath(new URL('pairs/run.js', import.meta.url));
const USUAL = [
  'half-empty pages and a member that is down',
  'a full store and a full disk',
  'a prefix quota and a learner that never started',
];
const skip = noIsolation || (!hasCommands('nft', 'fallocate') && 'needs nft and fallocate');
const names = Object.keys(PROBLEMS);

for (const pair of names.flatMap((first, at) => names.slice(at + 1).map((second) => [first, second]))) {
  const name = pair.join(' and ');
  if (!isSelected(name) || !(isExhaustive || USUAL.includes(name))) continue;
  test(`following doctor ends ${name}`, { skip }, async (t) => {
    const directory = temporaryDirectory();
    t.after(() => directory.dispose());
    const command = isolated(process.execPath, [RUNNER, ...pair], { localAddresses: PEER_HOSTS });
    const child = launch(t, ...command, { TMPDIR: directory.path });
    assert.equal(await child.ended, 0, child.stdout + child.stderr);
    t.diagnostic(child.stdout.trim().replaceAll('\n', '; '));
  });
}

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { projectRoot } from '../harness/process.ts';

type Profile = Record<string, string[]>;

const tool = (file: string) =>
  import(pathToFileURL(join(projectRoot, 'scripts', 'build', 'bundle', file)).href);

test('the startup profile has nine in ten of the functions that a start runs', async () => {
  const committed: Profile = (await tool('startup-profile.mjs')).readProfile();
  const recorded: Profile = await (await tool('record-startup.mjs')).recordStartup();
  assert.deepEqual(Object.keys(recorded), Object.keys(committed), 'a start loads other scripts');
  for (const script of ['etcd', 'etcdctl']) {
    const ran = recorded[script] ?? [];
    const missing = ran.filter((name) => !committed[script]?.includes(name));
    assert.ok(
      missing.length < ran.length / 10,
      `run \`node scripts/build/record-startup.mjs\`; ${script} lacks ${missing}`,
    );
  }
});

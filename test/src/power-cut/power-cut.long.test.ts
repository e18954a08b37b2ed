// A short selection of the cuts that main.ts makes, and three controls, in which writes must be lost.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { scratch } from '../archive/tools.ts';
import { projectRoot } from '../harness/tools.ts';
import type { ActivityName } from './activities.ts';
import type { Cut } from './cut.ts';
import { noPowerCuts, type PowerCuts, runPowerCuts } from './run.ts';

const options = { skip: noPowerCuts };
const during = (...activities: ActivityName[]): Cut[] => activities.map((name) => ['during', name]);

const RUNS: readonly PowerCuts[] = [
  {
    members: 1,
    speed: 'fast syncs',
    cuts: [...during('writes', 'snapshot', 'compaction'), ['after', 'segment change']],
  },
  { members: 1, speed: 'slow syncs', cuts: during('segment change', 'defragmentation', 'join') },
  { members: 1, speed: 'slow writes and syncs', cuts: during('writes', 'writes') },
  { members: 3, speed: 'fast syncs', cuts: during('snapshot installation') },
  { members: 3, speed: 'slow syncs', cuts: during('writes') },
  {
    members: 2,
    hasWitness: true,
    speed: 'fast syncs',
    cuts: [
      ...during('writes', 'taking the record'),
      ['after', 'taking the record'],
      ['after', 'giving the record back'],
    ],
  },
];

for (const run of RUNS) {
  test(`a cluster of ${run.members} with ${run.speed} keeps every acknowledged write`, options, async (t) => {
    for (const line of (await runPowerCuts(run)).split('\n')) t.diagnostic(line);
  });
}

test('the settings for small devices lose no acknowledged write', options, async (t) => {
  const guide = readFileSync(join(projectRoot, 'docs/DEPLOYMENT.md'), 'utf8');
  const flags: string[] = /^\$ etcd [^&]+/m.exec(guide)?.[0].match(/--\S+/g) ?? [];
  assert.ok(flags.includes('--backend-batch-interval=5s'));
  // The default, because each of the site's frequent snapshots would commit the store.
  flags.push('--snapshot-count=100000');
  const cuts = during('writes', 'writes');
  t.diagnostic(await runPowerCuts({ members: 1, speed: 'fast syncs', cuts, flags }));
});

const SYNC = 'files.fdatasyncSync(descriptor);';

const WITNESS_SYNC = 'sync=directory=>syncDirectoryAsync(nodeDisk,directory)';
const LOSS = /^AssertionError.*(revision went back|is lost|which nobody just wrote)/m;

/** Copies the build, and replaces a piece of its code. @returns its `bin/etcd` */
function changedBuild(t: TestContext, code: string, replacement: string): string {
  const directory = scratch(t);
  for (const path of ['bin', 'dist', 'package.json'])
    cpSync(join(projectRoot, path), join(directory, path), { recursive: true });
  symlinkSync(join(projectRoot, 'node_modules'), join(directory, 'node_modules'));
  const files = readdirSync(join(directory, 'dist', 'commands'))
    .map((name) => join(directory, 'dist', 'commands', name))
    .filter((file) => file.endsWith('.js') && readFileSync(file, 'utf8').includes(code));
  assert.notEqual(files.length, 0, `the build no longer has ${code}; update this test`);
  for (const file of files) writeFileSync(file, readFileSync(file, 'utf8').replace(code, replacement));
  return join(directory, 'bin', 'etcd');
}

const CONTROLS = [
  { fault: 'never syncs', speed: 'fast syncs', condition: 'false' },
  {
    fault: 'skips the sync of a slow write',
    speed: 'slow writes and syncs',
    condition: 'process.uptime() - began < 0.005',
  },
] as const;

for (const { fault, speed, condition } of CONTROLS) {
  test(`control: writes are lost if the WAL's thread ${fault}`, options, async (t) => {
    const etcd = changedBuild(t, SYNC, `if (${condition}) ${SYNC}`);
    // The run ends at the first loss.
    const cuts = Array<Cut>(10).fill(['during', 'writes']);
    await assert.rejects(runPowerCuts({ members: 1, speed, cuts, etcd }), ({ message }: Error) => {
      t.diagnostic(message.match(/^(cut|missed|AssertionError).*/gm)?.join('; ') ?? '');
      return LOSS.test(message);
    });
  });
}

test(
  "control: writes that were committed alone are lost if the witness's directory is not synced",
  options,
  async (t) => {
    const etcd = changedBuild(t, WITNESS_SYNC, 'sync=async()=>{}');
    const cuts = Array<Cut>(3).fill(['after', 'taking the record']);
    await assert.rejects(
      runPowerCuts({ members: 2, hasWitness: true, speed: 'fast syncs', cuts, etcd }),
      ({ message }: Error) => LOSS.test(message),
    );
  },
);

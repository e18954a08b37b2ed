import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { eventually } from '@quorate/base/testing';
import { AnchoredDisk } from '../../datadir/anchored-disk.ts';
import { makeDataDirs } from '../../datadir/data-dir.ts';
import type { RestartVerdict } from '../../datadir/evidence/restart-verdict.ts';
import { outcomeOf, testProcess } from '../testing/fixtures.ts';
import { reopenWithFiles } from './await-files.ts';

function setUp(t: TestContext) {
  const own = testProcess(t);
  const { dataDir, backendDir } = own.paths;
  own.writeWal();
  mkdirSync(backendDir);
  own.state.enter('resyncing', '');
  const world = {
    ...own,
    disk: new AnchoredDisk(own.paths),
    verdict: 'wait' as RestartVerdict,
    surveys: 0,
    probes: { needsRestart: false },
    signal: new AbortController().signal,
  };
  return Object.assign(world, {
    async judgeRestart() {
      world.surveys++;
      return world.verdict;
    },
    passUntil: (holds: () => boolean) =>
      eventually('the condition', 10_000, async () => {
        await own.pass(1000);
        return holds() || undefined;
      }),
    detach: () => renameSync(dataDir, `${dataDir}-away`),
    attach: () => renameSync(`${dataDir}-away`, dataDir),
  });
}

test('a restart within the process waits for its files, and exits after 30 s only if the others serve', async (t) => {
  for (const isLed of [false, true]) {
    const world = Object.assign(setUp(t), { verdict: isLed ? 'exit' : 'wait' });
    world.detach();
    const outcome = outcomeOf(reopenWithFiles(world, async () => {}));
    await world.pass(29_000);
    assert.deepEqual([outcome.isSettled, world.state.name], [false, 'waiting']);
    await world.passUntil(() => outcome.isSettled || world.surveys > 1);
    assert.deepEqual([outcome.isSettled, world.probes.needsRestart], [isLed, false]);
    world.attach();
    await world.passUntil(() => outcome.isSettled);
    assert.match(outcome.error?.message ?? 'started', isLed ? /put them back/ : /started/);
  }
});

test('if a peer runs without a quorum, it fails its liveness probe 30 s after the loss, and still recovers', async (t) => {
  const world = Object.assign(setUp(t), { verdict: 'offer' });
  const lostSinceMs = world.clock.nowMs();
  world.detach();
  await world.pass(30_000);
  const outcome = outcomeOf(reopenWithFiles({ ...world, lostSinceMs }, async () => {}));
  await world.pass();
  assert.equal(world.surveys, 1);
  await world.passUntil(() => world.probes.needsRestart);
  assert.match(world.state.reason, /restart it/);
  world.attach();
  await world.passUntil(() => outcome.isSettled);
  assert.deepEqual([outcome.error, world.probes.needsRestart], [undefined, false]);
});

test('a restart that loses its files midway creates nothing, and is repeated', async (t) => {
  const world = setUp(t);
  const attempts: boolean[] = [];
  const outcome = outcomeOf(
    reopenWithFiles(world, async (isFirst) => {
      attempts.push(isFirst);
      if (isFirst) world.detach();
      makeDataDirs(world.disk, world.paths);
    }),
  );
  await world.pass(1000);
  assert.deepEqual([outcome.isSettled, existsSync(world.paths.dataDir)], [false, false]);
  world.attach();
  await world.pass(1000);
  assert.deepEqual([outcome.isSettled, outcome.error, attempts], [true, undefined, [true, false]]);
  await assert.rejects(
    reopenWithFiles(world, () => Promise.reject(new Error('damaged'))),
    /damaged/,
  );
});

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync, symlinkSync, unlinkSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { eventually, needsUnix } from '@quorate/base/testing';
import type { MemberStanding } from '../../contracts/healing.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { AnchoredDisk } from '../../datadir/anchored-disk.ts';
import { makeDataDirs } from '../../datadir/data-dir.ts';
import { memberOf, outcomeOf, peerUrlsOf, standingOf, testProcess } from '../testing/fixtures.ts';
import { hasHealthyQuorum, reopenWithFiles } from './await-files.ts';

function setUp(t: TestContext) {
  const own = testProcess(t);
  const { dataDir, backendDir } = own.paths;
  own.writeWal();
  mkdirSync(backendDir);
  own.state.enter('resyncing', '');
  const world = {
    ...own,
    disk: new AnchoredDisk(own.paths),
    isLed: false,
    surveys: 0,
    probes: { needsRestart: false },
    signal: new AbortController().signal,
  };
  return Object.assign(world, {
    othersServe: async () => ++world.surveys > 0 && world.isLed,
    /** The verdict reads real directories. */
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
    const world = Object.assign(setUp(t), { isLed });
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

test(
  'on a path that it cannot write, it fails its liveness probe 30 s after the loss, and still recovers',
  needsUnix('symbolic links'),
  async (t) => {
    const world = setUp(t);
    const lostSinceMs = world.clock.nowMs();
    world.detach();
    symlinkSync(`${world.paths.dataDir}-unmounted`, world.paths.dataDir);
    await world.pass(30_000);
    const outcome = outcomeOf(reopenWithFiles({ ...world, lostSinceMs }, async () => {}));
    await world.pass();
    assert.equal(world.surveys, 1);
    await world.passUntil(() => world.probes.needsRestart);
    assert.match(world.state.reason, /restart it/);
    unlinkSync(world.paths.dataDir);
    world.attach();
    await world.passUntil(() => outcome.isSettled);
    assert.deepEqual([outcome.error, world.probes.needsRestart], [undefined, false]);
  },
);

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

test('peers that are silent, sick or without a quorum do not make a restart harmless', async () => {
  const members = [1, 2, 3].map((id) => memberOf(id));
  const own = { memberId: 1n, clusterId: 9n, membership: { members: () => members } } as unknown as MemberApi;
  const withThird = (fields: Partial<MemberStanding> | undefined): Promise<boolean> =>
    hasHealthyQuorum(own, async (urls) => {
      if (urls !== members[2]!.peerURLs) return standingOf(members);
      return fields === undefined ? { kind: 'silent', reason: '' } : standingOf(members, fields);
    });
  const cases = [{}, undefined, { isSick: true }, { hasQuorum: false }, { clusterId: 8n }];
  assert.deepEqual(await Promise.all(cases.map(withThird)), [true, false, false, false, false]);
});

test('a cluster that went on without the member is counted by its present voters', async () => {
  const old = [1, 2, 3].map((id) => memberOf(id));
  const own = { memberId: 1n, clusterId: 9n, membership: { members: () => old } } as unknown as MemberApi;
  const serves = (listed: number[], running = listed): Promise<boolean> =>
    hasHealthyQuorum(own, async (urls) =>
      running.some((id) => String(peerUrlsOf(id)) === String(urls))
        ? standingOf(listed.map((id) => memberOf(id)))
        : { kind: 'silent', reason: '' },
    );
  assert.deepEqual(await Promise.all([serves([2]), serves([2, 4, 5]), serves([2, 4, 5], [2])]), [
    true,
    true,
    false,
  ]);
});

test('half of the voters do not make a restart harmless', async () => {
  const members = [1, 2].map((id) => memberOf(id));
  const own = { memberId: 1n, clusterId: 9n, membership: { members: () => members } } as unknown as MemberApi;
  assert.equal(await hasHealthyQuorum(own, async () => standingOf(members)), false);
});

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import type { MemberStanding } from '../../contracts/healing.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { AnchoredDisk } from '../../datadir/anchored-disk.ts';
import { makeDataDirs } from '../../datadir/data-dir.ts';
import { memberOf, outcomeOf, standingOf, testProcess } from '../testing/fixtures.ts';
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
    signal: new AbortController().signal,
  };
  return Object.assign(world, {
    othersServe: async () => world.isLed,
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
    await world.pass(10_000);
    assert.equal(outcome.isSettled, isLed);
    world.attach();
    await world.pass(1000);
    assert.ok(outcome.isSettled);
    assert.match(outcome.error?.message ?? 'started', isLed ? /put them back/ : /started/);
  }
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

test('half of the voters do not make a restart harmless', async () => {
  const members = [1, 2].map((id) => memberOf(id));
  const own = { memberId: 1n, clusterId: 9n, membership: { members: () => members } } as unknown as MemberApi;
  assert.equal(await hasHealthyQuorum(own, async () => standingOf(members)), false);
});

// A member whose directory or peer URL has changed.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { FatalError } from '@quorate/base';
import { type MemberStanding, RelocatedData, UnusableData } from '../../contracts/healing.ts';
import { MOVE_SILENCE_MS } from '../../datadir/evidence/gate.ts';
import { LISTEN_MS, MOVE_WATCH_INTERVAL_MS, PATIENCE_MS } from '../limits.ts';
import { historyOf, memberOf, peerUrlsOf, standingOf } from '../testing/fixtures.ts';
import { DAMAGED, HISTORY, KEPT, SET_ASIDE, setUp } from '../testing/survey-world.ts';
import { homeUrls } from './home.ts';

/** Member 1 has moved here from the URL 4. */
function afterMove(t: TestContext) {
  const world = setUp(t);
  world.writeData();
  world.setRecord({ home: { directory: '5', peerURLs: peerUrlsOf(4) } });
  world.members[0] = memberOf(1, { peerURLs: peerUrlsOf(4) });
  world.standings.set(1, standingOf([], { memberId: 1n, history: HISTORY }));
  return world;
}

test('a member with data restarts without asking, and learns whether it is a copy or lacks its store', async (t) => {
  for (const isOdd of [false, true]) {
    const world = setUp(t, { hasSeparateWal: isOdd });
    world.writeData();
    world.setRecord({ home: { directory: isOdd ? '6' : '5', peerURLs: [] } });
    const { origin } = (await world.attempt()).settings;
    assert.deepEqual(
      [origin?.identity, origin?.directory === 'copy', origin?.lacksStore, world.asked],
      [undefined, isOdd, isOdd, []],
    );
  }
});

test('without --self-heal, a directory is the original only at the peer URL at which it last served', async (t) => {
  const world = setUp(t, { mayReplace: false });
  world.writeData();
  world.setRecord({ home: { directory: '5', peerURLs: peerUrlsOf(9) } });
  Object.assign(world.members[0]!, { peerURLs: peerUrlsOf(9) });
  const attempt = await world.attempt();
  assert.equal(attempt.settings.origin?.directory, 'unknown');
  await attempt.complete(world.instance);
  assert.equal((await world.attempt()).settings.origin?.directory, 'original');
});

test('a copy restarts where the cluster lists it, and the data of another member exits after a wait', async (t) => {
  const [moved, copied] = [setUp(t), setUp(t)];
  moved.writeData();
  moved.peersRun();
  await moved.attempt(new RelocatedData(memberOf(1, { peerURLs: peerUrlsOf(4) }), ''));
  assert.deepEqual([moved.data(), moved.state.name, moved.asked.includes(4)], [KEPT, 'checking', true]);
  assert.deepEqual([/evidence run a copy/, /new identity/].map(moved.logged), [1, 0]);
  const outcome = copied.next(new UnusableData('copied', ''));
  await copied.pass(PATIENCE_MS - 1);
  assert.deepEqual([outcome.isSettled, copied.logged(/waiting/)], [false, 1]);
  await copied.pass(1);
  assert.ok(outcome.error instanceof FatalError);
});

test('a member at another URL is replaced by the owner of its disk, and not by a copy', async (t) => {
  for (const isOriginal of [true, false]) {
    const world = setUp(t);
    world.writeData();
    world.setRecord({ home: { directory: isOriginal ? '5' : '6', peerURLs: [] } });
    world.members[0] = memberOf(1, { peerURLs: peerUrlsOf(4) });
    world.peersRun();
    world.next(DAMAGED);
    await world.pass(LISTEN_MS);
    assert.deepEqual(world.data(), isOriginal ? SET_ASIDE : KEPT);
  }
});

test('a member that has moved changes its URL after a silence at the old one, and records it afterwards', async (t) => {
  const world = afterMove(t);
  await (await world.attempt()).complete(world.instance);
  world.isOpen = false;
  await world.pass(MOVE_WATCH_INTERVAL_MS);
  world.isOpen = true;
  await world.pass(MOVE_SILENCE_MS);
  assert.deepEqual([world.changes, world.logged(/another peer URL/)], [[], 0]);
  world.refusal = 'update';
  await world.pass(MOVE_WATCH_INTERVAL_MS);
  assert.deepEqual(homeUrls(world), peerUrlsOf(4));
  world.refusal = undefined;
  await world.pass(MOVE_SILENCE_MS);
  assert.deepEqual(
    [world.changes, homeUrls(world), world.logged(/evidence change/), world.clock.pendingTimers],
    [['update', 'update'], peerUrlsOf(1), 2, 0],
  );
});

test('it changes its URL only if nothing suggests a clone or an order of the operator', async (t) => {
  type World = ReturnType<typeof afterMove>;
  const there = (fields: Partial<MemberStanding>) => (world: World) =>
    world.standings.set(4, standingOf([], fields));
  const cases: [string, (world: World) => unknown, 'moves' | 'warns' | 'stays'][] = [
    ['it is dialled', (world) => world.diallers.push(2n), 'stays'],
    ['it was removed', (world) => world.members.shift(), 'stays'],
    ['the original runs', there({ memberId: 1n, history: HISTORY }), 'stays'],
    ['Go etcd runs there', there({}), 'stays'],
    [
      'a process starts there',
      (world) => world.standings.set(4, { kind: 'silent', reason: '', sign: 'responded' }),
      'stays',
    ],
    ['another member runs there', there({ memberId: 5n }), 'moves'],
    ['its source runs there', there({ memberId: 1n, history: historyOf(2) }), 'moves'],
    [
      'no leader could record the move',
      (world) => Object.assign(world.instance, { hasLeader: () => false }),
      'stays',
    ],
    ['it is alone', (world) => world.members.splice(1), 'moves'],
    ['the settings name no member', (world) => world.members.splice(1, 2, memberOf(5)), 'warns'],
    [
      'the operator has set the URL',
      (world) => world.setRecord({ home: { directory: '5', peerURLs: peerUrlsOf(1) } }),
      'warns',
    ],
    [
      'its new URL leads elsewhere',
      (world) => world.standings.set(1, standingOf([], { memberId: 5n })),
      'warns',
    ],
  ];
  for (const [name, arrange, expected] of cases) {
    const world = afterMove(t);
    arrange(world);
    (await world.attempt()).end?.();
    await world.pass(2 * MOVE_SILENCE_MS);
    assert.deepEqual(
      [world.changes.length, world.logged(/another peer URL/)],
      [Number(expected === 'moves'), Number(expected === 'warns')],
      name,
    );
    world.isOpen = false;
    await world.pass(MOVE_WATCH_INTERVAL_MS);
    assert.equal(world.clock.pendingTimers, 0, name);
  }
});

// A member beside a restored or recovered cluster.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { EntryType } from '@quorate/raft';
import { computeClusterId } from '@quorate/storage';
import { UnusableData } from '../../contracts/healing.ts';
import { LISTEN_MS, START_WATCH_INTERVAL_MS, SURVEY_INTERVAL_MS } from '../limits.ts';
import { historyOf, memberOf } from '../testing/fixtures.ts';
import { HISTORY, KEPT, SET_ASIDE, setUp } from '../testing/survey-world.ts';

/** Member 1 has opened its data, and member 3 was restored alone. */
async function besideRestoredMinority(t: TestContext) {
  const world = setUp(t);
  world.writeData();
  const attempt = await world.attempt();
  attempt.settings.origin?.onOpened?.({ memberId: 1n, clusterId: 9n });
  world.thirdIsRestored();
  return { world, attempt };
}

test('a member of the old cluster still counts against a restored minority after it has fallen silent', async (t) => {
  const world = setUp(t);
  world.peersRun({ hasQuorum: false });
  world.thirdIsRestored();
  world.next();
  await world.pass();
  world.standings.delete(2);
  await world.pass(2 * LISTEN_MS);
  assert.match(world.state.reason, /restored minority/);
});

test('a member keeps asking whether it was removed until its attempt is over', async (t) => {
  for (const ending of ['none', 'complete', 'end'] as const) {
    const { world, attempt } = await besideRestoredMinority(t);
    world.isOpen = ending === 'none';
    await world.pass(START_WATCH_INTERVAL_MS);
    assert.match(world.state.reason, /0\.3:2380 was restored from a backup/);
    if (ending !== 'none') await attempt[ending]?.(world.instance);
    world.peersRun({ removed: [1n] });
    await world.pass(START_WATCH_INTERVAL_MS);
    assert.deepEqual(
      [world.ending.signal.reason?.trouble, world.asked.length],
      ending === 'none' ? ['removed', 4] : [undefined, 2],
    );
  }
});

test('a retired pair is not told that a restored minority leaves it in place', async (t) => {
  const { world } = await besideRestoredMinority(t);
  world.isOpen = true;
  await world.pass(START_WATCH_INTERVAL_MS);
  assert.match(world.state.reason, /restored minority/);
  world.witness = { problem: 'retired' };
  await world.pass(START_WATCH_INTERVAL_MS);
  assert.doesNotMatch(world.state.reason, /restored minority/);
});

test('a survivor keeps its data beside a restored minority that has grown, and gives way to a restored majority', async (t) => {
  for (const founders of [[2n], [2n, 3n]]) {
    const world = setUp(t);
    world.writeData();
    await world.attempt();
    world.peersRun({
      members: [memberOf(2), memberOf(3)],
      clusterId: computeClusterId(founders),
      history: { ...historyOf(2, HISTORY), kind: 'restored' },
    });
    await world.pass(START_WATCH_INTERVAL_MS);
    assert.deepEqual(
      [
        world.ending.signal.reason?.trouble,
        /0\.2:2380 belongs to a restored minority/.test(world.state.reason),
      ],
      founders.length === 1 ? [undefined, true] : ['superseded', false],
    );
  }
});

test('a member that has applied more than a recovery knew of keeps its data, and waits', async (t) => {
  const recovered = { ...historyOf(2), kind: 'recovered' as const, ancestors: [HISTORY.id!] };
  const write = (index: number) => ({ index, term: 2, type: EntryType.EntryNormal, data: new Uint8Array(1) });
  const entries = [write(1), write(2), { ...write(3), data: new Uint8Array(0) }];
  for (const { index, isNamed } of combinations({ index: [1, 2], isNamed: [true, false] })) {
    const world = setUp(t);
    world.writeWal(1n, entries);
    if (isNamed) world.setHistory(HISTORY);
    const point = {
      historyId: recovered.id!,
      predecessor: isNamed ? HISTORY.id! : '',
      last: { index, term: 2 },
    };
    world.members.shift();
    world.peersRun({ history: recovered, removed: [1n], recoveryPoints: [point] });
    const outcome = world.next(new UnusableData(isNamed ? 'superseded' : 'removed', ''));
    await world.pass(2 * LISTEN_MS);
    // An election's entry is no loss.
    assert.deepEqual([outcome.isSettled, world.data()], index === 1 ? [false, KEPT] : [true, SET_ASIDE]);
    assert.equal(world.reception?.standing().keepsWritesBeyond, index === 1 ? recovered.id : undefined);
    if (index === 1)
      assert.match(
        world.state.reason,
        /up to index 2 .* after index 1 .*etcdutl recover.* --bump-revision 2000000000".*"mv /,
      );
    world.ending.abort();
    await world.pass(SURVEY_INTERVAL_MS);
  }
});

test("a survivor's command raises the revision above that of a cluster that was recovered twice", async (t) => {
  const first = historyOf(2, HISTORY);
  const world = setUp(t);
  world.writeWal(1n, [{ index: 1, term: 2, type: EntryType.EntryNormal, data: new Uint8Array(1) }]);
  world.setHistory(HISTORY);
  const point = { historyId: first.id!, predecessor: HISTORY.id!, last: { index: 0, term: 0 } };
  world.members.shift();
  world.peersRun({ history: historyOf(3, first), removed: [1n], recoveryPoints: [point] });
  world.next(new UnusableData('superseded', ''));
  await world.pass(2 * LISTEN_MS);
  assert.match(world.state.reason, /etcdutl recover .* --bump-revision 3000000000"/);
  world.ending.abort();
  await world.pass(SURVEY_INTERVAL_MS);
});

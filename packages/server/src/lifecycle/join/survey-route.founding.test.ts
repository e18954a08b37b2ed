// What an empty member waits for before it founds a cluster.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { UnusableData } from '../../contracts/healing.ts';
import {
  ARCHIVE_CHECK_MS,
  CALLER_MEMORY_MS,
  LISTEN_MS,
  MAX_LEARNED_PEERS,
  SURVEY_INTERVAL_MS,
} from '../limits.ts';
import { peerUrlsOf } from '../testing/fixtures.ts';
import { DAMAGED, HISTORY, PLAN, setUp } from '../testing/survey-world.ts';

test('empty members found a cluster once they have listened, and offer that only if they may', async (t) => {
  const world = setUp(t);
  world.peersAreEmpty();
  const outcome = world.next(new UnusableData('blank', ''));
  await world.pass(LISTEN_MS - 1);
  assert.deepEqual([world.state.name, world.reception?.standing().founds], ['waiting', PLAN.clusterId]);
  await world.pass(1);
  const { origin } = outcome.value!.settings;
  assert.deepEqual(
    [origin?.identity?.founding, origin?.foundedWith, world.state.name],
    [PLAN, ['2', '3'], 'founding'],
  );
  assert.equal(world.logged(/new identity/), 0);

  for (const failure of [undefined, DAMAGED]) {
    const other = setUp(t, { mayFound: failure !== undefined });
    other.peersAreEmpty();
    const waiting = other.next(failure);
    await other.pass(2 * LISTEN_MS);
    assert.deepEqual([waiting.isSettled, other.reception?.standing().founds], [false, undefined]);
    other.ending.abort(new Error('stopped'));
    await other.pass(SURVEY_INTERVAL_MS);
    assert.deepEqual([waiting.error?.message, other.reception], ['stopped', undefined]);
  }
});

test('a record alone does not keep a member from founding a cluster', async (t) => {
  const world = setUp(t);
  world.setHistory(HISTORY);
  world.peersAreEmpty();
  assert.equal((await world.attempt()).settings.origin?.identity?.founding, PLAN);
});

test('a caller from the planned cluster delays the founding for as long as it is remembered', async (t) => {
  const world = setUp(t);
  world.peersAreEmpty();
  const outcome = world.next();
  await world.pass();
  world.reception?.dialled(8n, peerUrlsOf(4));
  for (let id = 10; id < 20 + MAX_LEARNED_PEERS; id++)
    world.reception?.dialled(PLAN.clusterId, peerUrlsOf(id));
  await world.pass(1000);
  world.reception?.dialled(PLAN.clusterId, peerUrlsOf(10));
  await world.pass(CALLER_MEMORY_MS);
  assert.deepEqual(
    [outcome.isSettled, world.asked.includes(4), new Set(world.asked).size],
    [false, false, 2 + MAX_LEARNED_PEERS],
  );
  await world.pass(SURVEY_INTERVAL_MS);
  assert.equal(world.state.name, 'founding');
});

test('a cluster is founded only if the archive was empty after the last wait', async (t) => {
  let inspect = (): boolean => assert.fail('no access');
  const world = setUp(t, { archiveHoldsData: async () => inspect() });
  world.peersAreEmpty();
  const outcome = world.next();
  await world.pass(LISTEN_MS);
  assert.match(world.state.reason, /cannot tell whether the archive holds data: no access/);
  inspect = () => {
    world.standings.delete(3);
    return false;
  };
  await world.pass(1000);
  inspect = () => true;
  world.peersAreEmpty();
  await world.pass(2 * LISTEN_MS);
  assert.ok(world.reception, 'the others still need its response');
  await world.pass(1000);
  assert.match(String(outcome.error), /the archive holds data/);

  const empty = setUp(t, { archiveHoldsData: async () => false });
  empty.peersAreEmpty();
  assert.equal((await empty.attempt()).settings.origin?.identity?.founding, PLAN);
});

test('a silent archive delays the founding, without end only with --self-heal, and a stop founds nothing', async (t) => {
  const archiveHoldsData = (signal: AbortSignal) =>
    new Promise<boolean>((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
  for (const { mayReplace, stops } of combinations({ mayReplace: [false, true], stops: [false, true] })) {
    const world = setUp(t, { archiveHoldsData, mayReplace });
    world.peersAreEmpty();
    const outcome = world.next();
    await world.pass(ARCHIVE_CHECK_MS - 1000);
    assert.equal(outcome.isSettled, false);
    if (stops) world.ending.abort(new Error('stopped'));
    await world.pass(ARCHIVE_CHECK_MS);
    const founds = !mayReplace && !stops;
    assert.deepEqual(
      [outcome.value !== undefined, world.logged(/without a look at its archive/), outcome.isSettled],
      [founds, Number(founds), founds || stops],
    );
  }
});

// --self-heal between the decisions of decide.ts: what it observes, and what it does to the cluster and to the disk.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError, FatalError } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { UnusableData } from '../../contracts/healing.ts';
import { makeDataDirs } from '../../datadir/data-dir.ts';
import { LISTEN_MS, SLOW_SURVEY_AFTER_MS, SURVEY_INTERVAL_MS } from '../limits.ts';
import { historyOf, memberOf, outcomeOf, peerUrlsOf, standingOf } from '../testing/fixtures.ts';
import { added, DAMAGED, HISTORY, KEPT, PLAN, SET_ASIDE, setUp } from '../testing/survey-world.ts';
import { homeUrls } from './home.ts';
import { isJoining, knownPeers } from './known-peers.ts';

test('data is set aside only after its member was removed and a learner was added, through each peer in turn', async (t) => {
  const world = setUp(t);
  world.writeData();
  world.peersRun();
  world.refusal = 'remove';
  const outcome = world.next(DAMAGED);
  await world.pass();
  assert.match(world.state.reason, /cannot remove the former identity 1: refused/);
  assert.ok(knownPeers(world).confirmed.flat().includes(peerUrlsOf(3)[0]!));
  world.refusal = 'addLearner';
  await world.pass(SURVEY_INTERVAL_MS);
  assert.deepEqual(world.data(), KEPT);
  world.refusal = undefined;
  await world.pass(SURVEY_INTERVAL_MS);
  assert.deepEqual(world.changes, ['remove via 2', 'remove via 3', 'addLearner via 3', 'addLearner via 2']);
  assert.deepEqual(
    [world.data(), outcome.value?.settings.origin?.identity?.memberId, world.state.reason],
    [SET_ASIDE, 7n, 'catching up as the learner 7'],
  );
  assert.deepEqual(
    [/evidence remove a member/, /evidence set data aside/, /needs a new identity/].map(world.logged),
    [1, 1, 1],
  );
});

test('without room for a second copy, or beside another history, nothing is changed', async (t) => {
  for (const { isAdded, isFull } of combinations({ isAdded: [false, true], isFull: [false, true] })) {
    const world = setUp(t);
    world.writeData();
    if (isAdded) world.members[0] = added(false);
    if (isFull) world.disk.space = () => ({ freeBytes: 0, totalBytes: 1 });
    world.peersRun(isFull ? {} : { history: historyOf(2) });
    await assert.rejects(world.attempt(DAMAGED), isFull ? /no room/ : /does not continue the history/);
    assert.deepEqual([world.changes, world.data()], [[], KEPT]);
  }
});

test('a process that cannot reach its own URL claims it once the cluster has dialled it', async (t) => {
  const world = setUp(t);
  world.peersRun();
  world.standings.set(1, { kind: 'silent', reason: '' });
  const outcome = world.next();
  for (const clusterId of [8n, 9n]) {
    await world.pass(LISTEN_MS);
    assert.deepEqual(world.changes, []);
    world.reception?.dialled(clusterId, peerUrlsOf(2));
  }
  await world.pass(SURVEY_INTERVAL_MS);
  assert.deepEqual([outcome.isSettled, world.logged(/aside/)], [true, 0]);
});

test("an operator's place is taken as it is, and a WAL that may hold its vote is kept", async (t) => {
  for (const { owner, isLearner, mayFound } of combinations({
    owner: [1n, 7n],
    isLearner: [false, true],
    mayFound: [false, true],
  })) {
    const world = setUp(t, { mayFound });
    world.writeWal(owner);
    world.members[0] = added(isLearner);
    world.peersRun();
    world.diallers = [2n, 3n];
    const attempt = await world.attempt(new UnusableData('blank', ''));
    assert.deepEqual(world.data(), owner === 7n ? KEPT : SET_ASIDE);
    assert.equal(world.state.reason, `catching up as the ${isLearner ? 'learner' : 'member'} 7`);
    assert.equal(isJoining(world), isLearner && mayFound);
    await Promise.all([attempt.complete(world.instance), world.pass(1000)]);
    assert.deepEqual(world.changes, isLearner && mayFound ? ['promote via 2'] : []);
    assert.deepEqual([/stays one until/, /takes up disk space/].map(world.logged), [
      Number(isLearner && !mayFound),
      Number(owner !== 7n),
    ]);
  }
});

test('a learner is promoted once most voters have dialled it, and only through a quorum that lists it', async (t) => {
  const world = setUp(t);
  world.peersRun();
  const attempt = await world.attempt();
  world.changes.length = 0;
  world.diallers = [2n, 7n];
  const outcome = outcomeOf(attempt.complete(world.instance));
  await world.pass(1000);
  assert.match(world.state.reason, /have not connected/);
  world.diallers.push(3n);
  for (const fields of [{ hasQuorum: false }, { clusterId: 8n }, { members: [memberOf(2)] }]) {
    world.peersRun(fields);
    await world.pass(SURVEY_INTERVAL_MS);
    assert.match(world.state.reason, /has no quorum/);
  }
  world.peersRun();
  world.refusal = 'promote';
  await world.pass(SURVEY_INTERVAL_MS);
  assert.ok(isJoining(world) && !outcome.isSettled);
  world.refusal = undefined;
  await world.pass(1000);
  attempt.end?.();
  assert.deepEqual(world.changes, ['promote via 3', 'promote via 2']);
  assert.deepEqual(
    [outcome, isJoining(world), world.isConnected, homeUrls(world)],
    [{ isSettled: true, value: undefined }, false, false, peerUrlsOf(1)],
  );
});

test('neither another failure, nor the removal of a serving member, nor an unmounted disk is healed', async (t) => {
  const [other, removed] = [new FatalError('port in use'), new UnusableData('removed', '')];
  const [failing, idle] = [setUp(t, { whenRemoved: 'fail', hasSeparateWal: true }), setUp(t)];
  assert.deepEqual([failing.route.heals(other), failing.route.heals(removed)], [false, true]);
  failing.disk.removeTree(failing.paths.walDir);
  failing.disk.makeDirectory = (path) => assert.fail(new DiskError('EACCES', 'mkdir', path));
  await assert.rejects(failing.attempt(DAMAGED), /may not be mounted/);
  const outcomes = [failing.next(other), failing.next(removed, true), idle.next(removed, true)];
  await idle.pass(LISTEN_MS);
  assert.deepEqual(
    outcomes.map(({ error }) => error),
    [other, removed, undefined],
  );
  assert.deepEqual([idle.state.name, idle.reception?.standing().kind, idle.asked], ['halted', 'waiting', []]);
  idle.ending.abort(other);
  await idle.pass();
  assert.deepEqual([outcomes[2]?.error, idle.reception], [other, undefined]);
});

test('a waiting member restarts on files that appear, once they have stopped growing', async (t) => {
  for (const { absent, peers } of combinations({
    absent: ['both', 'WAL', 'store'] as const,
    peers: ['without a quorum', 'with a quorum', 'empty'] as const,
  })) {
    const world = setUp(t, { hasSeparateWal: true });
    const growStore = (bytes: number): void => {
      const file = world.disk.open(world.paths.boltPath, 'replace');
      file.write(new Uint8Array(bytes), 0, bytes, 0);
      file.close();
    };
    makeDataDirs(world.disk, world.paths);
    if (absent === 'WAL') growStore(1);
    if (absent === 'store') world.writeWal();
    const outcome = world.next(
      { both: undefined, WAL: DAMAGED, store: new UnusableData('no store', '') }[absent],
    );
    await world.pass(LISTEN_MS);
    if (absent !== 'store') world.writeWal();
    world.setHistory(HISTORY);
    if (peers === 'empty') world.peersAreEmpty();
    else world.peersRun({ hasQuorum: peers === 'with a quorum' });
    for (const bytes of [2, 3, 4]) {
      growStore(bytes);
      await world.pass(SURVEY_INTERVAL_MS);
      assert.equal(outcome.isSettled, false);
    }
    await world.pass(LISTEN_MS);
    const origin = outcome.value?.settings.origin;
    assert.deepEqual(
      [world.state.name, origin?.identity, origin?.lacksStore, world.changes, world.data()],
      ['checking', undefined, false, [], KEPT],
      `${absent} absent, peers ${peers}`,
    );
  }
});

test('founders that take three seconds to respond found a cluster in the end', async (t) => {
  const world = setUp(t, { mayReplace: false });
  world.peersAreEmpty();
  world.responseMs = 3000;
  const outcome = world.next();
  await world.pass(SLOW_SURVEY_AFTER_MS - 1000);
  assert.match(world.state.reason, /does not respond/);
  await world.pass(10_000);
  assert.ok(outcome.value?.settings.origin?.identity?.founding, world.state.reason);
});

test('a member that a peer has listed as started founds nothing after that peer has stopped', async (t) => {
  for (const isInvited of [false, true]) {
    const world = setUp(t, { mayReplace: false });
    const members = PLAN.members.map((one) => ({ ...one, clientURLs: ['client'] }));
    world.standings.set(3, standingOf(members, { clusterId: PLAN.clusterId, hasQuorum: false }));
    const outcome = world.next();
    await world.pass(1000);
    const own = world.reception!.standing();
    assert.ok(own.kind === 'waiting' && own.founds === undefined);
    world.peersAreEmpty();
    const founder = { clusterId: PLAN.clusterId, isPristine: true, foundedWith: [own.token] };
    if (isInvited) world.standings.set(2, standingOf(PLAN.members, founder));
    await world.pass(5000);
    assert.match(String(outcome.error), /its data is gone/);
  }
});

test('a refused member exits at once when all its peers are empty, even if they refuse to found too', async (t) => {
  const world = setUp(t, { mayReplace: false });
  const members = PLAN.members.map((one) => ({ ...one, clientURLs: ['client'] }));
  world.standings.set(3, standingOf(members, { clusterId: PLAN.clusterId, hasQuorum: false }));
  const outcome = world.next();
  await world.pass(1000);
  world.peersAreEmpty();
  world.standings.set(2, { kind: 'waiting', token: '2', founds: undefined });
  await world.pass(1000);
  assert.ok(world.reception, 'it responds until the other one has seen it too');
  await world.pass(4000);
  assert.match(String(outcome.error), /its data is gone/);
});

test('a member that a running quorum has refused exits without a delay', async (t) => {
  const world = setUp(t, { mayReplace: false });
  const members = PLAN.members.map((one) => ({ ...one, clientURLs: ['client'] }));
  world.standings.set(3, standingOf(members, { clusterId: PLAN.clusterId }));
  const outcome = world.next();
  await world.pass(SURVEY_INTERVAL_MS);
  assert.match(String(outcome.error), /its data is gone.*member remove/);
});

test('a member that its archive refuses keeps responding for the other founders, also beside a pristine one', async (t) => {
  const world = setUp(t, { mayReplace: false, archiveHoldsData: async () => true });
  world.peersAreEmpty();
  world.standings.set(
    3,
    standingOf(PLAN.members, { clusterId: PLAN.clusterId, isPristine: true, hasQuorum: false }),
  );
  const outcome = world.next();
  await world.pass(1000);
  assert.ok(!outcome.isSettled);
  await world.pass(4000);
  assert.match(String(outcome.error), /the archive holds data/);
});

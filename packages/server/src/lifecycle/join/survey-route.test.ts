// --self-heal between the decisions of decide.ts: what it observes, and what it does to the cluster and to the disk.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DiskError, FatalError } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { EntryType } from '@quorate/raft';
import { type ClusterMember, computeClusterId, foundCluster } from '@quorate/storage';
import { type MemberStanding, RelocatedData, UnusableData } from '../../contracts/healing.ts';
import { hasData, makeDataDirs } from '../../datadir/data-dir.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { MOVE_SILENCE_MS } from '../../datadir/evidence/gate.ts';
import {
  ARCHIVE_CHECK_MS,
  CALLER_MEMORY_MS,
  LISTEN_MS,
  MAX_LEARNED_PEERS,
  MOVE_WATCH_INTERVAL_MS,
  PATIENCE_MS,
  START_WATCH_INTERVAL_MS,
  SURVEY_INTERVAL_MS,
} from '../limits.ts';
import { setAsideDirectories } from '../local-data.ts';
import type { HealNetwork, Reception, RouteParts } from '../parts.ts';
import type { Attempt, Instance } from '../route.ts';
import { historyOf, memberOf, outcomeOf, peerUrlsOf, standingOf, testProcess } from '../testing/fixtures.ts';
import { homeUrls } from './home.ts';
import { isJoining, knownPeers } from './known-peers.ts';
import { SurveyRoute } from './survey-route.ts';

const HISTORY = historyOf(1);
const DAMAGED = new UnusableData('damaged log', 'the WAL is damaged');
const PLAN = foundCluster(new Map([1, 2, 3].map((id) => [`m${id}`, peerUrlsOf(id)])), 'token', 'm1');
const added = (isLearner: boolean): ClusterMember =>
  memberOf(7, { name: '', peerURLs: peerUrlsOf(1), clientURLs: [], isLearner });

function setUp(
  t: TestContext,
  settings: Partial<RouteParts> & { hasSeparateWal?: boolean; whenRemoved?: 'fail' } = {},
) {
  const own = testProcess(t, settings);
  const world = {
    ...own,
    members: [1, 2, 3].map((id) => memberOf(id)),
    memberId: 1n,
    diallers: [] as bigint[],
    changes: [] as string[],
    refusal: undefined as string | undefined,
    reception: undefined as Reception | undefined,
    isConnected: false,
    isOpen: true,
    witness: undefined as object | undefined,
    ending: new AbortController(),
  };
  const { members, standings, changes, ending } = world;
  const find = (id: bigint) => members.find((one) => one.id === id);
  const network: HealNetwork = {
    seeds: async () => ({ ownUrls: peerUrlsOf(1), others: [2, 3].map(peerUrlsOf), plan: PLAN }),
    async ask(urls) {
      world.isConnected = true;
      return (
        (sharesUrl(urls, own.peerURLs) && !standings.has(1) && world.reception?.standing()) || own.ask(urls)
      );
    },
    async change(via, change) {
      changes.push(`${change.kind} via ${String(via.urls).at(-6)}`);
      if (world.refusal === change.kind) throw new Error('refused');
      if (change.kind === 'addLearner') members.push(added(true));
      else if (change.kind === 'promote') Object.assign(find(change.id)!, { isLearner: false });
      else members.splice(members.indexOf(find(change.id)!), 1);
      return members;
    },
    async listen(reception) {
      world.reception = reception;
      return () => Object.assign(world, { reception: undefined });
    },
    disconnect: () => Object.assign(world, { isConnected: false }),
  };
  const instance = {
    get member() {
      return {
        memberId: world.memberId,
        clusterId: 9n,
        membership: { members: () => members, member: find },
        witnessStatus: () => world.witness,
        isLearner: () => find(world.memberId)?.isLearner,
      };
    },
    wasDialledBy: (id: bigint) => world.diallers.includes(id),
    async changePeerUrls(peerURLs: string[]) {
      changes.push('update');
      if (world.refusal === 'update') throw new Error('refused');
      Object.assign(find(1n)!, { peerURLs });
    },
  } as unknown as Instance;
  const route = new SurveyRoute(
    {
      ...own,
      network,
      mayReplace: true,
      mayFound: true,
      archiveHoldsData: undefined,
      identifyDirectory: () => '5',
      ...settings,
    },
    settings.whenRemoved ?? 'wait',
  );
  const next = (failure?: Error, hasServed = false) =>
    outcomeOf(
      route.next({
        failure,
        hasServed,
        signal: ending.signal,
        fail: (error) => ending.abort(error),
        instance: () => (world.isOpen ? instance : undefined),
      }),
    );
  return Object.assign(world, {
    route,
    instance,
    next,
    async attempt(failure?: Error): Promise<Attempt> {
      const outcome = next(failure);
      await own.pass(LISTEN_MS);
      assert.ok(outcome.value, outcome.error ?? own.state.reason);
      assert.deepEqual([world.reception, world.isConnected], [undefined, false]);
      world.memberId = outcome.value.settings.origin?.identity?.memberId ?? 1n;
      outcome.value.settings.origin?.onOpened?.({ memberId: world.memberId, clusterId: 9n });
      return outcome.value;
    },
    peersRun(fields: Partial<MemberStanding> = {}): void {
      for (const id of [2, 3]) standings.set(id, standingOf(members, { history: HISTORY, ...fields }));
    },
    peersAreEmpty(): void {
      for (const id of [2, 3]) standings.set(id, { kind: 'waiting', token: `${id}`, founds: PLAN.clusterId });
    },
    writeData(): void {
      own.writeWal();
      own.setHistory(HISTORY);
    },
    data: () => ({
      isInPlace: hasData(own.disk, own.paths),
      setAside: setAsideDirectories(own.disk, own.paths).length,
    }),
  });
}

const KEPT = { isInPlace: true, setAside: 0 };
const SET_ASIDE = { isInPlace: false, setAside: 1 };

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

test('a member of the old cluster still counts against a restored minority after it has fallen silent', async (t) => {
  const world = setUp(t);
  world.peersRun({ hasQuorum: false });
  world.standings.set(
    3,
    standingOf([memberOf(3)], { history: { ...historyOf(2, HISTORY), kind: 'restored' } }),
  );
  world.next();
  await world.pass();
  world.standings.delete(2);
  await world.pass(2 * LISTEN_MS);
  assert.match(world.state.reason, /restored minority/);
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

test('a member keeps asking whether it was removed until its attempt is over', async (t) => {
  for (const ending of ['none', 'complete', 'end'] as const) {
    const world = setUp(t);
    world.writeData();
    const attempt = await world.attempt();
    attempt.settings.origin?.onOpened?.({ memberId: 1n, clusterId: 9n });
    world.standings.set(
      3,
      standingOf([memberOf(3)], { history: { ...historyOf(2, HISTORY), kind: 'restored' } }),
    );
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
  const world = setUp(t);
  world.writeData();
  const attempt = await world.attempt();
  attempt.settings.origin?.onOpened?.({ memberId: 1n, clusterId: 9n });
  world.standings.set(
    3,
    standingOf([memberOf(3)], { history: { ...historyOf(2, HISTORY), kind: 'restored' } }),
  );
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

/** Member 1 has moved here from the URL 4. */
function afterMove(t: TestContext) {
  const world = setUp(t);
  world.writeData();
  world.setRecord({ home: { directory: '5', peerURLs: peerUrlsOf(4) } });
  world.members[0] = memberOf(1, { peerURLs: peerUrlsOf(4) });
  world.standings.set(1, standingOf([], { memberId: 1n, history: HISTORY }));
  return world;
}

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

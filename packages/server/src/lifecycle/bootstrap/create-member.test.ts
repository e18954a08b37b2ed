// What a start accepts of the files and flags that it finds, and what it writes before Raft runs.

import assert from 'node:assert/strict';
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { FatalError, systemClock } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { ConfState, Entry, V2Request, WalMetadata } from '@quorate/proto';
import {
  type ClusterMember,
  foundCluster,
  foundingEntries,
  MemoryBackend,
  readMemberLog,
  Snapshotter,
  Wal,
  WalRemains,
  writeConsistentIndex,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { MemberOrigin } from '../../contracts/healing.ts';
import { readLog } from '../../datadir/read-log.ts';
import { readHistory, readRecord, updateRecord } from '../../datadir/record.ts';
import { silentLogger } from '../../logging/logger.ts';
import type { Member } from '../../member/member.ts';
import type { MemberOverrides } from '../../member/testing/bare-member.ts';
import { TestPlace } from '../../member/testing/fixtures.ts';
import type { StagedIndex } from '../../peer/snapshot-files/intake.ts';
import { parseInitialCluster } from '../../state/membership/urls.ts';
import { WrongHistoryError } from '../../state/membership/wrong-history.ts';
import { RESTART } from '../join/find-place.ts';
import { recoverMember } from '../recover/recover.ts';
import {
  checkOpened,
  historyOf,
  memberOf,
  outcomeOf,
  peerUrlsOf,
  standingOf,
  testProcess,
} from '../testing/fixtures.ts';
import { forcesNewCluster, recordForce } from './forgotten-force.ts';
import { compareAddresses, unresolvedNames } from './resolve.ts';
import { startFromStore } from './start-from-store.ts';

const FLAGS = { name: 'm1', initialAdvertisePeerUrls: peerUrlsOf(1), initialCluster: `m1=${peerUrlsOf(1)}` };
const putAt = (index: number, term = 2): Entry =>
  Entry.create({
    index,
    term,
    data: V2Request.encode(V2Request.create({ ID: 1n, method: 'PUT', path: `/1/key-${index}` })),
  });
const v2KeysOf = (data: Uint8Array): string =>
  String(
    [
      ...new Set(
        Buffer.from(data)
          .toString()
          .match(/(?<=key-)\d/g),
      ),
    ].sort(),
  );

function setUp(t: TestContext) {
  const own = testProcess(t);
  const place = new TestPlace({ ...own, directory: own.paths.dataDir });
  return {
    ...own,
    place,
    log: () => readMemberLog(own.disk, own.paths.walDir, own.paths.snapDir),
    /** Starts a member, lets it apply its log, and stops it. */
    async run(options: MemberOverrides = {}): Promise<Member> {
      const flags = { ...FLAGS, ...options };
      const starting = place.start({
        logger: own.logger,
        walSegmentBytes: 2 ** 15,
        beforeStart: ({ members }) => checkOpened(own, members, flags),
        ...flags,
      });
      // A repeated --force-new-cluster first waits for the other members.
      for (const start = outcomeOf(starting); options.forceNewCluster && !start.isSettled;)
        await own.pass(100);
      const member = await starting;
      await own.pass(200);
      for (const stop = outcomeOf(member.stop()); !stop.isSettled;) await own.pass(10);
      return member;
    },
  };
}

test('a founder needs no sign that it has run before, and keeps the IDs of its empty WAL', async (t) => {
  const { run, disk, paths } = setUp(t);
  const initialCluster = `${FLAGS.initialCluster},m2=${peerUrlsOf(2)}`;
  const { local } = foundCluster(parseInitialCluster(initialCluster), 'etcd-cluster', 'm1');
  updateRecord(disk, paths, { hasRun: true });
  disk.makeDirectory(paths.backendDir);
  await assert.rejects(run(), /had data/);
  assert.equal(Wal.exists(disk, paths.walDir), false);
  disk.removeTree(paths.backendDir);
  updateRecord(disk, paths, {
    refusal: { reason: 'superseded', message: '' },
    catchUp: 0,
    recovering: { copy: '', from: '' },
  });
  await assert.rejects(
    run({ initialCluster, openBackend: () => assert.fail('EIO') }),
    /cannot open the key-value store/,
  );
  await assert.rejects(run(), /belongs to member .* but --initial-cluster/);
  assert.equal((await run({ initialCluster })).memberId, local.id);
  assert.deepEqual(
    [readRecord(disk, paths).catchUp !== undefined, readHistory(disk, paths.memberDir)?.originIndex],
    [false, 2],
  );
});

test("a sole founder's empty WAL keeps its IDs at another URL, unless it has had data or gains founders", async (t) => {
  const { run, disk, paths, clock } = setUp(t);
  const { local, clusterId } = foundCluster(parseInitialCluster(FLAGS.initialCluster), 'etcd-cluster', 'm1');
  const metadata = WalMetadata.encode(WalMetadata.create({ nodeID: local.id, clusterID: clusterId }));
  Wal.create(disk, paths.walDir, metadata, { clock, segmentBytes: 2 ** 15 }).close();
  const moved = { initialAdvertisePeerUrls: peerUrlsOf(4), initialCluster: `m1=${peerUrlsOf(4)}` };
  await assert.rejects(
    run({ ...moved, initialCluster: `${moved.initialCluster},m2=${peerUrlsOf(2)}` }),
    /belongs to member/,
  );
  updateRecord(disk, paths, { hasRun: true });
  await assert.rejects(run(moved), /had data/);
  updateRecord(disk, paths, { hasRun: undefined });
  const member = await run(moved);
  assert.deepEqual([member.memberId, member.clusterId], [local.id, clusterId]);
});

test('--self-heal learns why its data is unusable, and its identity replaces the flags', async (t) => {
  const { disk, paths, run, writeWal } = setUp(t);
  const onOpened = t.mock.fn();
  const identity = {
    memberId: 1n,
    clusterId: 9n,
    remotes: [],
    founding: { local: memberOf(1), clusterId: 9n, members: [memberOf(1)] },
  };
  const origin = { ...RESTART, identity, onOpened, lacksStore: true };
  writeWal();
  await assert.rejects(run({ origin: RESTART, initialClusterState: 'existing' }), { trouble: 'blank' });
  await assert.rejects(
    run({ origin: RESTART, stagedIndex: { position: { index: 1, term: 1 } } as StagedIndex }),
    FatalError,
  );
  updateRecord(disk, paths, { hasRun: true });
  await assert.rejects(run({ origin }), /had data/);
  updateRecord(disk, paths, { hasRun: undefined });
  assert.deepEqual([(await run({ origin })).memberId, onOpened.mock.callCount()], [1n, 1]);
  await assert.rejects(run({ origin }), { trouble: 'no store' });
  await assert.rejects(
    run({ origin: RESTART, selfHeal: {} as never, name: 'm2', initialAdvertisePeerUrls: peerUrlsOf(2) }),
    {
      trouble: 'copied',
    },
  );
});

test('data counts as a copy only if the flags name another member, or --self-heal has more evidence', async (t) => {
  const own = testProcess(t);
  const COPY: MemberOrigin = { ...RESTART, directory: 'copy' };
  const pair = [memberOf(1), memberOf(2)];
  // A member that has just joined has not published its name.
  const unnamed = [memberOf(1, { name: '' }), memberOf(2)];
  const cases: [name: string, url: number, MemberOrigin | undefined, ClusterMember[], trouble?: string][] = [
    ['m2', 2, undefined, pair, 'copied'],
    ['m2', 3, undefined, pair],
    ['m3', 2, undefined, pair],
    ['m1', 2, undefined, [memberOf(1), memberOf(2, { name: 'm1' })]],
    ['m1', 2, RESTART, [memberOf(1), memberOf(2, { name: 'm1' })], 'copied'],
    ['m2', 1, COPY, [memberOf(1, { peerURLs: [1, 4].flatMap(peerUrlsOf) }), memberOf(2)]],
    ['m3', 3, RESTART, pair, 'copied'],
    ['m3', 3, COPY, [memberOf(1)]],
    ['m1', 3, RESTART, pair],
    ['m1', 3, COPY, pair, 'relocated'],
    ['m2', 2, COPY, [memberOf(2)]],
    ['m2', 2, COPY, unnamed, 'copied'],
    ['m3', 3, COPY, unnamed, 'relocated'],
    ['m3', 3, RESTART, unnamed],
    ['m2', 2, undefined, unnamed],
  ];
  for (const [name, url, origin, members, trouble] of cases) {
    const flags = { name, initialAdvertisePeerUrls: peerUrlsOf(url), origin, selfHeal: origin };
    const checking = checkOpened(own, members, flags);
    await (trouble === undefined ? checking : assert.rejects(checking, { trouble }));
  }
});

test('without --self-heal, a renamed member or a copy at another URL asks its peers, unless it is alone', async (t) => {
  const own = testProcess(t);
  for (const [name, directory, members, asks] of [
    ['m9', 'original', 2, true],
    ['m1', 'copy', 2, true],
    ['m1', 'unknown', 2, true],
    ['m1', 'original', 2, false],
    ['m9', 'copy', 1, false],
    // The peers have confirmed its place.
    ['m9', undefined, 2, false],
  ] as const) {
    const flags = { name, initialAdvertisePeerUrls: peerUrlsOf(9), origin: { directory } };
    const checking = checkOpened(own, [memberOf(1), memberOf(2)].slice(0, members), flags);
    await (asks ? assert.rejects(checking, { trouble: 'relocated' }) : checking);
  }
});

test('a superseded member starts only by force, which begins a history once, and an interrupted recovery never', async (t) => {
  const { run, writeWal, setHistory, disk, paths, logged, standings } = setUp(t);
  writeWal(1n, foundingEntries([memberOf(1), memberOf(2)]));
  setHistory(historyOf(1));
  assert.equal((await run()).membership.members().length, 2);
  updateRecord(disk, paths, { refusal: { reason: 'superseded', message: '' } });
  await assert.rejects(run(), WrongHistoryError);
  recordForce(disk, paths, silentLogger);
  standings.set(2, standingOf([]));
  await assert.rejects(
    run({
      forceNewCluster: true,
      selfHeal: {} as never,
    }),
    /would now remove .* first, and run .* --clear forced/,
  );
  standings.clear();
  assert.equal(forcesNewCluster(disk, paths, silentLogger, { forceNewCluster: true, selfHeal: {} }), false);
  for (const forceNewCluster of [true, true, false])
    assert.equal((await run({ forceNewCluster })).membership.members().length, 1);
  assert.deepEqual(
    [
      readHistory(disk, paths.memberDir)?.history.ancestors,
      ...[/removed the other members.* 2$/, /removed the other/, /dropping|ignored/].map(logged),
    ],
    [[historyOf(1).id], 1, 1, 0],
  );
  updateRecord(disk, paths, { recovering: { copy: 'before-recover-1', from: '' } });
  await assert.rejects(run({ forceNewCluster: true }), /interrupted/);
});

test("another member's history is ignored, and Go etcd's database is never passed over", async (t) => {
  const { run, writeWal, setHistory, paths, logged } = setUp(t);
  writeWal(2n, foundingEntries([memberOf(1), memberOf(2, { name: '' })]));
  setHistory(historyOf(1));
  await run({ discovery: { kind: 'v2' } as never, beforeStart: async () => {} });
  assert.deepEqual([/ignored a history/, /discovery is ignored/].map(logged), [1, 1]);
  await assert.rejects(run({ openBackend: () => assert.fail('EIO') }), /cannot open the key-value store/);
  writeFileSync(paths.boltPath, '');
  await assert.rejects(run(), /must be imported/);
});

test('a torn WAL leaves a doubt, and one that lacks what the store has applied is refused in a cluster', async (t) => {
  const { run, writeWal, disk, paths } = setUp(t);
  const founders = foundingEntries([memberOf(1), memberOf(2)]);
  writeWal(1n, [...founders, putAt(3)]);
  await run();
  assert.equal(readRecord(disk, paths).catchUp !== undefined, false);
  const segment = join(paths.walDir, disk.list(paths.walDir).find((name) => name.endsWith('.wal'))!);
  const { wal } = Wal.openAndRead(disk, paths.walDir, { index: 0, term: 0 }, { clock: systemClock });
  wal.save({ term: 2, vote: 2n, commit: 3 }, [putAt(4)]);
  wal.close();
  truncateSync(segment, readFileSync(segment).indexOf('key-4'));
  await run();
  assert.equal(readRecord(disk, paths).catchUp, 0);
  rmSync(segment);
  writeWal(1n, founders);
  await assert.rejects(run(), /the log has lost entries/);
});

test("the lost snapshot file of a recovery is written again, with that moment's v2 keys", async (t) => {
  const own = setUp(t);
  const { run, writeWal, place, disk, paths, log } = own;
  writeWal(1n, [...foundingEntries([memberOf(1), memberOf(2)]), putAt(3)]);
  await run();
  await recoverMember({
    ...own,
    dataDir: paths.dataDir,
    bumpRevision: 0,
    openBackend: (_path, options) => (place.backend = place.backend!.crash(options)),
  });
  await run();
  for (const name of disk.list(paths.snapDir)) if (name.endsWith('.snap')) rmSync(join(paths.snapDir, name));
  await run();
  assert.deepEqual([log().snapshot?.metadata.index, v2KeysOf(log().snapshot!.data)], [4, '3']);
});

test('a start from the store keeps the newest v2 data and the entries that continue it, and no vote of an older term', async (t) => {
  // The WAL ends at index 2 of term 2, and the store is at index 4.
  const cases: [
    term: number,
    snapshotAt: number,
    tail: Entry[],
    v2Keys: string,
    kept: number,
    lastTerm: number,
  ][] = [
    [2, 2, [], '2', 0, 2],
    [3, 4, [], '', 0, 3],
    [2, 5, [putAt(4), putAt(5), putAt(6, 3)], '2,4', 2, 3],
    [2, 3, [putAt(3), putAt(4), putAt(5), putAt(7)], '4', 1, 2],
    [3, 2, [putAt(4), putAt(5, 3)], '2,4', 0, 3],
    [3, 2, [putAt(5)], '2', 0, 3],
  ];
  for (const [term, snapshotAt, tail, ...expected] of cases) {
    const own = setUp(t);
    const { disk, paths, clock } = own;
    own.writeWal(1n, [...foundingEntries([memberOf(1)]), putAt(2)]);
    const snapshotter = new Snapshotter(disk, paths.snapDir);
    const opened = {
      ...readLog(disk, paths.walDir, snapshotter, { clock }),
      memberId: 1n,
      clusterId: 9n,
      wasTruncated: tail.length > 0,
    };
    snapshotter.save({
      data: new V2Store().save(),
      metadata: { index: snapshotAt, term: 2, confState: ConfState.create() },
    });
    const backend = new MemoryBackend({ clock, onError: assert.ifError });
    writeConsistentIndex(backend, 4, term);
    t.mock.reset();
    t.mock.method(WalRemains, 'ofBrokenTail', () => ({
      lastIndex: tail.at(-1)!.index,
      termAt: (index: number) => tail.find((entry) => entry.index === index)?.term,
      entries: (from: number, to: number) => tail.filter(({ index }) => from < index && index <= to),
      gaps: (_from: number, to: number) => (to === 7 ? [{ first: 6 }] : []),
    }));
    const syncs = t.mock.method(opened.wal, 'sync');
    await startFromStore({ host: own, paths } as never, opened as never, backend, snapshotter);
    assert.ok(syncs.mock.callCount() > 0);
    opened.wal.close();
    const { snapshot, contents } = own.log();
    assert.deepEqual([v2KeysOf(snapshot!.data), contents.entries.length, contents.hardState.term], expected);
    assert.equal(contents.hardState.vote, contents.hardState.term === 2 ? 2n : 0n);
  }
});

test('URLs are the same if each stands for an address of the other list', async () => {
  const cases: [string, string, boolean][] = [
    ['http://localhost:1', 'http://127.0.0.1:1', true],
    ['http://[0::1]:1', 'http://[::1]:1', true],
    ['unix://a:1', 'unix:a:1', true],
    ['http://localhost:1', 'https://127.0.0.1:1', false],
    ['http://localhost:1,http://127.0.0.1:1', 'http://127.0.0.1:1', false],
    ['http://localhost:1,http://127.0.0.1:1', 'http://127.0.0.1:1,http://127.0.0.1:2', false],
  ];
  for (const [a, b, isSame] of cases) {
    assert.deepEqual(await compareAddresses(a.split(','), b.split(',')), { isSame, unresolved: [] });
    assert.deepEqual(await unresolvedNames(a.split(',')), []);
  }
});

// An old member gives up its data if it has applied nothing after the point, so the point must not cover a dropped entry.
for (const { commit, snapshotAt } of combinations({ commit: [3, 4, 5, 6], snapshotAt: [0, 3] })) {
  test(`the point of a forced recovery is the last entry that it keeps: ${commit} of 6, snapshot at ${snapshotAt}`, async (t) => {
    const { run, writeWal, setHistory, disk, paths } = setUp(t);
    const entries = [
      ...foundingEntries([memberOf(1), memberOf(2)]),
      putAt(3),
      putAt(4, 3),
      putAt(5, 3),
      putAt(6, 4),
    ];
    writeWal(1n, entries.slice(0, 3));
    setHistory(historyOf(1));
    await run(snapshotAt === 0 ? {} : { snapshotCount: 2 });
    assert.equal(readMemberLog(disk, paths.walDir, paths.snapDir).snapshot?.metadata.index ?? 0, snapshotAt);
    const { wal } = Wal.openAndRead(disk, paths.walDir, { index: 0, term: 0 }, { clock: systemClock });
    wal.save({ term: 5, vote: 0n, commit }, entries.slice(3));
    wal.close();
    await run({ forceNewCluster: true });
    const points = readRecord(disk, paths).recoveryPoints ?? [];
    assert.deepEqual(
      points.map(({ predecessor, last }) => [predecessor, last]),
      [[historyOf(1).id, { index: commit, term: entries[commit - 1]?.term }]],
    );
  });
}

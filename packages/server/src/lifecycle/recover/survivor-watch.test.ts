// The two sides of a restored minority that has grown. The survivor's warning is all that protects writes newer than the backup.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { inspect } from 'node:util';
import { combinations } from '@quorate/base/testing';
import { type ClusterMember, computeClusterId, type History } from '@quorate/storage';
import type { MemberStanding, Standing } from '../../contracts/healing.ts';
import { survivorHash } from '../../datadir/evidence/history-rules.ts';
import { REMINDER_INTERVAL_MS, SIBLING_WATCH_INTERVAL_MS } from '../limits.ts';
import { historyOf, memberOf, peerUrlsOf, standingOf, testProcess } from '../testing/fixtures.ts';
import { watchSurvivors } from './survivor-watch.ts';

const OLD = historyOf(1);
const RESTORED: History = { ...historyOf(2, OLD), kind: 'restored' };
const membersOf = (...ids: number[]): ClusterMember[] => ids.map((id) => memberOf(id));

/** The old cluster, as its survivor reports it. */
const SURVIVOR = standingOf(membersOf(1, 2, 3), { history: OLD, hasQuorum: false });

/** A cluster that was restored on `founders`, and now has the members `ids`. */
const restored = (founders: bigint[], ids: number[]): MemberStanding =>
  standingOf(membersOf(...ids), { history: RESTORED, clusterId: computeClusterId(founders) });

/** Member 1 of the cluster `view`. */
function watching(
  t: TestContext,
  view: MemberStanding,
  { leader = 0n, hasSeparateWal = false, selfHeals = false, away = 0n } = {},
) {
  const own = testProcess(t, { hasSeparateWal });
  const reports: string[][] = [];
  const recovered: string[][] = [];
  const failures: Error[] = [];
  const member = {
    memberId: 1n,
    reportFailure: (error: Error) => failures.push(error),
    clusterId: view.clusterId,
    membership: { members: () => view.members, isRemoved: (id: bigint) => id === 5n },
    agreement: { history: () => view.history },
    leaderId: () => leader,
    witnessStatus: () => undefined,
  };
  const end = watchSurvivors(
    { ...own, selfHeals, formerUrls: () => peerUrlsOf(4), isConnected: (id) => id !== away },
    member as never,
    (found) => {
      reports.push([...found.restored]);
      recovered.push([...found.recovered]);
    },
  );
  return { ...own, member, reports, recovered, failures, end };
}

test('a survivor without a leader warns only of a restored minority that has grown into its majority', async (t) => {
  const peers: [what: string, Standing, isGrown: boolean][] = [
    ['a grown minority', restored([2n], [2, 3]), true],
    ['a minority', restored([2n], [2]), false],
    ['a restored majority', restored([2n, 3n], [2, 3]), false],
    ['another cluster', { ...restored([2n], [2, 3]), history: historyOf(3) }, false],
    ['another survivor', SURVIVOR, false],
    ['an empty process', { kind: 'waiting', token: '', founds: undefined }, false],
  ];
  for (const [what, peer, isGrown] of peers)
    for (const leader of [0n, 3n]) {
      const own = watching(t, SURVIVOR, { leader });
      own.standings.set(2, peer);
      await own.pass(SIBLING_WATCH_INTERVAL_MS);
      assert.deepEqual(
        [own.asked, own.logged(/^\S+0\.2:2380 belongs to a restored minority/), own.logged(/./), own.reports],
        leader === 0n ? [[2, 3], Number(isGrown), Number(isGrown), [[]]] : [[], 0, 0, [[]]],
        what,
      );
    }
});

test("the survivor's advice names its own directories, and sets its data aside instead of deleting it", async (t) => {
  for (const hasSeparateWal of [false, true]) {
    const own = watching(t, SURVIVOR, { hasSeparateWal });
    own.standings.set(3, restored([2n], [2, 3]));
    await own.pass(SIBLING_WATCH_INTERVAL_MS);
    const recover = hasSeparateWal
      ? /recover --data-dir \S+data'? --wal-dir \S+wal'? --bump-revision 2000000000"/
      : /recover --data-dir \S+data'? --bump-revision 2000000000"/;
    const setAside = /"mv \S+member'? \S+member\.set-aside-1{16}'?"/;
    assert.deepEqual([recover, setAside].map(own.logged), [1, 1]);
  }
});

test('a restored member reports the peers that it left out and that still run its predecessor', async (t) => {
  for (const row of combinations({
    history: [RESTORED, { ...RESTORED, id: undefined }, historyOf(2, OLD)],
    isMember: [false, true],
    peerHistory: [OLD, RESTORED, historyOf(3), undefined],
    peerMembers: [membersOf(1, 2, 3), membersOf(3, 4, 5)],
    leader: [0n, 1n],
  })) {
    const { history, isMember, peerHistory, peerMembers, leader } = row;
    const own = watching(t, { ...restored([1n], isMember ? [1, 3] : [1]), history }, { leader });
    own.standings.set(3, standingOf(peerMembers, { history: peerHistory }));
    await own.pass(SIBLING_WATCH_INTERVAL_MS);
    const isSurvivor = history === RESTORED && !isMember && peerHistory === OLD && peerMembers[0]?.id === 1n;
    assert.deepEqual(
      [own.reports.flat(), own.logged(/restored without \S+0\.3:2380/), own.logged(/./)],
      isSurvivor ? [peerUrlsOf(3), 1, 1] : [[], 0, 0],
    );
  }
});

test('a recovered member reports the former members that wait with writes which its recovery lacks', async (t) => {
  const history = historyOf(2, OLD);
  const own = watching(t, standingOf(membersOf(1), { history }), { leader: 1n });
  const empty = { kind: 'waiting', token: '', founds: undefined } as const;
  own.standings.set(2, empty).set(3, { ...empty, keepsWritesBeyond: historyOf(3).id });
  own.standings.set(4, { ...empty, keepsWritesBeyond: history.id });
  await own.pass(SIBLING_WATCH_INTERVAL_MS);
  assert.deepEqual([own.recovered.at(-1), own.logged(/recovered without \S+0\.4:2380/)], [peerUrlsOf(4), 1]);
  own.standings.set(4, empty).set(2, { ...empty, keepsWritesBeyond: history.id });
  await own.pass(SIBLING_WATCH_INTERVAL_MS);
  assert.deepEqual(own.recovered.at(-1), peerUrlsOf(2));
});

test('a recovered member reports a survivor that waits at the URL of a disconnected member, and asks no connected one', async (t) => {
  const history = historyOf(2, OLD);
  const own = watching(t, standingOf(membersOf(1, 2, 3, 4), { history }), { leader: 1n, away: 2n });
  own.standings.set(2, { kind: 'waiting', token: '', founds: undefined, keepsWritesBeyond: history.id! });
  await own.pass(SIBLING_WATCH_INTERVAL_MS);
  assert.deepEqual([own.asked, own.recovered], [[2], [peerUrlsOf(2)]]);
});

test('a self-healing member without a leader gives way to a recovered cluster whose members are all new to it', async (t) => {
  const twice = historyOf(3, historyOf(2, OLD));
  for (const row of combinations({
    selfHeals: [true, false],
    leader: [0n, 4n],
    at: [2, 4],
    hasQuorum: [true, false],
  })) {
    const { selfHeals, leader, at, hasQuorum } = row;
    const own = watching(t, { ...SURVIVOR, members: membersOf(1, 2, 4) }, { selfHeals, leader });
    own.standings.set(
      at,
      standingOf([memberOf(7, { peerURLs: peerUrlsOf(at) })], { history: twice, hasQuorum }),
    );
    await own.pass(SIBLING_WATCH_INTERVAL_MS);
    // Only stored data names the address of member 4.
    assert.equal(
      own.failures.length,
      Number(selfHeals && leader === 0n && at === 2 && hasQuorum),
      inspect(row),
    );
  }
});

test('a recovered test copy at a configured URL does not replace a cluster that has no leader for a while', async (t) => {
  // The copy responds at the URL of member 3.
  for (const row of combinations({ copied: [2, 3, 5], isElection: [true, false] })) {
    const own = watching(t, SURVIVOR, { selfHeals: true });
    const history = { ...historyOf(2, OLD), survivors: [survivorHash(peerUrlsOf(row.copied))] };
    own.standings.set(3, standingOf(membersOf(row.copied), { history, memberId: BigInt(row.copied) }));
    if (row.isElection) own.standings.set(2, SURVIVOR);
    await own.pass(SIBLING_WATCH_INTERVAL_MS);
    // A member's own data, recovered at its own URL while the quorum is lost, is a real recovery.
    assert.equal(own.failures.length, Number(row.copied === 3 && !row.isElection), inspect(row));
  }
});

test('a test copy does not replace a recovered cluster whose election begins while a member asks', async (t) => {
  const view = standingOf(membersOf(1, 2, 3), { history: historyOf(2, OLD) });
  const own = watching(t, view, { selfHeals: true, leader: 2n, away: 3n });
  const history = { ...historyOf(3, view.history), survivors: [survivorHash(peerUrlsOf(3))] };
  own.standings.set(2, view).set(3, standingOf(membersOf(3), { history, memberId: 3n }));
  own.member.leaderId = () => (own.asked.length === 0 ? 2n : 0n);
  await own.pass(2 * SIBLING_WATCH_INTERVAL_MS);
  assert.deepEqual(own.failures, []);
  own.standings.delete(2);
  await own.pass(SIBLING_WATCH_INTERVAL_MS);
  assert.equal(own.failures.length, 1);
});

test('a member gives way to one that has joined a recovered cluster, although the survivor is gone', async (t) => {
  const own = watching(t, SURVIVOR, { selfHeals: true });
  const history = { ...historyOf(2, OLD), survivors: [survivorHash(peerUrlsOf(2))] };
  own.standings.set(3, standingOf([memberOf(7, { peerURLs: peerUrlsOf(3) })], { history, memberId: 7n }));
  await own.pass(SIBLING_WATCH_INTERVAL_MS);
  assert.equal(own.failures.length, 1);
});

test('the warning is repeated at an interval, and the report is withdrawn once the survivor has gone', async (t) => {
  const own = watching(t, restored([1n], [1, 2]), { leader: 1n });
  own.standings.set(3, SURVIVOR);
  await own.pass(REMINDER_INTERVAL_MS);
  assert.deepEqual([own.logged(/restored without/), own.reports.at(-1)], [1, peerUrlsOf(3)]);
  await own.pass(SIBLING_WATCH_INTERVAL_MS);
  assert.equal(own.logged(/restored without/), 2);
  own.standings.delete(3);
  await own.pass(2 * REMINDER_INTERVAL_MS);
  assert.deepEqual([own.logged(/restored without/), own.reports.at(-1)], [2, []]);
});

test('a watch that ends, also while it asks, withdraws its report and leaves no timer', async (t) => {
  for (const isAsking of [false, true]) {
    const own = watching(t, restored([1n], [1, 2]), { leader: 1n });
    own.standings.set(3, SURVIVOR);
    await own.pass(SIBLING_WATCH_INTERVAL_MS);
    if (isAsking) own.clock.step(own.clock.nowMs() + SIBLING_WATCH_INTERVAL_MS);
    own.end();
    await own.pass();
    assert.deepEqual(
      [own.reports, own.asked.length, own.clock.pendingTimers],
      [[peerUrlsOf(3), []], isAsking ? 2 : 1, 0],
    );
  }
});

// Two survivors that were each recovered: at their first starts, and once both serve.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { DiskError } from '@quorate/base';
import { MemoryBackend } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { MemberStanding, Roster, SurvivorPosition } from '../../contracts/healing.ts';
import { contentsOf } from '../../datadir/evidence/sibling-rules.ts';
import type { WrongHistoryError } from '../../state/membership/wrong-history.ts';
import { ownFormerPeers } from '../decision/first-start.ts';
import { isJoining } from '../join/known-peers.ts';
import { SIBLING_WATCH_INTERVAL_MS, SURVEY_INTERVAL_MS } from '../limits.ts';
import { checkOpened, historyOf, memberOf, outcomeOf, standingOf, testProcess } from '../testing/fixtures.ts';
import { watchSiblings } from './sibling-watch.ts';
import { completeRecovery, recordRecovery, survivorPosition } from './survivor-position.ts';

const OLD = historyOf(1);
const [OWN, OTHER] = [historyOf(2, OLD), historyOf(3, OLD)];

function positionOf(index: number, fields: Partial<SurvivorPosition> = {}): SurvivorPosition {
  const last = { index, term: 2 };
  return { historyId: OTHER.id, predecessor: OLD.id, last, lastWrite: last, hasStarted: true, ...fields };
}

const sibling = (index: number, fields: Partial<MemberStanding> = {}): MemberStanding =>
  standingOf([memberOf(2), memberOf(5, { isLearner: true })], {
    history: OTHER,
    recovery: positionOf(index, { isUnchanged: true }),
    ...fields,
  });

/** Member 1 of three, recovered at index 10. */
function setUp(t: TestContext, options = {}) {
  const own = testProcess(t, options);
  const members = [memberOf(1), memberOf(4, { isLearner: true })];
  const failures: string[] = [];
  const member = {
    kv: { revision: 5 },
    v2: new V2Store(),
    backend: new MemoryBackend({ clock: own.clock, onError: assert.ifError }),
    membership: { members: () => members },
    agreement: { history: () => OWN },
    isStopping: () => failures.length > 0,
    reportFailure: ({ reason }: WrongHistoryError) => failures.push(reason),
  };
  own.setHistory(OWN);
  const former = [1, 2, 3].map((id) => memberOf(id));
  for (const index of [10, 99])
    recordRecovery(own.disk, own.paths, former, positionOf(index, { historyId: OWN.id }));
  completeRecovery(own.disk, own.paths, contentsOf(5, member.v2, member.backend));
  const start = (roster?: Roster) => {
    const ask = roster ? async () => ({ kind: 'silent', reason: 'stopping', roster }) as const : own.ask;
    const initialCluster = String(former.map(({ name, peerURLs }) => `${name}=${peerURLs}`));
    return checkOpened({ ...own, ask }, [memberOf(1)], { initialCluster });
  };
  return { ...own, member, members, failures, start, watch: () => watchSiblings(own, member as never) };
}

test('a serving survivor rejoins a sibling only if that has all its writes, and remembers why it stopped', async (t) => {
  const grown = { members: [memberOf(2), memberOf(3)] };
  const cases: [peers: MemberStanding[], writes: number, reason?: string][] = [
    [[sibling(10)], 0, 'sibling'],
    [[sibling(11)], 1, 'refused'],
    [[sibling(9)], 0],
    [[sibling(9, grown)], 0, 'refused'],
    [[sibling(9, { ...grown, recovery: undefined }), sibling(11, grown)], 0, 'sibling'],
    [[sibling(11, { hasQuorum: false })], 0],
    [[sibling(11, { history: historyOf(4) })], 0],
  ];
  for (const [peers, writes, reason] of cases) {
    const own = setUp(t);
    const end = own.watch();
    await own.pass();
    assert.deepEqual(own.asked, [2, 3]);
    own.member.kv.revision += writes;
    for (const [at, peer] of peers.entries()) own.standings.set(2 + at, peer);
    await own.pass(2 * SIBLING_WATCH_INTERVAL_MS);
    assert.deepEqual([own.failures, own.record().refusal?.reason], [reason ? [reason] : [], reason]);
    assert.deepEqual(
      [isJoining(own), own.logged(/evidence give way/) === 1, !survivorPosition(own.disk, own.paths)],
      Array(3).fill(reason !== undefined),
    );
    end();
    assert.equal(own.clock.pendingTimers, 0);
  }
});

test('a survivor that grows or stops while it asks does not give way', async (t) => {
  for (const grows of [false, true]) {
    const own = setUp(t);
    own.standings.set(2, sibling(11));
    const end = own.watch();
    own.clock.step(own.clock.nowMs());
    if (grows) own.members.push(memberOf(6));
    else end();
    await own.pass(SIBLING_WATCH_INTERVAL_MS);
    assert.deepEqual([own.failures, own.asked], [[], [2, 3]]);
  }
});

test('a survivor gives way only once it could record that', async (t) => {
  const own = setUp(t);
  own.standings.set(2, sibling(11));
  own.watch();
  t.mock.method(own.disk, 'rename', () => assert.fail(new DiskError('ENOSPC', 'rename', '')), { times: 1 });
  await own.pass();
  assert.deepEqual(own.failures, []);
  await own.pass(SIBLING_WATCH_INTERVAL_MS);
  assert.deepEqual(own.failures, ['sibling']);
});

test('a survivor that cannot compare its data for another reason than the disk stops, and records nothing', async (t) => {
  const own = setUp(t);
  const error = new Error('the store is unreadable');
  const reportFailure = t.mock.method(own.member, 'reportFailure');
  t.mock.method(own.member.backend, 'get', () => assert.fail(error));
  own.standings.set(2, sibling(11));
  own.watch();
  await own.pass(2 * SIBLING_WATCH_INTERVAL_MS);
  assert.deepEqual(
    [reportFailure.mock.calls.map((call) => call.arguments[0]), own.record().refusal !== undefined],
    [[error], false],
  );
});

test('a first start waits for a worse survivor to decide, and is checked only once', async (t) => {
  const own = setUp(t);
  own.standings.set(2, {
    kind: 'waiting',
    token: '',
    founds: undefined,
    recovery: positionOf(9, { hasStarted: false }),
  });
  own.standings.set(
    3,
    sibling(11, {
      history: historyOf(4),
      committed: { index: 11, term: 2 },
      recovery: positionOf(11, { predecessor: '' }),
    }),
  );
  const outcome = outcomeOf(own.start());
  await own.pass(1000);
  assert.equal(outcome.isSettled, false);
  own.standings.delete(2);
  await own.pass(SURVEY_INTERVAL_MS);
  assert.equal(survivorPosition(own.disk, own.paths)?.hasStarted, true);
  own.standings.set(2, sibling(11));
  await own.start();
  assert.equal(own.logged(/evidence replace a history/), 1);
});

test('beside a running majority, a recovery names the copy that undoes it, and a restore is refused until it has run', async (t) => {
  const running = { clusterId: 9n, members: [1, 2, 3].map((id) => memberOf(id)) };
  for (const hasSeparateWal of [false, true]) {
    const own = setUp(t, { hasSeparateWal });
    await assert.rejects(
      own.start(running),
      /was recovered, .* until you decide\. To keep .* stop them, run .* --clear refusal/,
    );
    for (const number of [9, 10, 11])
      own.disk.makeDirectory(join(own.paths.dataDir, `before-recover-${number}`));
    const list = own.disk.list.bind(own.disk);
    if (hasSeparateWal) own.disk.list = (path) => list(path).toReversed();
    await assert.rejects(
      own.start(running),
      hasSeparateWal ? /-11.member in its place, and exchange/ : /-11.member in its place\./,
    );
    own.setRecord({ formerPeers: undefined });
    own.setHistory({ ...OWN, kind: 'restored', id: undefined });
    await assert.rejects(
      own.start(running),
      /was restored, .* until you decide\. To keep .* stop them, move/,
    );
    own.setHistory({ ...OWN, kind: 'restored' });
    await own.start(running);
  }
});

test('a copy at another address asks only the former peers that its settings name', () => {
  assert.deepEqual(ownFormerPeers({ peerURLs: ['d'], listed: ['b', 'e'] }, ['a', 'b', 'c']), ['b']);
});

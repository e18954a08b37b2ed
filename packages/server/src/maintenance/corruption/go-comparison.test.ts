import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import type { MvccStore } from '@quorate/storage';
import { GoComparison } from './go-comparison.ts';
import { GO_COMPARISON_MS, GO_RECHECK_MS } from './limits.ts';
import { openCluster, put } from './testing/fixtures.ts';
import { judge } from './verdict.ts';

const APPLIED_INDEX = 100;

async function beside(t: TestContext) {
  const cluster = await openCluster(2);
  t.after(() => cluster.close());
  cluster.putAll('a', '1');
  const [own, go] = cluster.stores as [MvccStore, MvccStore];
  const clock = new FakeClock();
  const differs = new Map<bigint, boolean>();
  const goIds = new Set([2n]);
  const goComparisons = { agreed: 0, differed: 0, inconclusive: 0, revision: 0, newRevisions: 0, sinceMs: 0 };
  const onReady = (listener: () => void) => {
    listener();
    return () => {};
  };
  const member = {
    ...cluster.member,
    appliedIndex: () => APPLIED_INDEX,
    goComparisons,
    onReady,
    runsGo: (id: bigint) => goIds.has(id),
  };
  const comparison = new GoComparison({ ...cluster.asking, member }, clock, differs, async () => {});
  comparison.stop();
  const round = async (pauseMs = GO_COMPARISON_MS) => {
    assert.equal(await comparison.run(), pauseMs);
    clock.advance(pauseMs);
    return differs.get(2n);
  };
  return { cluster, own, go, goIds, round, goComparisons, clock };
}

test('other keys are reported once confirmed, without an alarm, until the member is gone', async (t) => {
  const { cluster, own, go, goIds, round } = await beside(t);
  assert.equal(await round(), false);
  put(own, 'b', '1');
  put(go, 'b', '2');
  assert.equal(await round(GO_RECHECK_MS), false);
  cluster.putAll('c', '1');
  assert.equal(await round(), true);
  cluster.silent.add(2n);
  assert.equal(await round(), true);
  assert.deepEqual(cluster.alarms, []);
  goIds.clear();
  assert.equal(await round(GO_RECHECK_MS), undefined);
});

test('comparisons are counted, and only those that agree advance the revision', async (t) => {
  const { cluster, own, go, round, goComparisons, clock } = await beside(t);
  clock.advance(1000);
  const sinceMs = clock.wallMs();
  await round();
  assert.equal(goComparisons.newRevisions, 0, 'the keys that it started with');
  cluster.putAll('a', '2');
  const { revision } = go;
  put(own, 'b', '1');
  await round();
  put(go, 'b', '2');
  await round(GO_RECHECK_MS);
  await round();
  cluster.silent.add(2n);
  await round();
  assert.deepEqual(goComparisons, {
    agreed: 2,
    differed: 1,
    inconclusive: 2,
    revision,
    newRevisions: 1,
    sinceMs,
  });
});

test('a write that only the Go member applied is reported', async (t) => {
  const { go, round } = await beside(t);
  put(go, 'b', '1');
  await round(GO_RECHECK_MS);
  assert.equal(await round(), true);
});

test('a Go member that lags is reported only when it stands still', async (t) => {
  const { own, go, round } = await beside(t);
  for (const key of 'bcd') put(own, key, '1');
  for (const key of 'bc') {
    put(go, key, '1');
    assert.equal(await round(), false);
  }
  assert.equal(await round(), true);
  put(go, 'd', '1');
  assert.equal(await round(), false);
});

test('a Go member that stands still counts as different only once its hash differs', async (t) => {
  const { cluster, own, go, round, goComparisons } = await beside(t);
  put(own, 'b', '1');
  assert.deepEqual([await round(), await round()], [false, true]);
  put(go, 'b', '1');
  assert.deepEqual([await round(), goComparisons.differed], [false, 0]);
  put(own, 'skipped', '1');
  assert.deepEqual([await round(), await round()], [false, true]);
  cluster.putAll('c', '1');
  assert.deepEqual([await round(), await round(), goComparisons.differed], [true, true, 1]);
});

test('a Go member that was restored without the bump is reported, although it advances', async (t) => {
  const { cluster, own, round } = await beside(t);
  for (let count = 0; count <= APPLIED_INDEX; count++) put(own, 'a', '1');
  await own.compact(own.revision);
  await round(GO_RECHECK_MS);
  cluster.putAll('b', '1');
  const error = t.mock.method(cluster.asking.logger, 'error');
  assert.equal(await round(), true);
  assert.match(JSON.stringify(error.mock.calls[0]?.arguments), /different --bump-revision/);
});

test('a compaction is no difference', async (t) => {
  const { cluster, own, go, round } = await beside(t);
  cluster.putAll('a', '2');
  await own.compact(own.revision);
  assert.equal(await round(), undefined);
  await go.compact(go.revision);
  assert.deepEqual([await round(), await round()], [false, false]);
});

test('Go members together have one vote against a Quorate member', () => {
  const hash = (value: number) => ({ hash: value, revision: 1, compactRevision: 0 });
  const others = new Map([2n, 3n].map((id) => [id, hash(2)]));
  assert.equal(judge(hash(1), others, 3, () => true).kind, 'unclear');
  assert.equal(judge(hash(1), others, 3, (id) => id === 2n).kind, 'corrupt');
  assert.equal(judge(hash(2), others, 3, () => true).kind, 'sound');
});

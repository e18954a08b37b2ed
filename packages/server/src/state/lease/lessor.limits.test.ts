import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  LEASE_CHECKPOINT_ENTRIES_PER_TICK,
  LEASE_CHECKPOINT_INTERVAL_MS,
  LEASE_CHECKPOINTS_PER_ENTRY,
  LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION,
  LEASE_REVOKE_RETRY_MS,
  LEASE_WAITERS_PER_LEASE,
} from './limits.ts';
import { renew, setUp } from './testing/fixtures.ts';

test('a lease whose renewal has undone the spread of its deadline is reported once for each retry', async () => {
  const { clock, lessor, expired } = setUp();
  const last = BigInt(LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION + 1);
  for (let id = 1n; id <= last; id++) lessor.grant(id, 10);
  lessor.promote(0);
  await clock.turns(10);
  for (let id = 2n; id < last; id++) lessor.revoke(id, () => {});
  assert.equal(lessor.remainingSeconds(lessor.get(last)!), 11);
  renew(lessor, last);
  const reports = [10_000, LEASE_REVOKE_RETRY_MS - 1, 1].map((ms) => {
    clock.skip(ms);
    lessor.tick();
    return expired.splice(0).flat().sort();
  });
  assert.deepEqual(reports, [[1n, last], [], [1n, last]]);
  assert.deepEqual(lessor.counters, { granted: Number(last), revoked: Number(last) - 2, renewed: 1 });
});

test('a promotion does not spread a lease into a second that longer leases have filled', async () => {
  const { clock, lessor } = setUp();
  const perSecond = BigInt(LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION);
  const last = 2n * perSecond + 1n;
  for (let id = 1n; id <= last; id++) lessor.grant(id, id <= perSecond ? 11 : 10);
  lessor.promote(0);
  await clock.turns(10);
  assert.equal(lessor.remainingSeconds(lessor.get(last)!), 12);
});

test('renewals that wait for a reset share it, and succeed only before the deadline', () => {
  for (const [waitMs, outcome, renewed] of [
    [9999, 'renewed 10', LEASE_WAITERS_PER_LEASE],
    [10_000, 'waiting', 0],
  ] as const) {
    const { clock, lessor, checkpoints, applyCheckpoint } = setUp();
    lessor.promote(0);
    const lease = lessor.grant(1n, 10);
    lessor.checkpoint(1n, 5, true);
    clock.skip(1000);
    const renewals = Array.from({ length: LEASE_WAITERS_PER_LEASE }, () => renew(lessor, 1n));
    assert.deepEqual(
      [renew(lessor, 1n).text, checkpoints.length, lessor.isCheckpointDue(checkpoints[0]!)],
      ['overloaded', 1, true],
    );
    clock.skip(waitMs);
    applyCheckpoint(0);
    assert.deepEqual(
      [renewals.at(-1)?.text, renew(lessor, 2n).text, lessor.counters.renewed],
      [outcome, 'notFound', renewed],
    );
    assert.deepEqual(
      [lessor.isExpired(1n), lessor.remainingSeconds(lease)],
      renewed === 0 ? [true, 0] : [false, 10],
    );
    assert.equal(lessor.isCheckpointDue(checkpoints[0]!), false);
  }
});

test('a tick makes or resets a limited number of checkpoints', () => {
  for (const [rule, entries] of [
    ['made', LEASE_CHECKPOINT_ENTRIES_PER_TICK],
    ['taken back', 1],
  ] as const) {
    const { clock, lessor, checkpoints } = setUp({ checkpoints: rule });
    lessor.promote(0);
    for (let id = 1n; id <= entries * LEASE_CHECKPOINTS_PER_ENTRY + 1; id++) {
      lessor.grant(id, 3600);
      if (rule === 'taken back') lessor.checkpoint(id, 3000, false);
    }
    clock.skip(LEASE_CHECKPOINT_INTERVAL_MS);
    for (const sizes of [Array(entries).fill(LEASE_CHECKPOINTS_PER_ENTRY), [1], []]) {
      lessor.tick();
      assert.deepEqual(
        checkpoints.splice(0).map(({ length }) => length),
        sizes,
      );
    }
  }
});

test('a checkpoint from an earlier term of the same leader is not due, and is made again', () => {
  const { lessor, checkpoints } = setUp({ checkpoints: 'made' });
  lessor.grant(1n, 10);
  for (let term = 0; term < 2; term++) {
    lessor.promote(1000);
    const records = [{ id: 1n, remainingTtlSeconds: 10 }];
    assert.equal(lessor.isCheckpointDue(records), false);
    lessor.tick();
    assert.deepEqual([checkpoints.splice(0), lessor.isCheckpointDue(records)], [[records], true]);
  }
  lessor.demote();
  assert.deepEqual(
    [lessor.isCheckpointDue([]), lessor.remainingSeconds(lessor.get(1n)!)],
    [false, Number.POSITIVE_INFINITY],
  );
});

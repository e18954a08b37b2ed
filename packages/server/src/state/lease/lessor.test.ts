import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { Lease as LeaseRecord } from '@quorate/proto';
import { ExpirySpread } from './expiry-spread.ts';
import {
  LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION,
  LEASES_QUEUED_PER_TURN,
  MAX_COUNTED_SECONDS,
} from './limits.ts';
import { listed, renew, setUp } from './testing/fixtures.ts';

test('leases that were revoked long before their time do not hide those that expire', () => {
  const { lessor, clock, expired } = setUp();
  lessor.promote(0);
  lessor.grant(1n, 5);
  for (let id = 2n; id < 25_000n; id++) {
    lessor.grant(id, id % 2n === 0n ? 3 : 86_400);
    lessor.revoke(id, () => {});
  }
  clock.skip(5000);
  lessor.tick();
  assert.deepEqual(expired, [[1n]]);
});

test('a new lease takes the row of a revoked one, and inherits nothing from it', () => {
  const { lessor, clock, expired, checkpoints, attach } = setUp({ checkpoints: 'made' });
  const old = lessor.grant(1n, 10);
  old.owner = 'ann';
  attach(1n, 'a');
  lessor.promote(0);
  lessor.tick();
  lessor.checkpoint(1n, 5, true);
  const renewal = renew(lessor, 1n);
  clock.skip(10_000);
  lessor.expireDue();
  assert.equal(lessor.remainingSeconds(old), 0);
  lessor.revoke(1n, () => {});
  const lease = lessor.grant(2n, 100);
  assert.deepEqual(
    [lease.row, lease.owner, lease.sortedKeys(), lease.mayBeShortened, lease.reset, lease.inherited],
    [old.row, undefined, [], false, undefined, undefined],
  );
  clock.skip(50_000);
  lessor.tick();
  assert.deepEqual([renewal.text, expired, checkpoints.length], ['notFound', [[1n]], 2]);
  lessor.promote(0);
  assert.equal(lessor.remainingSeconds(lease), 100);
});

test('a key whose lease was missing does not belong to a later lease with that ID', () => {
  const { lessor, attach, detach } = setUp();
  attach(1n, 'orphan');
  const lease = lessor.grant(1n, 5);
  for (const key of 'abcde') attach(1n, key);
  for (const key of ['orphan', ...'eca']) detach(1n, key);
  assert.deepEqual([lease.keyCount, lease.sortedKeys()], [2, ['b', 'd']]);
});

test('a list shows the leases of one moment, with the expired ones first', () => {
  const { lessor, clock } = setUp();
  lessor.promote(0);
  const ids = Array.from({ length: 2500 }, (_, at) => BigInt(at + 2));
  for (const id of ids.toReversed()) lessor.grant(id, Number(id));
  clock.skip(2000);
  lessor.tick();
  const batches: bigint[][] = [];
  for (const batch of lessor.idsByExpiry()) {
    lessor.revoke(ids.at(-batches.push(batch))!, () => {});
    lessor.grant(BigInt(-batches.length), 2000);
  }
  assert.deepEqual([batches.length, batches.flat()], [3, ids]);
});

test('a second is not overfilled after sparse ones have been forgotten', () => {
  const spread = new ExpirySpread(10);
  const taken = [spread.take(0)];
  for (let second = 100; second < 3 * MAX_COUNTED_SECONDS; second++)
    assert.equal(spread.take(second), second);
  while (taken.length < 11) taken.push(spread.take(0));
  assert.equal(taken.at(-1), 1);
});

test('a grant has at least the minimum TTL and is written down', () => {
  const { lessor, bucket } = setUp();
  assert.equal(lessor.grant(7n, 1).ttlSeconds, 2);
  const record = LeaseRecord.decode([...bucket.records.values()][0] as Uint8Array);
  assert.deepEqual(record, { ID: 7n, TTL: 2, remainingTTL: 0 });
  assert.throws(() => lessor.grant(7n, 10), errors.leaseExists);
  assert.throws(() => lessor.grant(8n, 9_000_000_001), errors.leaseTtlTooLarge);
  assert.throws(() => lessor.grant(0n, 5), errors.leaseNotFound);
});

test('only the primary expires leases, and names them again until they are revoked', async () => {
  const { lessor, clock, expired } = setUp();
  lessor.grant(1n, 5);
  clock.skip(60_000);
  lessor.tick();
  assert.deepEqual(expired, []);
  lessor.promote(0);
  clock.skip(4_999);
  lessor.tick();
  assert.deepEqual(expired, []);
  clock.skip(1);
  lessor.tick();
  assert.deepEqual(expired, [[1n]]);
  clock.skip(500);
  lessor.tick();
  assert.deepEqual(expired, [[1n]]);
  clock.skip(3000);
  lessor.tick();
  assert.deepEqual(expired, [[1n], [1n]]);
  lessor.revoke(1n, () => {});
  clock.skip(3000);
  lessor.tick();
  assert.equal(expired.length, 2);
});

test('a renewed lease expires a full TTL after the renewal', () => {
  const { lessor, clock, expired } = setUp();
  lessor.promote(0);
  lessor.grant(1n, 5);
  for (let at = 0; at < 4; at++) {
    clock.skip(3000);
    lessor.tick();
    assert.equal(renew(lessor, 1n).text, 'renewed 5');
  }
  clock.skip(4999);
  lessor.tick();
  assert.deepEqual(expired, []);
  clock.skip(1);
  lessor.tick();
  assert.deepEqual(expired, [[1n]]);
});

test('after a change of leadership a lease that had expired begins anew', () => {
  const { lessor, clock } = setUp();
  lessor.promote(0);
  lessor.grant(1n, 5);
  assert.equal(lessor.isExpired(1n), false);
  clock.skip(5000);
  assert.equal(lessor.isExpired(1n), true);
  lessor.demote();
  assert.equal(lessor.isExpired(1n), false);
  lessor.promote(0);
  assert.equal(lessor.isExpired(1n), false);
  assert.equal(renew(lessor, 1n).text, 'renewed 5');
  clock.skip(5000);
  assert.equal(lessor.isExpired(1n), true);
  assert.equal(lessor.isExpired(2n), false);
});

test('renewal of an expired lease waits for its revocation', () => {
  const { lessor, clock } = setUp();
  lessor.promote(0);
  lessor.grant(1n, 5);
  clock.skip(6000);
  const outcome = renew(lessor, 1n);
  assert.equal(outcome.text, 'waiting');
  lessor.revoke(1n, () => {});
  assert.equal(outcome.text, 'notFound');
  assert.equal(renew(lessor, 1n).text, 'notFound');
});

test('a demotion stops expiry and sends waiting renewals elsewhere', () => {
  const { lessor, clock, expired } = setUp();
  lessor.promote(0);
  lessor.grant(1n, 5);
  clock.skip(6000);
  const outcome = renew(lessor, 1n);
  lessor.demote();
  assert.equal(outcome.text, 'notPrimary');
  clock.skip(60_000);
  lessor.tick();
  assert.deepEqual(expired, []);
  assert.equal(renew(lessor, 1n).text, 'notPrimary');
});

test('a promotion gives every lease its full time and the extension', () => {
  const { lessor, clock } = setUp();
  lessor.promote(0);
  const lease = lessor.grant(1n, 100);
  clock.skip(90_000);
  assert.equal(lessor.remainingSeconds(lease), 10);
  lessor.demote();
  lessor.promote(1000);
  assert.equal(lessor.remainingSeconds(lease), 101);
});

test('keys are revoked in byte order', () => {
  const { lessor, attach, detach } = setUp();
  lessor.grant(1n, 5);
  for (const text of ['b', '\xff', 'a', 'a\x00']) attach(1n, text);
  detach(1n, 'b');
  let keys: readonly string[] = [];
  lessor.revoke(1n, (given) => {
    keys = given;
  });
  assert.deepEqual(keys, ['a', 'a\x00', '\xff']);
  assert.throws(() => lessor.revoke(1n, () => {}), errors.leaseNotFound);
});

test('leases come back from their records, without a deadline until promotion', () => {
  const first = setUp();
  first.lessor.grant(1n, 60);
  first.lessor.grant(-5n, 30);
  first.lessor.checkpoint(1n, 20, true);
  const second = setUp({ bucket: first.bucket });
  second.lessor.restore();
  assert.equal(second.lessor.size, 2);
  assert.equal(second.lessor.get(1n)?.expiryMs, Number.POSITIVE_INFINITY);
  second.lessor.promote(0);
  assert.equal(second.lessor.remainingSeconds(second.lessor.get(1n) as never), 20);
  assert.equal(second.lessor.remainingSeconds(second.lessor.get(-5n) as never), 30);
  assert.deepEqual(
    listed(second.lessor).map((lease) => lease.id),
    [1n, -5n],
  );
});

test('leases piled up by a promotion expire below the revoke pace', () => {
  const { lessor, clock } = setUp();
  for (let id = 1n; id <= 3 * LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION; id++) lessor.grant(id, 10);
  lessor.promote(0);
  const startMs = clock.nowMs() + 10_000;
  const perSecond = new Map<number, number>();
  for (const lease of listed(lessor)) {
    const second = Math.floor((lease.expiryMs - startMs) / 1000);
    perSecond.set(second, (perSecond.get(second) ?? 0) + 1);
    assert.ok(lease.expiryMs >= startMs, 'no lease is shortened');
  }
  for (const count of perSecond.values())
    assert.ok(count <= LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION, `${count} in one second`);
});

test('a lease that a promotion gave more time than its own expires a full TTL after it was renewed', () => {
  const { clock, lessor, expired } = setUp();
  const count = BigInt(2 * LEASE_EXPIRIES_PER_SECOND_AFTER_PROMOTION);
  for (let id = 1n; id <= count; id++) lessor.grant(id, 5);
  lessor.promote(2000);
  const last = listed(lessor).at(-1)?.id ?? 0n;
  clock.skip(2000);
  assert.equal(renew(lessor, last).text, 'renewed 5');
  clock.skip(4999);
  lessor.tick();
  assert.equal(expired.flat().includes(last), false);
  clock.skip(1);
  for (let batch = 0; batch < count / 500n; batch++) lessor.expireDue();
  assert.ok(expired.flat().includes(last));
});

test('a renewal does not take back the extension, within which the leader before may have renewed the lease later', () => {
  const { clock, lessor, expired } = setUp();
  lessor.grant(1n, 5);
  lessor.promote(2000);
  lessor.grant(2n, 5);
  for (const id of [1n, 2n]) assert.equal(renew(lessor, id).text, 'renewed 5');
  clock.skip(5000);
  lessor.tick();
  assert.deepEqual(expired, [[2n]], 'one that it has not known has none');
  clock.skip(1999);
  assert.equal(lessor.isExpired(1n), false);
  clock.skip(1);
  lessor.tick();
  assert.deepEqual(expired, [[2n], [1n]]);
});

test('a place is the first one free, whatever was taken before', () => {
  const spread = new ExpirySpread(3);
  const taken = new Map<number, number>();
  for (let at = 0; at < 2000; at++) {
    const asked = (at * 7919) % 97;
    let expected = asked;
    while (taken.get(expected) === 3) expected++;
    taken.set(expected, (taken.get(expected) ?? 0) + 1);
    assert.equal(spread.take(asked), expected);
  }
});

/** A primary with more leases than are queued in the turn of its promotion; the last one is short. */
function setUpMany() {
  const parts = setUp();
  const last = BigInt(3 * LEASES_QUEUED_PER_TURN);
  for (let id = 1n; id < last; id++) parts.lessor.grant(id, 10_000);
  parts.lessor.grant(last, 5);
  parts.lessor.promote(0);
  return { ...parts, last };
}

test('a promotion goes through many leases in later turns, and renews any of them meanwhile', async () => {
  const { lessor, clock, expired, last } = setUpMany();
  assert.equal(renew(lessor, last - 1n).text, 'renewed 10000');
  clock.skip(5000);
  lessor.tick();
  assert.deepEqual(expired, []);
  await clock.turns(5);
  lessor.tick();
  assert.deepEqual(expired, [[last]]);
});

test('pending work of an earlier epoch is dropped', async () => {
  const { lessor, clock, expired, last } = setUpMany();
  clock.skip(4000);
  lessor.demote();
  await clock.turns(5);
  assert.equal(lessor.get(last)?.expiryMs, Number.POSITIVE_INFINITY);
  lessor.promote(0);
  clock.skip(4999);
  await clock.turns(5);
  lessor.tick();
  assert.deepEqual(expired, []);
  clock.skip(1);
  lessor.tick();
  assert.deepEqual(expired, [[last]]);
});

test('expiry is paced', () => {
  const { lessor, clock, expired } = setUp();
  lessor.promote(0);
  for (let id = 1n; id <= 1200n; id++) lessor.grant(id, 5);
  clock.skip(5000);
  lessor.tick();
  assert.equal(expired[0]?.length, 500);
  lessor.tick();
  lessor.tick();
  assert.deepEqual(
    expired.map((ids) => ids.length),
    [500, 500, 200],
  );
});

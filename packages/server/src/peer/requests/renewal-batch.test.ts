import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { DecodeError } from '@quorate/proto';
import type { KeepAliveSink } from '../../contracts/member-api.ts';
import { TestClock } from '../../member/testing/test-clock.ts';
import { MAX_LEASE_REQUEST_BYTES, RENEWAL_BATCH_RETRY_MS, RENEWAL_BATCH_WAIT_MS } from '../limits.ts';
import { RenewalBatcher, type RenewalLeader, renewBatch } from './renewal-batch.ts';

const STUCK = 1_000_001n;
const REFUSED = 1_000_002n;
const SINGLE_TTL = 77;

/** A lease's TTL is the magnitude of its id. */
function keepAlive(id: bigint, sink: KeepAliveSink): void {
  if (id === REFUSED) sink.failed(errors.timeout);
  else if (id !== STUCK) sink.renewed(Math.abs(Number(id)));
}

function follower(respond?: RenewalLeader['renewMany']) {
  const clock = new TestClock();
  const batches: number[] = [];
  const renewMany: RenewalLeader['renewMany'] = (ids) => {
    batches.push(ids.length / 8);
    return respond?.(ids) ?? new Promise((resolve) => renewBatch({ keepAlive }, clock, ids, resolve));
  };
  const batcher = new RenewalBatcher({ renewOne: async () => SINGLE_TTL, renewMany }, clock);
  return {
    clock,
    batcher,
    batches,
    renew: (...ids: bigint[]) => Promise.all(ids.map((id) => batcher.renew(id))),
  };
}

test('the renewals of one turn share a request, and each gets its own TTL', async () => {
  const { renew, batches } = follower();
  assert.deepEqual(await renew(5n, 0n, -9n, 5n), [5, 0, 9, 5]);
  assert.deepEqual(batches, [4]);
});

test('batches stay within the request limit', async () => {
  const { renew, batches } = follower();
  const most = MAX_LEASE_REQUEST_BYTES / 8;
  const ttls = Array.from({ length: most + 3 }, (_, index) => index);
  assert.deepEqual(await renew(...ttls.map(BigInt)), ttls);
  assert.deepEqual(batches, [most, 3]);
});

test('an undecided lease is retried alone and does not delay its batch', async () => {
  assert.deepEqual(await follower().renew(STUCK, 5n, REFUSED), [SINGLE_TTL, 5, SINGLE_TTL]);
});

test('renewals that wait for an entry at the leader share one request, even if they are few', async () => {
  const { renew, batches } = follower(async (ids) =>
    ids.length === 32 ? Buffer.from(ids).fill(0xff, 8) : ids,
  );
  assert.deepEqual(
    [await renew(5n, 6n, 7n, 8n), batches],
    [
      [5, 6, 7, 8],
      [4, 3],
    ],
  );
});

test('many undecided leases are retried together, and fail if the leader decides none', async () => {
  const { renew, batches } = follower();
  const [live, refused] = [renew(5n), renew(...Array(100).fill(REFUSED))];
  await assert.rejects(refused, /renewed none/);
  assert.deepEqual([await live, batches], [[5], [101, 100]]);
});

test('a link counts as long only after a slow batch that the leader has accepted', async () => {
  for (const [tookMs, response, expected] of [
    [60, Buffer.alloc(8), true],
    [1, Buffer.alloc(8), false],
    [60, undefined, false],
  ] as const) {
    const { renew, clock, batcher } = follower(async () => {
      clock.skip(tookMs);
      return response;
    });
    await renew(1n);
    assert.equal(batcher.isOverLongLink, expected);
  }
});

test('a batch without a response delays the next one only briefly', async () => {
  const { renew, clock, batches } = follower();
  void renew(STUCK);
  await clock.turns(2);
  const later = renew(5n);
  await clock.turns(2);
  assert.deepEqual(batches, [1]);
  await clock.advance(RENEWAL_BATCH_WAIT_MS);
  assert.deepEqual(await later, [5]);
});

test('a silent leader gets batches at long intervals once many are in flight, until one of them ends', async () => {
  const responses: (() => void)[] = [];
  const { renew, clock, batches } = follower(
    (ids) => new Promise((resolve) => responses.push(() => resolve(ids))),
  );
  const sentIn = async (steps: number) => {
    batches.length = 0;
    for (let step = 0; step < steps; step++) {
      void renew(5n);
      await clock.turns(2);
      await clock.advance(RENEWAL_BATCH_WAIT_MS);
    }
    return batches.length;
  };
  assert.deepEqual([await sentIn(32), await sentIn(100)], [32, 10]);
  for (const respond of responses.slice(0, 20)) respond();
  await clock.turns(2);
  assert.ok((await sentIn(5)) >= 5);
});

test('expired leases that wait for their revocation do not hold the next batch back', async () => {
  const { renew, clock, batches } = follower();
  void renew(STUCK, STUCK, 5n);
  await clock.turns(3);
  void renew(6n);
  await clock.turns(3);
  assert.deepEqual(batches, [3, 2, 1]);
});

test('a leader without batches gets single requests and is tried again later', async () => {
  const { renew, clock, batches } = follower(async () => undefined);
  assert.deepEqual(await renew(1n, 2n), [SINGLE_TTL, SINGLE_TTL]);
  await renew(3n);
  assert.deepEqual(batches, [2]);
  clock.skip(RENEWAL_BATCH_RETRY_MS);
  await renew(3n);
  assert.deepEqual(batches, [2, 1]);
});

test('malformed requests and responses are errors', async () => {
  const { renew, clock } = follower(async () => Buffer.alloc(3));
  for (const length of [0, 9]) {
    await assert.rejects(renew(1n), /wrong length/);
    assert.throws(() => renewBatch({ keepAlive }, clock, Buffer.alloc(length), () => {}), DecodeError);
  }
});

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { errors, TURN_BUDGET_MS } from '@quorate/base';
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '@quorate/proto';
import type { ApplyResult, RaftOp } from '../../contracts/member-api.ts';
import type { Member } from '../member.ts';
import {
  deleteOp,
  putOp,
  rangeOf,
  readBarrier,
  request,
  TestPlace,
  txnOp,
  whenReady,
} from '../testing/fixtures.ts';
import { TestClock } from '../testing/test-clock.ts';

const KEYS = 600;
const range = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
const internal = { raw: undefined, requester: undefined };
const deletion = RequestOp.create({
  requestDeleteRange: DeleteRangeRequest.create({ ...range, prevKv: true }),
});
const requests: Readonly<Record<string, RaftOp>> = {
  'a range delete': deleteOp('k', 'l', true),
  'a lease revocation': { kind: 'leaseRevoke', request: { ID: 7n }, ...internal },
  'a nested txn': txnOp({
    success: [
      RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from('a') }) }),
      RequestOp.create({ requestTxn: TxnRequest.create({ success: [deletion, deletion] }) }),
      RequestOp.create({ requestRange: rangeOf('a', { rangeEnd: range.rangeEnd }) }),
    ],
  }),
};

/** A member with many leased keys, on which every step uses up a whole slice. */
async function filledMember(t: TestContext, deleteStepKeys: number) {
  const clock = new TestClock();
  const place = new TestPlace({ clock });
  const member = await place.start({ deleteStepKeys, unsafeNoFsync: true });
  t.after(() => place.crash(member).then(() => place.remove()));
  await whenReady(member);
  await request(member, { kind: 'leaseGrant', request: { ID: 7n, TTL: 1000 }, ...internal });
  await Promise.all(
    Array.from({ length: KEYS }, (_, at) => request(member, putOp(`k${at}`, `${at}`, { lease: 7n }))),
  );
  const nowMs = clock.nowMs.bind(clock);
  t.mock.method(clock, 'nowMs', () => {
    clock.skip(TURN_BUDGET_MS);
    return nowMs();
  });
  return { clock, place, member };
}

const count = (member: Member): number => member.kv.count(range.key, range.rangeEnd);

function comparable(result: ApplyResult): unknown {
  if (result.kind !== 'deleteRange') return result;
  return [result.revision, result.deleted, result.prevKvs?.map((kv) => Buffer.from(kv))];
}

for (const [name, op] of Object.entries(requests)) {
  test(`${name} in steps is atomic, and has the same result as in one step`, async (t) => {
    const { member: reference } = await filledMember(t, Number.POSITIVE_INFINITY);
    const expected = await request(reference, op);
    const { clock, member } = await filledMember(t, 10);
    const revision = member.revision();
    const result = request(member, op);
    await clock.turns(5);
    const linearizable = readBarrier(member).then(() => count(member));
    let turns = 0;
    for (; member.revision() === revision; turns++) {
      assert.equal(count(member), KEYS);
      await clock.turns(1);
    }
    assert.ok(turns > 30, `the loop turned ${turns} times`);
    assert.equal(await linearizable, 0);
    assert.deepEqual(comparable(await result), comparable(expected));
    assert.deepEqual(await member.kv.hashByRevision(0), await reference.kv.hashByRevision(0));
  });

  test(`${name} that a crash interrupts is applied whole after the restart`, async (t) => {
    const { clock, place, member } = await filledMember(t, 10);
    const revision = member.revision();
    const refused = assert.rejects(request(member, op), errors.stopped);
    while (member.kv.estimateCount(range.key, range.rangeEnd) === KEYS) await clock.turns(1);
    await member.backend.forceCommit();
    await place.crash(member);
    await refused;
    const restarted = await place.start();
    await clock.advance(1000);
    await whenReady(restarted);
    const found = [restarted.revision(), count(restarted)];
    await place.crash(restarted);
    assert.deepEqual(found, [revision + 1, 0]);
  });
}

const allExist = Compare.create({ ...range, target: CompareTarget.VERSION, result: CompareResult.GREATER });
const readOp = (more: object): RequestOp =>
  RequestOp.create({ requestRange: rangeOf('k', { rangeEnd: range.rangeEnd, ...more }) });
const putInRange = RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from('k5x') }) });

test('the compares and ranges of a write txn also run in steps, with the same result', async (t) => {
  const { member: reference } = await filledMember(t, Number.POSITIVE_INFINITY);
  const { clock, member } = await filledMember(t, 10);
  for (const txn of [
    { compare: [allExist], success: [putInRange] },
    { success: [readOp({}), putInRange, readOp({ limit: 25 }), readOp({ keysOnly: true, limit: 1000 })] },
  ]) {
    const revision = member.revision();
    const result = request(member, txnOp(txn));
    let turns = 0;
    for (; member.revision() === revision; turns++) await clock.turns(1);
    assert.ok(turns > 30, `the loop turned ${turns} times`);
    assert.deepEqual(await result, await request(reference, txnOp(txn)));
  }
});

test('a large txn that fails its check has no effect, and counts as applied', async (t) => {
  const { member } = await filledMember(t, 10);
  const leased = RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from('a'), lease: 8n }) });
  await assert.rejects(
    request(member, txnOp({ compare: [allExist], success: [deletion, leased] })),
    errors.leaseNotFound,
  );
  assert.equal(count(member), KEYS);
  await readBarrier(member);
  assert.equal(member.kv.consistentIndex, member.appliedIndex());
});

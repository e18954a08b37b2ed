// Requests to a member whose store is not cached. A fault is a read that would have blocked its thread.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { errors } from '@quorate/base';
import {
  CompareResult,
  CompareTarget,
  LeaseGrantRequest,
  RangeRequest,
  SortOrder,
  SortTarget,
  services,
  TxnRequest,
  TxnResponse,
} from '@quorate/proto';
import { type MvccStore, SimulatedPages } from '@quorate/storage';
import type { TxnResult } from '../../../contracts/member-api.ts';
import { MAX_FETCH_WAIT_MS } from '../../../member/limits.ts';
import { deleteOp, putOp, request, TestPlace, txnOp } from '../../../member/testing/fixtures.ts';
import { TestClock } from '../../../member/testing/test-clock.ts';
import { call, FakeStream, start } from '../testing/fake-calls.ts';
import { startApi } from '../testing/test-api.ts';

/** So many show that a store is cold. */
const FIRST_FAULTS = 2;
const KEYS = Array.from({ length: 600 }, (_, at) => `k${100 + at}`);
const ALL = { key: 'k', rangeEnd: 'l' };
const FEW = { key: 'k1', rangeEnd: 'k2' };
const LEASE = {
  raw: undefined,
  requester: undefined,
  request: LeaseGrantRequest.create({ ID: 7n, TTL: 600 }),
};

async function setUp(t: TestContext) {
  const clock = new TestClock();
  const place = new TestPlace({ clock });
  const first = await place.start();
  await request(first, { ...LEASE, kind: 'leaseGrant' });
  await Promise.all(KEYS.map((key) => request(first, putOp(key, `value of ${key}`, { lease: 7n }))));
  await first.backend.forceCommit();
  // A restart empties the record cache.
  await place.crash(first);
  const disk = { isHeld: false, fetches: [] as (() => void)[] };
  const backend = place.backend!;
  const pages = new SimulatedPages(backend, clock, (finish) => {
    disk.fetches.push(finish);
    if (!disk.isHeld) setImmediate(finish);
  });
  const member = await place.start({ openBackend: () => backend });
  t.after(() => place.crash(member).then(() => place.remove()));
  await clock.turns(20);
  pages.evict(member.revision());
  const api = await startApi(
    t,
    {},
    {
      kv: member.kv,
      revision: () => member.revision(),
      range: member.range.bind(member),
      readTxn: member.readTxn.bind(member),
    },
  );
  return { ...api, member, clock, pages, disk };
}

test('reads of every kind leave the disk to another thread, and return what they do on a cached store', async (t) => {
  const { router, member, pages, clock } = await setUp(t);
  const range = (fields: object) => () => call(router, services.KV.Range, RangeRequest.from(fields));
  const txn = (compared: object, requestRange: object) => () => {
    const compare = [
      { ...compared, target: CompareTarget.VALUE, result: CompareResult.NOT_EQUAL, value: 'x' },
    ];
    return call(router, services.KV.Txn, TxnRequest.from({ compare, success: [{ requestRange }] }));
  };
  const reads = [
    range(ALL),
    range({ ...ALL, revision: 500, keysOnly: true }),
    range({ ...ALL, sortTarget: SortTarget.MOD, sortOrder: SortOrder.DESCEND, limit: 20 }),
    txn(FEW, ALL),
    async () => {
      const stream = new FakeStream(router, services.KV.RangeStream);
      stream.write(RangeRequest.from(ALL));
      await stream.ended();
      return stream.received;
    },
    range({ key: 'k300' }),
    range({ ...FEW, limit: 50 }),
    txn({ key: 'k400' }, FEW),
  ];
  const responses: unknown[] = [];
  for (const read of reads) {
    pages.evict(member.revision());
    responses.push(await read());
    assert.equal(pages.faults, FIRST_FAULTS, `read ${responses.length}`);
  }
  pages.evict(0);
  clock.skip(10_000);
  assert.equal(member.kv.prefetcher?.isCold, false);
  for (const read of reads) assert.deepEqual(await read(), responses.shift());
});

test('a cold read delays no other request, and its permission is checked again', async (t) => {
  const { router, member, disk, auth, settle } = await setUp(t);
  disk.isHeld = true;
  const waiting = [
    start(router, services.KV.Range, RangeRequest.from(FEW)),
    start(router, services.KV.Txn, TxnRequest.from({ success: [{ requestRange: FEW }] })),
  ];
  await settle();
  await request(member, putOp('k150', 'new'));
  assert.equal((await call(router, services.KV.Range, RangeRequest.from({ key: 'k150' }))).count, 1);
  auth.enable();
  for (const finish of disk.fetches) finish();
  for (const { outcome } of waiting) assert.equal((await outcome).error?.message, errors.userEmpty.message);
});

for (const [name, ops] of Object.entries({
  'a batch of puts': KEYS.map((key) => putOp(key, '')),
  'a delete': [deleteOp('k', 'l', true)],
  'a txn': [txnOp(TxnRequest.from({ success: [{ requestRange: FEW }, { requestDeleteRange: ALL }] }))],
  'a revocation': [{ ...LEASE, kind: 'leaseRevoke' } as const],
})) {
  test(`the previous values of ${name} are fetched together, before it is applied`, async (t) => {
    const { member, pages, disk, settle } = await setUp(t);
    let previous = 0;
    member.kv.watchHub.watch(
      { ...RangeRequest.from(ALL), startRevision: 0, noPut: false, noDelete: false, prevKv: true },
      {
        events(_, events) {
          previous += events.filter((event) =>
            Buffer.from(event.encodedWithPrev).includes('value of'),
          ).length;
          return true;
        },
        compacted() {},
      },
    );
    await Promise.all(ops.map((op) => request(member, op)));
    await settle();
    assert.deepEqual([previous, pages.faults], [KEYS.length, FIRST_FAULTS]);
    assert.ok(disk.fetches.length < KEYS.length / 10);
  });
}

test('a txn neither fetches nor reads a branch that it does not take, whatever it compares', async (t) => {
  const { member, pages, router } = await setUp(t);
  const { mock: fetches } = t.mock.method(member.backend.pageCache!, 'fetchOf');
  const { mock: reads } = t.mock.method(member.backend, 'getRevision');
  const byValue = { target: CompareTarget.VALUE, result: CompareResult.NOT_EQUAL, value: 'x' };
  const rest = { key: 'k3', rangeEnd: 'l' };
  const firstOfRest = 2 + KEYS.indexOf('k300');
  const listings = [{ requestRange: rest }, { requestRange: { ...rest, revision: 600 } }];
  for (const compared of [
    { key: 'missing' },
    { key: 'k299', ...byValue },
    { ...FEW, ...byValue },
    { ...ALL, result: CompareResult.GREATER },
  ]) {
    const read = {
      compare: [compared],
      success: [{ requestRange: { key: 'k2', rangeEnd: 'k25' } }],
      failure: listings,
    };
    const write = { ...read, failure: [...listings, { requestDeleteRange: { ...rest, prevKv: true } }] };
    for (const txn of [write, { success: [{ requestTxn: write }] }, read]) {
      pages.evict(member.revision());
      if (txn === read) await call(router, services.KV.Txn, TxnRequest.from(txn));
      else await request(member, txnOp(TxnRequest.from(txn)));
      const touched = [
        ...reads.calls.map((one) => one.arguments[0]),
        ...fetches.calls.flatMap((one) => one.arguments[0].revisions),
      ];
      assert.deepEqual(
        [touched.filter((revision) => revision >= firstOfRest).length, pages.faults],
        [0, FIRST_FAULTS],
      );
    }
  }
});

test('a txn whose outcome changes after its proposal fetches the branch that it then takes', async (t) => {
  const { member, pages } = await setUp(t);
  const txn = TxnRequest.from({
    compare: [{ key: 'owner' }],
    success: [{ requestPut: { key: 'owner' } }],
    failure: [{ requestRange: ALL }],
  });
  const { mock } = t.mock.method(member.kv as Required<MvccStore>, 'beginSlicedWrite');
  const results = await Promise.all([1, 2].map(() => request<TxnResult>(member, txnOp(txn))));
  const listed = results.map(
    ({ responses }) => TxnResponse.decode(responses!).responses[0]?.responseRange?.kvs.length,
  );
  assert.deepEqual([listed, pages.faults, mock.callCount()], [[undefined, KEYS.length], FIRST_FAULTS, 1]);
});

test('a range with a sort target and no order reads only one key beyond its limit', async (t) => {
  const { member } = await setUp(t);
  for (const revision of [0, 501]) {
    const { mock } = t.mock.method(member.backend, 'getRevision');
    const { count, more } = member.range(
      RangeRequest.from({ ...ALL, revision, sortTarget: SortTarget.VALUE, limit: 3 }),
    );
    assert.deepEqual([count, more, mock.callCount()], [revision === 0 ? 600 : 500, true, 4]);
    mock.restore();
  }
});

test('an entry does not count as applied during its fetch, and does not wait for one that hangs', async (t) => {
  const { member, disk, clock, settle } = await setUp(t);
  const { consistentIndex } = member.kv;
  disk.isHeld = true;
  const deleted = request(member, deleteOp('k', 'l', true));
  await settle();
  assert.deepEqual(
    [member.kv.consistentIndex, member.kv.keyCount, disk.fetches.length],
    [consistentIndex, KEYS.length, 1],
  );
  await clock.advance(MAX_FETCH_WAIT_MS);
  await deleted;
  assert.deepEqual([member.kv.consistentIndex, member.kv.keyCount], [member.appliedIndex(), 0]);
});

test('a read that outlives its store fails as stopped, and leaves the backend alone', async (t) => {
  const { router, member } = await setUp(t);
  const stream = new FakeStream(router, services.KV.RangeStream);
  const { mock } = t.mock.method(member.backend, 'getRevision');
  member.kv.close();
  stream.write(RangeRequest.from(ALL));
  const stopped = { message: `${errors.stopped.code}: ${errors.stopped.message}` };
  for (const range of [{ key: 'k300' }, FEW, ALL]) {
    const compare = [{ ...range, target: CompareTarget.VALUE, result: CompareResult.NOT_EQUAL, value: 'x' }];
    await assert.rejects(call(router, services.KV.Range, RangeRequest.from(range)), stopped);
    for (const txn of [{ compare }, { success: [{ requestRange: range }] }])
      await assert.rejects(call(router, services.KV.Txn, TxnRequest.from(txn)), stopped);
  }
  const span = { key: Buffer.from(ALL.key), rangeEnd: Buffer.from(ALL.rangeEnd) };
  assert.throws(() => member.kv.prefetcher?.steps([span], () => {}).next(), { kind: 'closed' });
  assert.deepEqual([stream.status?.message, mock.callCount()], [errors.stopped.message, 0]);
});

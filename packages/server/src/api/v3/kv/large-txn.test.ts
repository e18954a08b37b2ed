// Large ranges inside txns, and at older revisions: they give the results of a read in one step, in many steps.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Clock, errors, GrpcCode, seededRandom, systemClock } from '@quorate/base';
import {
  Compare,
  CompareResult,
  CompareTarget,
  PutRequest,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  services,
  TxnRequest,
  TxnResponse,
} from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import { LargeDeletes } from '../../../state/apply/large-deletes.ts';
import { runLargeTxn, runReadTxn, runWriteTxn } from '../../../state/apply/txn.ts';
import { forecast } from '../../../state/apply/txn-forecast.ts';
import { registerV3 } from '../register.ts';
import { call, FakeStream, failure, start } from '../testing/fake-calls.ts';
import { createMemoryMember, testWorld } from '../testing/memory-member.ts';

const { KV } = services;
const bytes = (text: string): Uint8Array => Buffer.from(text);
const all = { key: bytes('k'), rangeEnd: bytes('l') };
const noLeases = { has: () => false };
const rangeOp = (init: Partial<RangeRequest>): RequestOp =>
  RequestOp.create({ requestRange: RangeRequest.create({ ...all, serializable: true, ...init }) });
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Each slice has time for a few steps. */
async function memberWithKeys(t: TestContext, keys: number) {
  const member = await createMemoryMember();
  t.after(() => member.stop());
  const { kv } = member.api;
  const random = seededRandom(5);
  const change = (count: number): void => {
    const write = kv.beginWrite();
    const first = random.nextBelow(keys);
    for (let i = 0; i < count; i++) {
      const key = bytes(`k${(first + i) % keys}`);
      if (random.nextBelow(10) === 0) write.deleteRange(key, bytes(''), false);
      else write.put(key, bytes(`${random.nextBelow(300)}`), 0n, false);
    }
    write.end();
  };
  change(keys);
  for (let i = 0; i < 20; i++) change(50);
  let nowMs = 0;
  const clock: Clock = { ...systemClock, nowMs: () => (nowMs += 0.1) };
  const router = new GrpcRouter();
  const { answers } = registerV3(router, member.api, { ...testWorld, clock });
  const pick = <T>(...choices: T[]): T => choices[random.nextBelow(choices.length)] as T;
  const anyRange = (): RequestOp =>
    rangeOp({
      ...pick(
        all,
        all,
        { key: bytes('k7'), rangeEnd: bytes('') },
        { key: bytes('k11'), rangeEnd: bytes('k12') },
      ),
      limit: pick(0, 0, 1, 300, 2000),
      revision: pick(0, 0, 10),
      sortOrder: random.nextBelow(3),
      sortTarget: pick(0, random.nextBelow(5)),
      countOnly: random.nextBelow(8) === 0,
      keysOnly: random.nextBelow(4) === 0,
      minModRevision: pick(0, 0, 0, 5),
      maxCreateRevision: pick(0, 0, 0, 8),
    });
  return { api: member.api, kv, router, answers, change, pick, anyRange };
}

test('a large txn that only reads sees one revision while writes go on', async (t) => {
  const { kv, router, answers, change, pick, anyRange } = await memberWithKeys(t, 600);
  for (let round = 0; round < 60; round++) {
    const compare = [
      Compare.create({
        ...all,
        target: CompareTarget.MOD,
        result: CompareResult.LESS,
        modRevision: kv.revision + pick(0, 1),
      }),
      Compare.create({
        key: bytes('k5'),
        target: CompareTarget.MOD,
        result: CompareResult.LESS,
        modRevision: kv.revision + 1,
      }),
    ];
    const request = TxnRequest.create({
      compare,
      success: [rangeOp({}), anyRange(), anyRange()],
      failure: [anyRange(), rangeOp({})],
    });
    const expected = runReadTxn(kv, noLeases, request);
    let [isDone, turns] = [false, 0];
    const reading = call(router, KV.Txn, request).finally(() => (isDone = true));
    for (await turn(); !isDone; await turn(), turns++) change(20);
    const { header, succeeded, responses } = await reading;
    assert.ok(turns > 0, 'it yields to the event loop');
    assert.deepEqual([header?.revision, succeeded], [expected.revision, expected.succeeded]);
    const encoded = TxnResponse.encode(TxnResponse.create({ responses }));
    assert.equal(Buffer.compare(encoded, expected.responses as Uint8Array), 0, `round ${round}`);
  }
  assert.equal(answers.heldBytes, 0);
});

test('compactions do not fail a large txn at the current revision, and a cancelled one frees its memory', async (t) => {
  const { kv, router, answers, change } = await memberWithKeys(t, 1000);
  const request = { success: [rangeOp({}), rangeOp({ sortOrder: SortOrder.DESCEND })] };
  let isDone = false;
  const reading = call(router, KV.Txn, request).finally(() => (isDone = true));
  const compactions: Promise<void>[] = [];
  for (; !isDone; await turn()) {
    change(20);
    compactions.push(kv.compact(kv.revision));
  }
  const [first, second] = (await reading).responses.map(({ responseRange }) => responseRange?.kvs);
  assert.deepEqual(first, second?.reverse());
  await Promise.all(compactions);
  const refused = await failure(router, KV.Txn, { success: [rangeOp({}), rangeOp({ revision: 3 })] });
  assert.equal(refused.message, errors.compacted.message);
  const cancelled = start(router, KV.Txn, request);
  await turn();
  cancelled.cancel();
  await turn();
  assert.equal(answers.heldBytes, 0);
});

test('a large read-only txn keeps its revision through compactions, and then lets them finish', async (t) => {
  const { kv, router, change, pick, anyRange } = await memberWithKeys(t, 600);
  for (let round = 0; round < 15; round++) {
    const older = kv.revision;
    change(20);
    const ranges = () => [rangeOp({}), rangeOp({ ...anyRange().requestRange, revision: pick(0, older) })];
    const unchanged = { ...all, target: CompareTarget.MOD, result: CompareResult.LESS };
    const compare = [1, pick(0, 1)].map((more) =>
      Compare.create({ ...unchanged, modRevision: kv.revision + more }),
    );
    const request = TxnRequest.create({ compare, success: ranges(), failure: ranges() });
    const expected = runReadTxn(kv, noLeases, request);
    let isDone = false;
    const reading = call(router, KV.Txn, request).finally(() => (isDone = true));
    const compactions: Promise<void>[] = [];
    for (await turn(); !isDone; await turn()) {
      change(20);
      compactions.push(kv.compact(kv.revision));
    }
    const { header, succeeded, responses } = await reading;
    assert.deepEqual([header?.revision, succeeded], [expected.revision, expected.succeeded]);
    const encoded = TxnResponse.encode(TxnResponse.create({ responses }));
    assert.equal(Buffer.compare(encoded, expected.responses as Uint8Array), 0, `round ${round}`);
    await Promise.all(compactions);
  }
});

test('a pin that a compaction has stopped waiting for opens no more scans', async (t) => {
  const { kv, change } = await memberWithKeys(t, 100);
  const { revision } = kv;
  const pin = kv.pin(revision);
  const scan = () => pin?.openScan(all.key, all.rangeEnd, revision, 0, false).close();
  change(20);
  const compacted = kv.compact(kv.revision);
  scan();
  t.mock.method(systemClock, 'nowMs', () => performance.now() + 60_000);
  await compacted;
  assert.throws(scan, { kind: 'compacted' });
});

test('random nested txns have the same results and effects with and without steps', async (t) => {
  const [{ kv, pick, anyRange }, twin] = [await memberWithKeys(t, 400), await memberWithKeys(t, 400)];
  const some = <T>(make: () => T): T[] => Array.from({ length: pick(0, 1, 2, 3) }, make);
  const key = (): string => `k${pick(1, 2, 3)}${pick(...'0123456789')}`;
  const few = (start = key()) => ({ key: start, rangeEnd: pick('', `${start}5`) });
  const anyCompare = () =>
    Compare.from({
      ...pick<object>(all, few(), few()),
      target: pick(0, 1, 2, 3, 4),
      result: pick(0, 1, 1, 3, 3),
    });
  const anyOp = (depth: number): RequestOp =>
    pick(
      anyRange,
      () => RequestOp.from({ requestPut: { key: key(), value: key(), prevKv: pick(true, false) } }),
      () => RequestOp.from({ requestDeleteRange: { ...few(), prevKv: pick(true, false) } }),
      () => (depth < 3 ? RequestOp.create({ requestTxn: anyTxn(depth + 1) }) : anyRange()),
    )();
  const anyTxn = (depth: number): TxnRequest =>
    TxnRequest.create({
      compare: some(anyCompare),
      success: some(() => anyOp(depth)),
      failure: some(() => anyOp(depth)),
    });
  const forecasts = new Set<boolean | undefined>();
  for (let round = 0; round < 300; round++) {
    const request = anyTxn(0);
    const expected = runWriteTxn(twin.kv, noLeases, request, true);
    const holds = forecast(kv)(request.compare);
    forecasts.add(holds);
    if (holds !== undefined) assert.equal(holds, expected?.succeeded, `round ${round}`);
    const isWanted = pick(true, true, false);
    const steps = runLargeTxn(
      kv,
      noLeases,
      request,
      new LargeDeletes(kv, pick(3, 128)),
      isWanted ? 1 << 30 : -1,
    );
    let step = steps.next();
    while (step.done !== true) step = steps.next();
    assert.deepEqual(
      step.value,
      isWanted ? expected : { ...expected, responses: undefined },
      `round ${round}`,
    );
    assert.equal(kv.digest, twin.kv.digest);
  }
  assert.equal(forecasts.size, 3);
});

test('a txn is evaluated before its proposal only if a branch writes beside a missing revision', async (t) => {
  const { api, kv, router } = await memberWithKeys(t, 100);
  await kv.compact(5);
  const { mock } = t.mock.method(api, 'checkTxn');
  const put = RequestOp.from({ requestPut: { key: 'k' } });
  await call(router, KV.Txn, {
    success: [put, rangeOp({ revision: 5 })],
    failure: [rangeOp({ revision: 4 })],
  });
  assert.equal(mock.callCount(), 0);
  for (const revision of [4, 1000]) {
    const nested = RequestOp.from({ requestTxn: { success: [put] } });
    await failure(router, KV.Txn, { success: [nested, rangeOp({ revision })] });
  }
  assert.deepEqual(
    mock.calls.map(({ error }) => error),
    [errors.compacted, errors.futureRevision],
  );
});

test('compactions neither fail nor restart a large range at the current revision', async (t) => {
  const { kv, router, change } = await memberWithKeys(t, 5000);
  for (const sortTarget of [SortTarget.KEY, SortTarget.MOD, SortTarget.VALUE]) {
    for (const limit of [0, 3]) {
      const request = RangeRequest.create({
        ...all,
        serializable: true,
        sortOrder: SortOrder.DESCEND,
        sortTarget,
        limit,
      });
      const rangesBefore = kv.counters.ranges;
      let isDone = false;
      const reading = call(router, KV.Range, request).finally(() => (isDone = true));
      const compactions: Promise<void>[] = [];
      for (; !isDone && kv.counters.ranges <= rangesBefore + 1; await turn()) {
        change(20);
        compactions.push(kv.compact(kv.revision));
      }
      const { kvs, count } = await reading;
      assert.deepEqual([kvs.length, kv.counters.ranges], [limit || count, rangesBefore + 1]);
      await Promise.all(compactions);
    }
  }
});

test('a stalled stream does not hold up a compaction for ever, and only a named revision fails as compacted', async (t) => {
  const { kv, router, change } = await memberWithKeys(t, 1000);
  const streams = [0, kv.revision].map((revision) => {
    const stream = new FakeStream(router, KV.RangeStream);
    stream.highWaterBytes = 1;
    stream.write({ ...all, serializable: true, revision });
    return stream;
  });
  for (const stream of streams) await stream.until((received) => received.length > 0);
  change(20);
  const compacted = kv.compact(kv.revision);
  t.mock.method(systemClock, 'nowMs', () => performance.now() + 60_000);
  await compacted;
  const codes = streams.map(async (stream) => {
    stream.highWaterBytes = Number.POSITIVE_INFINITY;
    stream.drain();
    return (await stream.ended()).code;
  });
  assert.deepEqual(await Promise.all(codes), [GrpcCode.Unavailable, GrpcCode.OutOfRange]);
});

test('an older revision is counted in steps, even for one key of it', async (t) => {
  const { kv, router } = await memberWithKeys(t, 30_000);
  for (const init of [{ countOnly: true }, { limit: 1 }]) {
    const request = RangeRequest.create({ ...all, ...init, revision: 10, serializable: true });
    let isDone = false;
    const reading = call(router, KV.Range, request).finally(() => (isDone = true));
    await turn();
    assert.equal(isDone, false);
    assert.equal((await reading).count, kv.range(request).count);
  }
});

test('a txn of the log reads sorted, filtered and older ranges in steps, and sees its own writes', async (t) => {
  const { kv, anyRange } = await memberWithKeys(t, 600);
  const deletes = new LargeDeletes(kv, 128);
  const sorted = rangeOp({ sortTarget: SortTarget.MOD, sortOrder: SortOrder.DESCEND, limit: 1 });
  for (let round = 0; round < 60; round++) {
    const ranges = [sorted, anyRange(), anyRange()];
    const put = RequestOp.create({
      requestPut: PutRequest.create({ key: bytes(`k${round}`), value: bytes('new') }),
    });
    const request = TxnRequest.create({ success: [put, ...ranges] });
    assert.ok(deletes.isLargeTxn(request));
    const steps = runLargeTxn(kv, noLeases, request, deletes, 1 << 30);
    let [step, count] = [steps.next(), 0];
    for (; step.done !== true; count++) step = steps.next();
    assert.ok(count > 4);
    const expected = runReadTxn(kv, noLeases, TxnRequest.create({ success: ranges }));
    assert.deepEqual(
      TxnResponse.decode(step.value.responses as Uint8Array).responses.slice(1),
      TxnResponse.decode(expected.responses as Uint8Array).responses,
    );
  }
});

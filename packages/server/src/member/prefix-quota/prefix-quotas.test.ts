import assert from 'node:assert/strict';
import { after, type TestContext, test } from 'node:test';
import { type EtcdError, GrpcCode, seededRandom } from '@quorate/base';
import {
  CompactionRequest,
  Compare,
  CompareTarget,
  DeleteRangeRequest,
  KeyValue,
  LeaseGrantRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '@quorate/proto';
import { silentLogger } from '../../contracts/logger.ts';
import type { RaftOp } from '../../contracts/member-api.ts';
import { type Amount, PrefixQuotaError } from '../../contracts/prefix-quota.ts';
import type { Member } from '../member.ts';
import type { MemberOverrides } from '../testing/bare-member.ts';
import { deleteOp, putOp, rangeOf, request, TestPlace, txnOp, whenReady } from '../testing/fixtures.ts';
import { Trio } from '../testing/trio.ts';

// A member's timers do not keep the process alive.
const keepAlive = setInterval(() => {}, 1000);
after(() => clearInterval(keepAlive));

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');
const put = (key: string, value = '', more: Partial<PutRequest> = {}): RequestOp =>
  RequestOp.create({ requestPut: PutRequest.create({ key: bytes(key), value: bytes(value), ...more }) });
const del = (key: string, end = ''): RequestOp =>
  RequestOp.create({
    requestDeleteRange: DeleteRangeRequest.create({ key: bytes(key), rangeEnd: bytes(end) }),
  });
const nested = (txn: Partial<TxnRequest>): RequestOp =>
  RequestOp.create({ requestTxn: TxnRequest.create(txn) });
const hasVersion = (key: string, version: number): Compare[] => [
  Compare.create({ key: bytes(key), target: CompareTarget.VERSION, version }),
];
const plain = { raw: undefined, requester: undefined };
const grant = (ID: bigint, TTL = 60): RaftOp => ({
  kind: 'leaseGrant',
  request: LeaseGrantRequest.create({ ID, TTL }),
  ...plain,
});

async function start(t: TestContext, prefixQuota: string[], more: MemberOverrides = {}) {
  const place = new TestPlace();
  const launch = async (options: MemberOverrides): Promise<Member> => {
    const member = await place.start({ unsafeNoFsync: true, ...more, ...options });
    await whenReady(member);
    return member;
  };
  const running = {
    member: await launch({ prefixQuota }),
    async restart(quotas = prefixQuota): Promise<void> {
      await running.member.stop();
      running.member = await launch({ prefixQuota: quotas });
    },
    /** Sends the writes in one turn. */
    send: (...ops: RaftOp[]): Promise<string[]> => Promise.all(ops.map((op) => outcome(running.member, op))),
  };
  t.after(async () => {
    await running.member.stop();
    place.remove();
  });
  return running;
}

function outcome(member: Member, op: RaftOp): Promise<string> {
  return request(member, op).then(
    () => 'ok',
    (error: EtcdError) => (error instanceof PrefixQuotaError ? 'refused' : error.message),
  );
}

const usedBy = (member: Member): Amount[] => member.prefixQuotas?.states().map(({ used }) => used) ?? [];

function stored(member: Member, prefix: string): Amount {
  const { kvs } = member.range(rangeOf('\0', { rangeEnd: bytes('\0') }));
  const under = kvs
    .map((kv) => KeyValue.decode(kv))
    .filter(({ key }) => bytes(prefix).equals(key.subarray(0, prefix.length)));
  return { keys: under.length, bytes: under.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 0) };
}

test('a member without prefix quotas counts nothing', async (t) => {
  const { member } = await start(t, []);
  assert.deepEqual([member.prefixQuotas, member.kv.prefixUsage], [undefined, undefined]);
});

test('a write may reach a limit, and the error for the next names the prefix and that limit', async (t) => {
  const { member, send } = await start(t, ['a/=2keys', 'a/=1KiB']);
  assert.deepEqual(await send(putOp('a/1', 'x'.repeat(1018)), putOp('a/2', '')), ['ok', 'ok']);
  await assert.rejects(request(member, putOp('a/2', 'x')), {
    code: GrpcCode.ResourceExhausted,
    message: 'etcdserver: prefix quota exceeded: "a/" is limited to 1 KiB',
  });
  await send(putOp('a/1', ''));
  await assert.rejects(request(member, putOp('a/3', '')), /"a\/" is limited to 2 keys$/);
  assert.deepEqual(await send(putOp('a', '1'), putOp('a0', '1'), grant(1n)), ['ok', 'ok', 'ok']);
  assert.deepEqual(member.alarms(), []);
});

test('a prefix that is over its limit takes every write that does not grow it', async (t) => {
  const running = await start(t, []);
  const { send } = running;
  await send(...[1, 2, 3, 4, 5].map((n) => putOp(`a/${n}`, 'value')), grant(7n));
  await running.restart(['a/=1keys', 'a/=5B']);
  const passing = {
    'the same size': putOp('a/1', 'other'),
    'a smaller value': putOp('a/2', 'v'),
    ignore_value: putOp('a/1', '', { ignoreValue: true, lease: 7n }),
    'compare-and-swap': txnOp({ compare: hasVersion('a/3', 1), success: [put('a/3', 'VALUE')] }),
    'a growing branch that is not taken': txnOp({
      compare: hasVersion('a/3', 0),
      success: [put('a/3', 'much longer')],
    }),
    'a nested one': txnOp({ success: [nested({ compare: hasVersion('a/3', 2), failure: [put('a/new')] })] }),
    'a move': txnOp({ success: [del('a/4'), put('a/6', 'value')] }),
    'a nested move': txnOp({
      success: [put('a/7', 'value'), nested({ compare: hasVersion('a/6', 1), success: [del('a/6')] })],
    }),
    'bytes moved between keys': txnOp({ success: [put('a/2', 'value'), put('a/3', 'v')] }),
    'a delete': deleteOp('a/7'),
  };
  for (const [name, op] of Object.entries(passing)) assert.deepEqual(await send(op), ['ok'], name);
  const revision = running.member.revision();
  const refused = {
    'a longer value': putOp('a/1', 'longer'),
    'the failure branch': txnOp({ compare: hasVersion('a/1', 0), failure: [put('b'), put('a/new')] }),
    'a nested put': txnOp({
      success: [put('b'), nested({ success: [nested({ success: [put('a/new')] })] })],
    }),
    'a key deleted twice': txnOp({ success: [del('a/1'), del('a/', 'a/2'), put('a/8'), put('a/9')] }),
    'a delete elsewhere': txnOp({ success: [del('a/absent'), del('b', '\0'), put('a/8')] }),
    'a delete that is not taken': txnOp({
      success: [put('a/8'), nested({ compare: hasVersion('a/1', 0), success: [del('a/1')] })],
    }),
  };
  for (const [name, op] of Object.entries(refused)) assert.deepEqual(await send(op), ['refused'], name);
  assert.equal(running.member.revision(), revision);
});

test('writes in flight count, each key once', async (t) => {
  const { member, send } = await start(t, ['a/=10keys']);
  const results = await send(...Array.from({ length: 200 }, (_, n) => putOp(`a/${n % 20}`, 'v')));
  assert.deepEqual(
    results,
    results.map((_, n) => (n % 20 < 10 ? 'ok' : 'refused')),
  );
  assert.equal(stored(member, 'a/').keys, 10);
});

test('concurrent txns can neither share the room of one delete nor hide behind a compare', async (t) => {
  const { member, send } = await start(t, ['a/=1keys']);
  await send(putOp('a/1', ''));
  const move = (to: string): RaftOp => txnOp({ success: [del('a/1'), put(to)] });
  assert.deepEqual(await send(move('a/2'), move('a/3'), putOp('a/1', '')), ['ok', 'refused', 'refused']);
  const guarded = txnOp({ compare: hasVersion('flag', 1), success: [put('a/4')] });
  assert.deepEqual(await send(putOp('flag', ''), guarded), ['ok', 'refused']);
  const stale = txnOp({ compare: hasVersion('flag', 9), success: [put('a/4')] });
  assert.deepEqual(await send(stale, putOp('a/4', '')), ['ok', 'refused']);
  assert.equal(stored(member, 'a/').keys, 1);
});

test('an update in flight does not keep room that a later txn gives to another key', async (t) => {
  const { member, send } = await start(t, ['a/=1keys', 'b/=1keys', 'c/=14B']);
  await send(putOp('a/1', ''), putOp('b/1', ''), putOp('c/1', 'large'), putOp('c/2', ''));
  const moves = [
    [putOp('a/1', ''), [del('a/1'), put('a/2')]],
    [putOp('b/1', ''), [del('b/', 'b/2'), put('b/2')]],
    [putOp('c/1', 'large'), [put('c/1'), put('c/2', 'large')]],
  ] as const;
  for (const [update, success] of moves) {
    const move = txnOp({ success: [...success] });
    assert.deepEqual(await send(update, move, { ...update }), ['ok', 'ok', 'refused']);
  }
  assert.deepEqual([stored(member, 'a/').keys, stored(member, 'b/').keys], [1, 1]);
  assert.equal(stored(member, 'c/').bytes, 11);
});

test('a branch that may not be taken makes no room', async (t) => {
  const { send } = await start(t, ['a/=1keys', 'b/=1keys', 'c/=11B']);
  await send(putOp('a/1', ''), putOp('c/1', 'large'), putOp('c/2', ''));
  const compare = hasVersion('flag', 9);
  const move = txnOp({ compare, success: [del('a/1'), put('a/2')] });
  assert.deepEqual(await send(putOp('flag', ''), move, putOp('a/2', '')), ['ok', 'ok', 'refused']);
  const either = txnOp({ compare, success: [del('a/1'), put('a/2')], failure: [put('a/1')] });
  assert.deepEqual(await send(putOp('flag', ''), either, putOp('a/1', '')), ['ok', 'ok', 'refused']);
  const oneOfTwo = txnOp({ compare, success: [put('b/1')], failure: [put('b/2')] });
  assert.deepEqual(await send(oneOfTwo, putOp('b/1', '')), ['ok', 'refused']);
  const swap = txnOp({ success: [nested({ compare, success: [put('c/1')] }), put('c/2', 'large')] });
  assert.deepEqual(await send(putOp('flag', ''), swap), ['ok', 'refused']);
});

test('a write that fails or is cancelled keeps no room', async (t) => {
  const { member, send } = await start(t, ['a/=1keys'], { maxRequestBytes: 200 });
  assert.match(`${await send(putOp('a/1', '', { lease: 5n }))}`, /lease not found/);
  assert.match(`${await send(putOp('a/2', 'x'.repeat(300)))}`, /too large/);
  await send(txnOp({ compare: hasVersion('b', 1), success: [put('a/3')] }));
  for (const key of ['a/4', 'a/5'])
    member.propose(putOp(key, ''), {
      cancelled: true,
      done: () => assert.fail(),
      failed: () => assert.fail(),
    });
  await send(putOp('b', ''));
  assert.deepEqual(await send(putOp('a/6', ''), putOp('a/7', '')), ['ok', 'refused']);
});

test('warn mode counts every write that exceeds, logs once and refuses none', async (t) => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  const { member, send } = await start(t, ['a/=1keys'], { prefixQuotaMode: 'warn', logger });
  assert.deepEqual(
    await send(...['a/1', 'a/2', 'a/3', 'a/1'].map((key) => putOp(key, ''))),
    Array(4).fill('ok'),
  );
  assert.equal(member.prefixQuotas?.states()[0]?.exceededWrites, 2);
  assert.deepEqual(
    warnings.filter((line) => line.includes('prefix')),
    ['prefix quota exceeded; accepting writes in warn mode'],
  );
});

test('random concurrent writes never exceed a limit, and the counts stay exact', async (t) => {
  const prefixes = ['a/', '\xff\xff'];
  const running = await start(t, ['a/=6keys', 'a/=90B', '\\xff\\xff=60B']);
  const random = seededRandom(46);
  const below = (end: number): number => random.nextUint32() % end;
  const anyKey = (): string => `${[...prefixes, 'b/'][below(3)]}${below(10)}`;
  const value = (): string => 'x'.repeat(below(25));
  const branch = (depth: number): RequestOp[] =>
    Array.from({ length: below(4) }, () => {
      const kind = below(depth > 0 ? 6 : 5);
      if (kind === 5) return nested(txn(depth - 1));
      return kind < 3 ? put(anyKey(), value()) : del(anyKey(), below(6) === 0 ? anyKey() : '');
    });
  const txn = (depth: number): Partial<TxnRequest> => ({
    compare: below(4) === 0 ? [] : hasVersion(anyKey(), below(2)),
    success: branch(depth),
    failure: branch(depth),
  });
  const seen = new Set<string>();
  for (let round = 1; round <= 300; round++) {
    const ID = BigInt(round);
    const ops = Array.from({ length: 1 + below(12) }, () =>
      below(2) === 0 ? txnOp(txn(2)) : putOp(anyKey(), value(), { lease: below(4) === 0 ? ID : 0n }),
    );
    for (const result of await running.send(grant(ID), ...ops)) seen.add(result);
    const [a, last] = prefixes.map((prefix) => stored(running.member, prefix)) as [Amount, Amount];
    assert.ok(
      a.keys <= 6 && a.bytes <= 90 && last.bytes <= 60,
      `round ${round}: ${JSON.stringify([a, last])}`,
    );
    if (below(2) === 0) await running.send({ kind: 'leaseRevoke', request: { ID }, ...plain });
    const compaction = CompactionRequest.create({ revision: running.member.revision(), physical: true });
    if (round % 40 === 0) await running.send({ kind: 'compaction', request: compaction, ...plain });
    if (round % 70 === 0) await running.restart();
    assert.deepEqual(
      usedBy(running.member),
      prefixes.map((prefix) => stored(running.member, prefix)),
      `round ${round}`,
    );
  }
  assert.deepEqual([...seen].sort(), ['ok', 'refused']);
});

test('a txn that is applied in steps counts until it is done', async (t) => {
  const { member, send } = await start(t, ['a/=1keys']);
  for (let batch = 0; batch < 3; batch++)
    await send(txnOp({ success: Array.from({ length: 4000 }, (_, n) => put(`b/${batch}/${n}`)) }));
  let isDone = false;
  const large = send(txnOp({ success: [del('b/', 'b0'), put('a/1')] })).finally(() => {
    isDone = true;
  });
  const others: Promise<string[]>[] = [];
  while (!isDone) {
    others.push(send(putOp('a/2', '')));
    await new Promise(setImmediate);
  }
  assert.deepEqual(await large, ['ok']);
  assert.deepEqual(new Set((await Promise.all(others)).flat()), new Set(['refused']));
  assert.deepEqual(usedBy(member), [{ keys: 1, bytes: 3 }]);
});

test('a lagging follower judges by the current state, and a timeout keeps no room', async (t) => {
  const trio = new Trio();
  await trio.start({ prefixQuota: ['a/=1keys'] });
  t.after(() => trio.stop());
  const leader = trio.leaders()[0] as Member;
  const follower = trio.members.find((member) => member !== leader) as Member;
  const settle = async (result: Promise<string>, steps = 10): Promise<string> => {
    for (let step = 0; step < steps; step++) await trio.clock.advance(100);
    return result;
  };
  const whileLagging = async (missed: RaftOp, op: RaftOp): Promise<string> => {
    trio.cutOff.add(follower.memberId);
    assert.equal(await settle(outcome(leader, missed), 2), 'ok');
    trio.cutOff.clear();
    return settle(outcome(follower, op));
  };
  assert.equal(await settle(outcome(follower, putOp('a/1', ''))), 'ok');
  assert.equal(await whileLagging(deleteOp('a/1'), putOp('a/2', '')), 'ok');
  const guarded = txnOp({ compare: hasVersion('flag', 1), success: [put('a/3')] });
  assert.equal(await whileLagging(putOp('flag', ''), guarded), 'refused');

  await settle(outcome(leader, deleteOp('a/2')));
  trio.cutOff.add(follower.memberId);
  const [lost, held] = [outcome(follower, putOp('a/4', '')), outcome(follower, putOp('a/5', ''))];
  assert.match(await settle(lost, 80), /timed out/);
  assert.match(await held, /timed out/);
  trio.cutOff.clear();
  assert.equal(await settle(outcome(follower, putOp('a/6', '')), 30), 'ok');
});

test('only the writes of consumers use the reserve for queues, and it has a limit', async (t) => {
  const { member, send } = await start(t, ['q/=1keys']);
  await send(grant(7n), putOp('q/jobs/1', 'job'));
  const claim = (id: number, value = ''): RequestOp[] => [
    put(`q/claims/${id}`, value, { lease: 7n }),
    put(`q/deliveries/${id}`),
  ];
  for (const success of [
    claim(1, 'data'),
    [put('q/jobs/1b'), ...claim(1)],
    [put('q/dead/1')],
    [put('q/delayed/000000000000001/2')],
    [put('q/idle/7', 'data', { lease: 7n })],
  ])
    assert.deepEqual(await send(txnOp({ success })), ['refused']);
  await send(...Array.from({ length: 1010 }, (_, id) => txnOp({ success: claim(id) })));
  assert.equal(usedBy(member)[0]?.keys, 2001);
});

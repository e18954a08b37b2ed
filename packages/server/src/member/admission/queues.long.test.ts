// The fair queues through the v3 API of real members, whose network and clock the test controls.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Clock, errors, seededRandom, systemClock } from '@quorate/base';
import {
  Compare,
  CompareTarget,
  type MethodInfo,
  PutRequest,
  RangeRequest,
  RequestOp,
  services,
  TxnRequest,
  WatchCreateRequest,
} from '@quorate/proto';
import { type Message, MessageType } from '@quorate/raft';
import { GrpcRouter } from '@quorate/wire';
import { tryElsewhere } from '../../api/dispatch/shedding.ts';
import { registerV3 } from '../../api/v3/register.ts';
import { call, FakeStream, start } from '../../api/v3/testing/fake-calls.ts';
import { createMemoryMember, testWorld } from '../../api/v3/testing/memory-member.ts';
import { MAX_WAITING_HASHES } from '../../state/auth/limits.ts';
import { HASH_THREADS, tooManyPasswordChecks } from '../../state/auth/passwords.ts';
import { BUSY_STORE_BYTES, MAX_UNCOMMITTED_BYTES } from '../limits.ts';
import type { Member } from '../member.ts';
import { ELECTION_MS, Trio } from '../testing/trio.ts';
import { HeldBack } from './held-back.ts';
import { heldBackMemoryMs, initialWindowUnits, maxQueuedBytes, spareUnits } from './limits.ts';
import { LoginQueue } from './login-queue.ts';

const { Auth, KV, Lease, Maintenance, Watch } = services;
const key = Buffer.from('k');
const NOISY = { ':port': '1' };
const QUIET = { ':port': '2' };
const GO = { 'client-api-version': '3.7.5', 'user-agent': 'grpc-go/1.83.2' };
const IN_FLIGHT = initialWindowUnits + spareUnits;

interface Sent {
  /** `pending`, `ok` or the error's text. */
  state: string;
  revision: number;
  cancel(): void;
}

async function cluster(t: TestContext, role: 'leader' | 'follower', prefixQuota: string[] = []) {
  const trio = new Trio();
  await trio.start({ prefixQuota });
  t.after(() => trio.stop());
  const member = trio.members.find((one) => one.isLeader() === (role === 'leader')) as Member;
  const router = new GrpcRouter();
  const { clock } = trio;
  const { queues } = registerV3(router, member, {
    clock,
    random: seededRandom(1),
    electionTimeoutMs: ELECTION_MS,
    clientCertAuth: true,
  });
  const send = <Request, Response extends { header?: { revision: number } | undefined }>(
    method: MethodInfo<Request, Response>,
    init: Partial<Request>,
    headers: Record<string, string>,
  ): Sent => {
    const { outcome, cancel } = start(router, method, init, headers);
    const sent = { state: 'pending', revision: 0, cancel };
    void outcome.then((result) => {
      sent.state = result.error?.message ?? 'ok';
      if (result.error === undefined) sent.revision = result.response.header?.revision ?? 0;
    });
    return sent;
  };
  const puts = (count: number, headers: Record<string, string>): Sent[] =>
    Array.from({ length: count }, () => send(KV.Put, { key }, headers));
  const finish = async (calls: readonly Sent[]): Promise<void> => {
    for (let round = 0; calls.some(({ state }) => state === 'pending'); round++) {
      assert.ok(round < 2000, 'a call got no response');
      await clock.advance(10);
    }
  };
  const waiting = (): number => queues.heldBack.connections().reduce((sum, row) => sum + row.waiting, 0);
  return { trio, member, router, queues, send, puts, finish, waiting };
}

const statesOf = (calls: readonly Sent[]): string[] => [...new Set(calls.map(({ state }) => state))];

for (const role of ['leader', 'follower'] as const) {
  test(`a flood at a ${role} waits in the queue and in order, and others go ahead of it`, async (t) => {
    const { member, send, puts, finish, queues } = await cluster(t, role);
    await finish([...puts(500, NOISY), send(Lease.LeaseGrant, { ID: 1n, TTL: 60 }, QUIET)]);
    assert.deepEqual(queues.heldBack.connections(), [], 'nothing waits below saturation');
    const before = member.revision();
    const flood = puts(5000, NOISY);
    const quiet = [...puts(10, QUIET), send(Lease.LeaseRevoke, { ID: 1n }, { ':port': '3' })];
    const compaction = send(KV.Compact, { revision: 2 }, NOISY);
    assert.ok(member.writeProgress.inFlight() <= IN_FLIGHT + 2);
    await finish([...flood, ...quiet, compaction]);
    assert.deepEqual(statesOf([...flood, ...quiet, compaction]), ['ok']);
    for (const { revision } of [...quiet, compaction]) assert.ok(revision - before <= IN_FLIGHT + 30);
    assert.ok(flood.every(({ revision }, at) => revision > (flood[at - 1]?.revision ?? 0)));
  });
}

test('writes that wait for a prefix quota stay in order and within the window, and delay no other connection', async (t) => {
  const { send, finish, waiting } = await cluster(t, 'follower', ['full/=1B']);
  // It passes, but only once the member has seen that the compare fails.
  const guarded = TxnRequest.create({
    compare: [Compare.create({ key: Buffer.from('absent'), target: CompareTarget.VERSION, version: 1 })],
    success: [RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from('full/k') }) })],
    failure: [RequestOp.create({ requestPut: PutRequest.create({ key }) })],
  });
  const [held, quiet] = [send(KV.Txn, guarded, NOISY), send(KV.Put, { key }, QUIET)];
  const flood = Array.from({ length: 3000 }, (_, at) =>
    at % 2 === 0 ? send(KV.Txn, guarded, NOISY) : send(KV.Put, { key }, NOISY),
  );
  assert.ok(waiting() >= flood.length - IN_FLIGHT);
  await finish([...flood, quiet]);
  assert.deepEqual(statesOf([...flood, quiet]), ['ok']);
  assert.ok(quiet.revision < held.revision);
  assert.ok(flood.every(({ revision }, at) => revision > (flood[at - 1]?.revision ?? 0)));
});

test('a revocation does not overtake the writes of its own connection', async (t) => {
  const { send, puts, finish } = await cluster(t, 'leader');
  await finish([send(Lease.LeaseGrant, { ID: 1n, TTL: 60 }, NOISY)]);
  const calls = [
    ...puts(2000, NOISY),
    send(KV.Put, { key, lease: 1n }, NOISY),
    send(Lease.LeaseRevoke, { ID: 1n }, NOISY),
  ];
  await finish(calls);
  assert.deepEqual(statesOf(calls), ['ok']);
});

test('a user with many connections gets one share', async (t) => {
  const { member, puts, finish } = await cluster(t, 'leader');
  const before = member.revision();
  const flood = Array.from({ length: 200 }, (_, port) =>
    puts(20, { ':port': `${port}`, ':certificate': 'noisy' }),
  ).flat();
  const quiet = puts(100, { ...QUIET, ':certificate': 'quiet' });
  await finish([...flood, ...quiet]);
  assert.ok((quiet.at(-1) as Sent).revision - before <= IN_FLIGHT + 201);
});

test('top names the connection that is held back, and forgets it after a minute', async (t) => {
  const { trio, router, puts, finish } = await cluster(t, 'leader');
  const calls = [...puts(IN_FLIGHT, QUIET), ...puts(300, { ':port': '7', ':certificate': 'noisy' })];
  const heldBack = async () =>
    (await call(router, services.Activity.Top, {})).heldBack.map(({ source, queue, queued, waiting }) => [
      `${Buffer.from(source?.user ?? [])} ${source?.client} ${queue}`,
      queued,
      waiting,
    ]);
  await finish(calls);
  assert.deepEqual(await heldBack(), [['CN=noisy 127.0.0.1:7 writes', 300, 0]]);
  await trio.clock.advance(heldBackMemoryMs + 1);
  assert.deepEqual(await heldBack(), []);
});

test('while the store is busy, only small writes of connections without a backlog go on', async (t) => {
  const { trio, member, send, puts, finish } = await cluster(t, 'leader');
  Object.defineProperty(member.backend, 'pendingBytes', {
    configurable: true,
    get: () => BUSY_STORE_BYTES + 1,
  });
  const large = [send(KV.Put, { key, value: Buffer.alloc(500_000) }, NOISY), ...puts(1, NOISY)];
  await finish(puts(1, QUIET));
  await trio.clock.advance(100);
  assert.deepEqual(statesOf(large), ['pending']);
  Reflect.deleteProperty(member.backend, 'pendingBytes');
  await finish(large);
  assert.deepEqual(statesOf(large), ['ok']);
});

test('a leader whose apply lags holds back a flood at a follower, and keeps its order', async (t) => {
  const { trio, member, send, finish } = await cluster(t, 'follower');
  const [leader] = trio.leaders() as [Member];
  // Apply pauses while the backend lags.
  Object.defineProperty(leader.backend, 'pendingBytes', {
    configurable: true,
    get: () => MAX_UNCOMMITTED_BYTES + 1,
  });
  const flood: Sent[] = [];
  for (let i = 0; i < 40; i++) {
    flood.push(send(KV.Put, { key, value: Buffer.alloc(200_000) }, NOISY));
    await trio.clock.advance(5);
  }
  assert.ok(leader.isLeader());
  assert.ok(member.appliedIndex() - leader.appliedIndex() < 12);
  Reflect.deleteProperty(leader.backend, 'pendingBytes');
  await finish(flood);
  assert.ok(flood.every(({ revision }, at) => revision > (flood[at - 1]?.revision ?? 0)));
});

test('a full queue refuses the heaviest caller, not the next to arrive', async (t) => {
  const { member, queues, puts, finish, waiting } = await cluster(t, 'leader');
  puts(IN_FLIGHT, NOISY);
  // One buffer stands for all the large requests.
  const raw = Buffer.alloc(4 * 1024 * 1024);
  const op = { kind: 'leaseGrant', request: { ID: 0n, TTL: 9 }, raw, requester: undefined } as const;
  const peer = { remoteAddress: '127.0.0.1', remotePort: 9, encrypted: false, tlsCommonName: undefined };
  const refusals: unknown[] = [];
  const sink = {
    cancelled: false,
    done: () => assert.fail(),
    failed: (error: unknown) => refusals.push(error),
  };
  const fitting = Math.floor(maxQueuedBytes / (raw.length + 1024));
  for (let i = 0; i < fitting; i++) queues.writes.propose({ peer, identity: undefined }, op, sink);
  const before = member.revision();
  const quiet = puts(4200, QUIET);
  const heavy = queues.heldBack.connections().find(({ client }) => client === '127.0.0.1:9');
  assert.ok(heavy !== undefined && heavy.refused > 0 && heavy.refused <= 2);
  assert.equal(waiting(), fitting - heavy.refused + quiet.length);
  // The refusals are delivered first, and then the rest of the large requests are cancelled.
  await new Promise((resolve) => {
    Object.defineProperty(sink, 'cancelled', { get: () => refusals.length >= heavy.refused });
    setImmediate(resolve);
  });
  await finish(quiet);
  assert.deepEqual([statesOf(quiet), refusals[0]], [['ok'], errors.tooManyRequests]);
  assert.equal(member.revision() - before, IN_FLIGHT + quiet.length);
});

test('cancelled, rejected and lost writes leave no room occupied', async (t) => {
  const { trio, member, send, puts, finish, waiting } = await cluster(t, 'follower');
  const before = member.revision();
  for (const { cancel } of puts(3000, NOISY)) cancel();
  await trio.clock.advance(200);
  assert.deepEqual([member.revision(), waiting()], [before, 0]);

  trio.cutOff.add(member.memberId);
  const lost = puts(3000, NOISY);
  await trio.clock.turns(5);
  trio.cutOff.clear();
  await finish(lost.slice(-1000));
  assert.deepEqual([statesOf(lost.slice(-1000)), lost[0]?.state], [['ok'], 'pending']);
  await finish(lost);

  const rejected = Array.from({ length: 2000 }, () => send(KV.Put, { key, lease: 7n }, NOISY));
  await finish(rejected);
  assert.deepEqual(statesOf(rejected), [errors.leaseNotFound.message]);

  const queuedBefore = waiting();
  const later = puts(256, NOISY);
  assert.deepEqual([queuedBefore, waiting()], [0, 0]);
  await finish(later);
});

test('queued writes survive a change of leader', async (t) => {
  const { trio, puts, finish, member } = await cluster(t, 'follower');
  const before = member.revision();
  const flood = puts(3000, NOISY);
  trio.cutOff.add(member.leaderId());
  await finish(flood);
  assert.deepEqual([statesOf(flood), member.revision() - before], [['ok'], 3000]);
});

function assertAppliedOnceInOrder(calls: readonly Sent[], member: Member): void {
  assert.deepEqual(statesOf(calls), ['ok']);
  assert.deepEqual(
    calls.map(({ revision }) => revision),
    calls.map((_, at) => at + 2),
  );
  assert.equal(member.revision(), calls.length + 1);
}

test('order: writes that are lost with a leader, or wait for the election, keep their places', async (t) => {
  const { trio, member, puts, finish } = await cluster(t, 'follower');
  trio.cutOff.add(member.leaderId());
  const calls: Sent[] = [];
  const write = (): number => calls.push(...puts(1, { ...NOISY, hasleader: 'true' }), ...puts(1, NOISY));
  member.onLeaderChange(() => setImmediate(write));
  for (let round = 0; round < 30; round++) {
    write();
    await trio.clock.advance(ELECTION_MS / 10);
  }
  await finish(calls);
  assertAppliedOnceInOrder(calls, member);
});

test('order: a write that waits for a read index holds back its connection, unless it fails or is cancelled', async (t) => {
  const { member, send, puts, finish } = await cluster(t, 'follower');
  const txn = (revision: number): Sent => {
    const read = RequestOp.create({ requestRange: RangeRequest.create({ key, revision }) });
    return send(
      KV.Txn,
      { success: [read, RequestOp.create({ requestPut: PutRequest.create({ key }) })] },
      NOISY,
    );
  };
  txn(1).cancel();
  const failing = txn(99);
  const calls = [txn(1), ...puts(2, NOISY), txn(1), ...puts(1, NOISY)];
  calls.unshift(...puts(1, QUIET));
  await finish(calls);
  assert.match(failing.state, /future revision/);
  assertAppliedOnceInOrder(calls, member);
});

test('order: writes that are authorized again keep their places', async (t) => {
  const { trio, member, send, puts, finish } = await cluster(t, 'follower');
  const root = { ...NOISY, ':certificate': 'root' };
  await finish([send(Auth.UserAdd, { name: 'root', options: { noPassword: true } }, root)]);
  await finish([send(Auth.UserGrantRole, { user: 'root', role: 'root' }, root)]);
  await finish([send(Auth.AuthEnable, {}, root)]);
  const change = send(Auth.RoleAdd, { name: 'other' }, root);
  const calls: Sent[] = [];
  for (let turn = 0; turn < 40 || change.state === 'pending'; turn++) {
    calls.push(...puts(1, root));
    await trio.clock.turns(1);
  }
  await finish(calls);
  assert.deepEqual([member.auth.enabled, change.state], [true, 'ok']);
  assertAppliedOnceInOrder(calls, member);
});

for (const fate of ['lost', 'late'] as const) {
  test(`order: a forwarded write that is ${fate} is not proposed again after a later one`, async (t) => {
    const { trio, member, puts, finish } = await cluster(t, 'follower');
    const [leader] = trio.leaders() as [Member];
    const forwarded: Message[] = [];
    trio.onSend = (message) => message.type === MessageType.MsgProp && forwarded.push(message);
    trio.cutOff.add(member.memberId);
    const calls = [...puts(1, NOISY), ...puts(1, QUIET)];
    while (forwarded.length === 0) await trio.clock.turns(1);
    trio.cutOff.clear();
    await finish(puts(1, NOISY));
    if (fate === 'late') leader.receiver.step(forwarded[0] as Message);
    else trio.cutOff.add(leader.memberId);
    await finish(calls);
    const expected = fate === 'late' ? [['ok'], 4] : [[errors.timeoutDueToLeaderFail.message, 'ok'], 3];
    assert.deepEqual([statesOf(calls), member.revision()], expected);
  });
}

test('without a leader, local calls work, and queued writes are shed or time out unapplied', async (t) => {
  const { trio, member, send, puts, finish, waiting } = await cluster(t, 'follower');
  trio.cutOff.add(member.memberId);
  await trio.clock.advance(ELECTION_MS / 2);
  const flood = puts(2000, NOISY);
  const retrying = puts(10, { ...QUIET, ...GO });
  const local = [send(Maintenance.Status, {}, NOISY), send(KV.Range, { key, serializable: true }, NOISY)];
  await trio.clock.turns(1);
  assert.deepEqual(statesOf(local), ['ok']);
  await trio.clock.advance(3 * ELECTION_MS);
  assert.deepEqual([statesOf(retrying), statesOf(flood)], [[tryElsewhere.message], ['pending']]);
  await trio.clock.advance(4.3 * ELECTION_MS);
  assert.deepEqual([flood.at(-1)?.state, waiting()], [errors.timeout.message, 0]);
  trio.cutOff.clear();
  await trio.clock.advance(3 * ELECTION_MS);
  const before = member.revision();
  await finish(puts(1, NOISY));
  assert.deepEqual([before, member.revision()], [1, 2]);
});

/** A member on which every reading of the clock takes 0.1 ms. */
async function slowMember(t: TestContext) {
  const member = await createMemoryMember();
  t.after(() => member.stop());
  let nowMs = 0;
  const clock: Clock = { ...systemClock, nowMs: () => (nowMs += 0.1) };
  const router = new GrpcRouter();
  registerV3(router, member.api, { ...testWorld, clock });
  return { member, router };
}

test('a flood of reads leaves turns for other readers, and maintenance calls do not wait', async (t) => {
  const { router } = await slowMember(t);
  let served = 0;
  const get = (headers: Record<string, string>) =>
    start(router, KV.Range, { key, serializable: true }, headers);
  const flood = Array.from({ length: 1000 }, () => get(NOISY).outcome.then(() => served++));
  const status = start(router, Maintenance.Status, {}, NOISY).outcome.then(() => served);
  const quiet = get(QUIET).outcome.then(() => served);
  assert.ok(Math.max(await status, await quiet) < 100);
  await Promise.all(flood);
});

test('a flood of watch creations does not delay another stream, and is answered in order', async (t) => {
  const { router } = await slowMember(t);
  const create = { createRequest: WatchCreateRequest.create({ key }) };
  const noisy = new FakeStream(router, Watch.Watch, NOISY);
  for (let i = 0; i < 1000; i++) noisy.write(create);
  const quiet = new FakeStream(router, Watch.Watch, QUIET);
  quiet.write(create);
  await quiet.take(1);
  assert.ok(noisy.received.length < 200);
  assert.ok((await noisy.take(1000)).every(({ watchId }, at) => Number(watchId) === at));
  for (const stream of [noisy, quiet]) stream.cancel();
});

test('a large range does not wait for the many of another connection', async (t) => {
  const { member, router } = await slowMember(t);
  const write = member.api.kv.beginWrite();
  for (let i = 0; i < 2000; i++) write.put(Buffer.from(`k${i}`), key, 0n, false);
  write.end();
  let served = 0;
  const list = (headers: Record<string, string>) =>
    start(router, KV.Range, { key, rangeEnd: Buffer.from('l') }, headers);
  const flood = Array.from({ length: 30 }, () => list(NOISY).outcome.then(() => served++));
  await list(QUIET).outcome;
  assert.equal(served, 0);
  await Promise.all(flood);
});

test('a flood of password checks neither delays nor displaces the login of another caller', async () => {
  const logins = new LoginQueue(systemClock, new HeldBack(systemClock));
  const callerAt = (remotePort: number) => ({
    identity: undefined,
    peer: { remoteAddress: '127.0.0.1', remotePort, encrypted: false, tlsCommonName: undefined },
  });
  let checks = 0;
  const check = async (): Promise<boolean> => ++checks <= HASH_THREADS + 3;
  const noisy = logins.turnOf(callerAt(1), 'root');
  const flood = Array.from({ length: MAX_WAITING_HASHES + HASH_THREADS }, () =>
    noisy(check).catch((error: unknown) => error),
  );
  assert.equal(await logins.turnOf(callerAt(2), 'root')(check), true);
  assert.equal((await Promise.all(flood)).at(-1), tooManyPasswordChecks);
});

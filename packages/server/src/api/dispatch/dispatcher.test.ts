import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { errors, GrpcCode, systemClock } from '@quorate/base';
import { services } from '@quorate/proto';
import { createServer, GrpcRouter } from '@quorate/wire';
import { type Fitness, INSTALLING_SNAPSHOT } from '../../contracts/fitness.ts';
import type { ReadSink } from '../../contracts/member-api.ts';
import { fitnessOf } from '../../contracts/testing/stand-ins.ts';
import { maxWaitingRequestBytes } from '../../member/admission/limits.ts';
import { createGateway } from '../gateway/gateway.ts';
import { registerV3 } from '../v3/register.ts';
import { FakeStream, failure, start, startRaw } from '../v3/testing/fake-calls.ts';
import { createMemoryMember, testWorld } from '../v3/testing/memory-member.ts';
import type { Authorizer, Who } from './caller.ts';
import type { Outcome } from './completion.ts';
import { maxUnscreenedBytes } from './limits.ts';
import { tryElsewhere } from './shedding.ts';

const { KV, Watch } = services;
const key = Buffer.from('k');
const alice = { token: 'alice' };

/** A token is a user's name; one switch allows or denies everything. */
class SwitchedAuth implements Authorizer {
  enabled = true;
  revision = 1;
  allows = true;
  identify(token: string | undefined): Who | Promise<Who> {
    if (token === undefined) return undefined;
    const identity = { username: token, authRevision: this.revision, proof: 'token' as const };
    return token === 'slow' ? sleep(20, identity) : identity;
  }
  checkUser = (who: Who) => (who !== undefined && this.allows ? undefined : errors.permissionDenied);
  checkAdmin = this.checkUser;
  checkUserGet = this.checkUser;
  checkRoleGet = this.checkUser;
  checkRead = this.checkUser;
  checkPut = this.checkUser;
  checkDeleteRange = this.checkUser;
  checkTxn = this.checkUser;
  checkLease = this.checkUser;
  checkLeaseList = this.checkUser;
}

/** A member whose read barriers wait until the test releases them. */
async function laggingMember(t: TestContext, fitness: Fitness = fitnessOf()) {
  const member = await createMemoryMember();
  t.after(() => member.stop());
  const auth = new SwitchedAuth();
  const router = new GrpcRouter();
  const barriers: ReadSink[] = [];
  const outcomes: Outcome[] = [];
  const api = Object.assign(member.api, { fitness, readBarrier: (sink: ReadSink) => barriers.push(sink) });
  const requestObserver = { begin: () => (outcome: Outcome) => outcomes.push(outcome) };
  const carried: unknown[] = [];
  const carrier = () => (_stream: unknown, request?: Uint8Array) => carried.push(request);
  const { answers } = registerV3(router, api, { ...testWorld, auth, requestObserver, carrier });
  const catchUp = (): void => {
    auth.revision++;
    for (const sink of barriers.splice(0)) sink.ready();
  };
  return { member, auth, router, answers, outcomes, barriers, catchUp, carried };
}

test('a revocation applied during the read barrier denies reads and membership changes', async (t) => {
  const { auth, router, catchUp } = await laggingMember(t);
  const stream = new FakeStream(router, KV.RangeStream, alice);
  stream.write({ key });
  const calls = [
    failure(router, KV.Range, { key }, alice),
    failure(router, services.Cluster.MemberRemove, { ID: 1n }, alice),
    stream.ended(),
  ];
  auth.allows = false;
  catchUp();
  for (const status of await Promise.all(calls)) assert.equal(status.code, GrpcCode.PermissionDenied);
});

test('a TTL request asks the leader during the read barrier, and responds only if it is authorized afterwards', async (t) => {
  const { member, auth, router, catchUp } = await laggingMember(t);
  const { mock } = t.mock.method(member.api.lease, 'timeToLive');
  for (const [before, after, asked] of [
    [true, true, 1],
    [true, false, 1],
    [false, true, 1],
    [false, false, 0],
  ] as const) {
    mock.resetCalls();
    auth.allows = before;
    const { outcome } = start(router, services.Lease.LeaseTimeToLive, { ID: 1n }, alice);
    await sleep(0);
    assert.equal(mock.callCount(), Number(before));
    auth.allows = after;
    catchUp();
    assert.equal((await outcome).error?.code, after ? undefined : GrpcCode.PermissionDenied);
    assert.equal(mock.callCount(), asked);
  }
});

test('auth enabled during the read barrier applies to the waiting reads', async (t) => {
  const { auth, router, catchUp } = await laggingMember(t);
  auth.enabled = false;
  const anonymous = failure(router, KV.Range, { key });
  const known = start(router, KV.Range, { key }, alice);
  auth.enabled = true;
  catchUp();
  assert.equal((await anonymous).code, GrpcCode.PermissionDenied);
  assert.equal((await known.outcome).error, undefined);
});

test('a write that a lagging member denies is checked again, and proposed at the new auth revision', async (t) => {
  const { member, auth, router, catchUp } = await laggingMember(t);
  auth.allows = false;
  const put = start(router, KV.Put, { key }, alice);
  auth.allows = true;
  catchUp();
  assert.equal((await put.outcome).error, undefined);
  assert.deepEqual(member.state.proposed.at(-1)?.requester, {
    username: 'alice',
    authRevision: 2,
    proof: 'token',
  });
});

test('a serializable read is decided without a quorum', async (t) => {
  const { router } = await laggingMember(t);
  const request = { key, serializable: true };
  assert.equal((await failure(router, KV.Range, request)).code, GrpcCode.PermissionDenied);
  assert.equal((await start(router, KV.Range, request, { token: 'slow' }).outcome).error, undefined);
});

test('observers see each call once, whether it succeeds, fails or is cancelled', async (t) => {
  const { router, outcomes, catchUp } = await laggingMember(t);
  await start(router, KV.Put, { key }, alice).outcome;
  await failure(router, KV.Put, {}, alice);
  start(router, KV.Range, { key }, alice).cancel();
  catchUp();
  assert.deepEqual(
    outcomes.map(({ code, revision }) => [code, revision]),
    [
      [GrpcCode.OK, 2],
      [GrpcCode.InvalidArgument, undefined],
      [GrpcCode.Canceled, undefined],
    ],
  );
});

test('a gateway stream loses no message while its token is being verified', async (t) => {
  const { router, answers, catchUp } = await laggingMember(t);
  const http = createGateway(router, systemClock, answers, {
    maxRequestBytes: 1024,
    maxConcurrentStreams: 4,
  });
  const server = createServer({ http, clock: systemClock });
  const timer = setInterval(catchUp, 10);
  t.after(() => {
    clearInterval(timer);
    server.destroy();
  });
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const response = await fetch(`http://127.0.0.1:${port}${Watch.Watch.http[0]}`, {
    method: 'POST',
    headers: { authorization: 'slow' },
    body: '{"create_request":{"key":"aw=="}}',
    signal: AbortSignal.timeout(30_000),
  });
  const first = await response.body?.getReader().read();
  assert.match(Buffer.from(first?.value).toString(), /"created":true\}/);
});

test('unknown callers wait within a budget, which a cancelled call leaves at once', async (t) => {
  const { router, catchUp } = await laggingMember(t);
  const bytes = KV.Range.request.encode(
    KV.Range.request.create({ key: Buffer.alloc(maxWaitingRequestBytes / 64) }),
  );
  const first = Array.from({ length: 63 }, () => startRaw(router, KV.Range, bytes));
  assert.equal(
    (await startRaw(router, KV.Range, bytes).outcome).error?.message,
    errors.tooManyRequests.message,
  );
  const calls = [startRaw(router, KV.Range, bytes, alice), start(router, KV.Range, { key })];
  first[0]?.cancel();
  calls.push(startRaw(router, KV.Range, bytes));
  catchUp();
  const codes = await Promise.all(calls.map(async ({ outcome }) => (await outcome).error?.code));
  assert.deepEqual(codes, [undefined, GrpcCode.PermissionDenied, GrpcCode.PermissionDenied]);
});

test('a large request of an unknown caller does not wait on a member without a leader', async (t) => {
  const sickness = {
    cause: 'no-leader',
    reason: 'no-leader',
    othersServe: 'likely',
    isLasting: true,
  } as const;
  const fitness = fitnessOf({ sickness, isOutOfTouch: true });
  const { member, router, barriers } = await laggingMember(t, fitness);
  member.state.leader = 0n;
  barriers.push = () => assert.fail('the request waits for a read index');
  for (const value of [key, Buffer.alloc(maxUnscreenedBytes)]) {
    const refusal = async (headers: Record<string, string>) =>
      (await start(router, KV.Put, { key, value }, headers).outcome).error?.message;
    assert.equal(await refusal({ hasleader: 'true' }), errors.noLeader.message);
    assert.equal(await refusal({ hasleader: 'true', 'quorate-retries': 'true' }), tryElsewhere.message);
  }
});

test('a large request is decoded only once its caller is known', async (t) => {
  const { auth, router, outcomes, barriers, catchUp } = await laggingMember(t);
  const malformed = Buffer.alloc(maxUnscreenedBytes + 1, 0xff);
  const send = async (headers?: Record<string, string>) =>
    (await startRaw(router, KV.Txn, malformed, headers).outcome).error?.message ?? '';
  const sendAnonymously = async (meanwhile: () => void): Promise<string> => {
    const outcome = send();
    while (barriers.length === 0) await sleep(1);
    meanwhile();
    catchUp();
    return outcome;
  };
  assert.match(await send(alice), /unmarshalling/);
  assert.match(await send({ token: 'slow' }), /unmarshalling/);
  assert.equal(await sendAnonymously(() => {}), errors.permissionDenied.message);
  assert.equal(outcomes.at(-1)?.error, errors.permissionDenied.message);
  assert.match(await sendAnonymously(() => Object.assign(auth, { enabled: false })), /unmarshalling/);
});

test('a server stream, which no client retries, waits at a sick member and through a snapshot', async (t) => {
  const { router, barriers, carried } = await laggingMember(t);
  const go = { ...alice, 'user-agent': 'grpc-go/1.83.0', 'client-api-version': '3.7' };
  start(router, KV.Range, { key }, go);
  new FakeStream(router, KV.RangeStream, go).write({ key });
  new FakeStream(router, services.Election.Observe, go).write({ name: key });
  const sickness = {
    cause: 'no-leader',
    reason: 'no-leader',
    othersServe: 'likely',
    isLasting: true,
  } as const;
  assert.deepEqual(
    barriers.map((sink) => sink.shed?.(sickness)),
    [true, false, false],
  );
  barriers[1]?.shed?.(INSTALLING_SNAPSHOT);
  assert.deepEqual(carried, [KV.Range.request.encode(KV.Range.request.create({ key }))]);
});
